"""Waits for a placement group with four GPUs, and runs a task on each."""

import ray
from ray.util.placement_group import placement_group
from ray.util.scheduling_strategies import PlacementGroupSchedulingStrategy

ray.init(address="auto", log_to_driver=False, logging_level="ERROR")


@ray.remote(num_cpus=0, num_gpus=1)
def square(n: int) -> int:
    """Stand for work on a GPU."""
    return n * n


group = placement_group([{"GPU": 1}] * 4, strategy="PACK")
print("requested", flush=True)
ray.get(group.ready())
inside = PlacementGroupSchedulingStrategy(placement_group=group)
print("sum", sum(ray.get([square.options(scheduling_strategy=inside).remote(n) for n in range(4)])), flush=True)
