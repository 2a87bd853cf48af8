"""A program that asks for resources before it submits anything, as Ray Data and Ray Train do.

minimum.py ADDRESS prints "requested", and withdraws the request when its input ends.
"""

import sys

import ray
from ray.autoscaler.sdk import request_resources

ray.init(address=sys.argv[1], log_to_driver=False, logging_level="ERROR")
request_resources(num_cpus=3, bundles=[{"GPU": 1}] * 4)
print("requested", flush=True)
sys.stdin.read()
request_resources(bundles=[])
