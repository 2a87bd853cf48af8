"""Waits for a placement group of four GPUs, and runs a task in each bundle.

The program then keeps the group, so that Ray's autoscaler has no reason to remove workers.
"""

import signal

import ray
from ray.util.scheduling_strategies import PlacementGroupSchedulingStrategy


def node() -> str:
    """Return the ID of the Ray node on which the task runs."""
    return str(ray.get_runtime_context().get_node_id())


def main() -> None:
    """Print a line after each step."""
    ray.init(address="auto", log_to_driver=False)
    group = ray.util.placement_group([{"GPU": 1}] * 4)
    print("requested")
    ray.get(group.ready())
    print("ready")
    task = ray.remote(num_cpus=0, num_gpus=1)(node)
    results = [task.options(scheduling_strategy=PlacementGroupSchedulingStrategy(group, k)).remote() for k in range(4)]
    print("ran on", len(set(ray.get(results))), "nodes")
    signal.pause()


if __name__ == "__main__":
    main()
