"""Batch inference with Ray Data, on an autoscaling pool of actors that need half a GPU each.

    batch_inference.py STORAGE ROWS MIN_ACTORS MAX_ACTORS

The program writes its predictions to STORAGE/predictions.jsonl.
"""

import json
import os
import socket
import sys
import time
from pathlib import Path
from typing import Any

import ray


class Model:
    """Doubles numbers.

    The model is slow until the pool has reached its full size, and fast from then on. The program therefore lasts as
    long as the cluster needs to grow, however fast or slow the machine is.
    """

    def __init__(self, actors: Path, full_size: int) -> None:
        """Take the directory in which each actor leaves a file, and the number of files to wait for."""
        self.actors = actors
        self.full_size = full_size

    def __call__(self, batch: dict[str, Any]) -> dict[str, Any]:
        """Return the predictions for a batch."""
        worker = socket.gethostname()
        (self.actors / f"{worker}-{os.getpid()}").touch()
        if len(list(self.actors.iterdir())) < self.full_size:
            time.sleep(5)
        return {"input": batch["item"], "output": batch["item"] * 2, "worker": [worker] * len(batch["item"])}


def main(storage: Path, rows: int, min_actors: int, max_actors: int) -> None:
    """Run the model on each row."""
    actors = storage / "actors"
    actors.mkdir()
    predictions = ray.data.from_items(list(range(rows)), override_num_blocks=rows // 2).map_batches(
        Model,
        fn_constructor_args=(actors, max_actors),
        batch_size=2,
        num_gpus=0.5,
        compute=ray.data.ActorPoolStrategy(min_size=min_actors, max_size=max_actors),
    )
    with (storage / "predictions.jsonl").open("w") as out:
        for row in predictions.iter_rows():
            print(json.dumps(row, default=int), file=out)


if __name__ == "__main__":
    main(Path(sys.argv[1]), *map(int, sys.argv[2:]))
