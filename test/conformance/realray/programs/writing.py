"""Batch inference that writes Parquet files, and fails unless they have each row exactly once.

    writing.py STORAGE engines
    writing.py STORAGE PATH_OF_THE_EXAMPLE

Each worker leaves a file in STORAGE/workers. After its first batches, it stays busy until the file STORAGE/finish exists.
"""

import os
import runpy
import socket
import sys
import time
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq
import ray
from ray.util.scheduling_strategies import PlacementGroupSchedulingStrategy

STORAGE = Path(sys.argv[1])
INPUT, OUTPUT = STORAGE / "input", STORAGE / "output"
ROWS, BATCH_SIZE, QUICK_BATCHES = 300, 5, 3


class Pace:
    """Lets a program write some rows, but keeps it from ending before the test has disturbed it."""

    batches = 0

    def wait(self) -> None:
        """Take the time of one batch."""
        (STORAGE / "workers" / socket.gethostname()).touch()
        self.batches += 1
        while self.batches > QUICK_BATCHES and not (STORAGE / "finish").exists():
            time.sleep(1)


class Engine:
    """Has two shards in its own placement group, as in Ray Data LLM with tensor parallelism."""

    def __init__(self) -> None:
        """Start the shards, which have no restarts."""
        self.shards = [ray.remote(num_gpus=0.5, num_cpus=0)(Pace).remote() for _ in range(2)]

    def __call__(self, batch: dict[str, Any]) -> dict[str, Any]:
        """Pass a batch through both shards."""
        try:
            ray.get([shard.wait.remote() for shard in self.shards])
        except ray.exceptions.RayActorError:
            os._exit(1)  # Ray restarts the engine and repeats the batch.
        return batch


def own_group() -> dict[str, Any]:
    """Return the options of the next engine."""
    group = ray.util.placement_group([{"GPU": 0.5, "CPU": 1}, {"GPU": 0.5}], strategy="STRICT_PACK")
    return {"scheduling_strategy": PlacementGroupSchedulingStrategy(group, placement_group_capture_child_tasks=True)}


def with_engines() -> None:
    """Append to the output, so that a second run would duplicate rows."""
    rows, pool = ray.data.range(ROWS, override_num_blocks=ROWS // BATCH_SIZE), ray.data.ActorPoolStrategy(size=2)
    rows.map_batches(Engine, batch_size=BATCH_SIZE, compute=pool, ray_remote_args_fn=own_group).write_parquet(str(OUTPUT))


def with_example(path: str) -> None:
    """Run the example with its own model, but at the pace of the test."""
    example = runpy.run_path(path)
    model = example["Model"]()

    class PacedModel(Pace):
        def __call__(self, batch: dict[str, Any]) -> dict[str, Any]:
            self.wait()
            return dict(model(batch))

    # The oldest Ray Data begins to write only if the test's small object store has room for blocks of this size.
    ray.data.DataContext.get_current().target_max_block_size = 2**20
    INPUT.mkdir(exist_ok=True)
    for k in range(0, ROWS, BATCH_SIZE):
        pq.write_table(pa.table({"id": range(k, k + BATCH_SIZE)}), INPUT / f"{k}.parquet")
    example["score"](PacedModel, str(INPUT), str(OUTPUT), BATCH_SIZE)


if __name__ == "__main__":
    (STORAGE / "workers").mkdir(exist_ok=True)
    if sys.argv[2] == "engines":
        with_engines()
    else:
        with_example(sys.argv[2])
    ids = pq.read_table(OUTPUT)["id"].to_pylist()
    if sorted(ids) != list(range(ROWS)):
        sys.exit(f"the output has {len(ids)} rows for {ROWS} inputs")
