"""Programs on two GPUs whose weak points a Ray head does not show.

    guesses.py STORAGE PROGRAM

Each worker leaves a file in STORAGE/workers, and then stays busy until the file STORAGE/finish exists.
"""

import socket
import sys
import time
from pathlib import Path

import ray
from ray.util.scheduling_strategies import PlacementGroupSchedulingStrategy

STORAGE = Path(sys.argv[1])
GPUS = 2


def work(_: object) -> None:
    """Take as long as the test wants."""
    (STORAGE / "workers" / socket.gethostname()).touch()
    while not (STORAGE / "finish").exists():
        time.sleep(1)


class Model:
    """Holds a GPU."""

    def predict(self) -> None:
        """Keep a call in flight."""
        work(None)

    def embed(self) -> bytes:
        """Return a result that is large enough to stay in the worker's object store."""
        return bytes(1 << 19)


def long_tasks() -> None:
    """Run two tasks with Ray's default of three retries."""
    task = ray.remote(num_gpus=1)(work)
    ray.get([task.remote(k) for k in range(GPUS)])


def stages() -> None:
    """Let tasks read the results of actors that have ended."""
    encoders = [ray.remote(num_gpus=1)(Model).remote() for _ in range(GPUS)]
    shards = [encoder.embed.remote() for encoder in 4 * encoders]
    ray.wait(shards, num_returns=len(shards), fetch_local=False)
    del encoders
    task = ray.remote(num_gpus=1)(work)
    for k in range(0, len(shards), GPUS):
        ray.get([task.remote(shard) for shard in shards[k : k + GPUS]])


def restartable() -> None:
    """Use actors that Ray restarts, but whose calls it does not repeat."""
    actors = [ray.remote(num_gpus=1, max_restarts=-1)(Model).remote() for _ in range(GPUS)]
    ray.get([actor.predict.remote() for actor in actors])


def counts_gpus() -> None:
    """Check the size of the cluster before creating a placement group, as frameworks for reinforcement learning do."""
    if ray.cluster_resources().get("GPU", 0) < GPUS:
        sys.exit(f"the cluster has fewer than {GPUS} GPUs")
    in_group = PlacementGroupSchedulingStrategy(ray.util.placement_group([{"GPU": 1}] * GPUS))
    actors = [ray.remote(num_gpus=1, num_cpus=0, scheduling_strategy=in_group)(Model).remote() for _ in range(GPUS)]
    ray.get([actor.predict.remote() for actor in actors])


def has_a_bug() -> None:
    """Append a line for each run, and then fail by its own mistake."""
    long_tasks()
    with (STORAGE / "runs.jsonl").open("a") as runs:
        runs.write("1\n")
    column = "label"
    raise KeyError(column)


if __name__ == "__main__":
    (STORAGE / "workers").mkdir(exist_ok=True)
    ray.init()
    {f.__name__: f for f in (long_tasks, stages, restartable, counts_gpus, has_a_bug)}[sys.argv[2]]()
