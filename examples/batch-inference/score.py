"""Scores the rows of Parquet files on as many GPUs as it can get, and writes each row once.

    score.py INPUT OUTPUT

If the job loses a worker, Ray Data repeats that worker's batches. If it loses all of them, the job runs again from its beginning.
"""

import sys
from typing import Any

import ray

MAX_GPUS = 4


class Model:
    """Stands in for your model. Load its weights in __init__."""

    def __call__(self, batch: dict[str, Any]) -> dict[str, Any]:
        """Add a score to each row."""
        return {**batch, "score": 2 * batch["id"]}


def score(model: type, source: str, output: str, batch_size: int = 256) -> None:
    """Apply a model to all rows."""
    rows = ray.data.read_parquet(source).repartition(target_num_rows_per_block=batch_size)
    # A pool with a range of sizes starts on one GPU, and makes Ray's autoscaler ask for more. Ray 2.52 may stay on one.
    pool = ray.data.ActorPoolStrategy(min_size=1, max_size=MAX_GPUS)
    scores = rows.map_batches(model, num_gpus=1, batch_size=batch_size, compute=pool)
    # This deletes everything in the output folder. By default, Ray Data would append to the rows of an earlier attempt.
    scores.write_parquet(output, mode=ray.data.SaveMode.OVERWRITE)


if __name__ == "__main__":
    score(Model, sys.argv[1], sys.argv[2])
