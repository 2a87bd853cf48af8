"""A program that runs one task and then stays connected, as a notebook does.

driver.py ADDRESS prints "connected" after the task, and ends when its input does.
"""

import sys

import ray

ray.init(address=sys.argv[1], log_to_driver=False, logging_level="ERROR")
ray.get(ray.remote(num_cpus=0)(lambda: 42).remote())
print("connected", flush=True)
sys.stdin.read()
