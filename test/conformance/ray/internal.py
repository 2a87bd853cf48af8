"""A program that connects in the same way as the dashboard of Ray.

internal.py ADDRESS prints "connected", and ends when its input does.
"""

import sys

import ray
from ray._raylet import RAY_INTERNAL_DASHBOARD_NAMESPACE

ray.init(address=sys.argv[1], namespace=RAY_INTERNAL_DASHBOARD_NAMESPACE, logging_level="ERROR")
print("connected", flush=True)
sys.stdin.read()
