"""A program with a task that waits, and that has a fallback for its label selector.

fallback.py ADDRESS prints "waiting" when the task is submitted, and ends when its input does.
"""

import sys

import ray

ray.init(address=sys.argv[1], log_to_driver=False, logging_level="ERROR")


@ray.remote
def task() -> None:
    """Do nothing, because no node ever runs this task."""


kept = task.options(num_cpus=0, num_gpus=1, label_selector={"zone": "a"}, fallback_strategy=[{"label_selector": {"zone": "b"}}]).remote()

print("waiting", flush=True)
sys.stdin.read()
