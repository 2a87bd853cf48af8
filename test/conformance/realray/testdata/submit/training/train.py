"""Prints what it was given. Its first run never ends, and its second one succeeds."""

import json
import signal
import sys
from pathlib import Path

import ray
import steps


def main() -> None:
    """Leave a checkpoint, by which the second run recognizes itself."""
    checkpoint = Path(sys.argv[1]) / "checkpoint"
    run = 2 if checkpoint.exists() else 1
    checkpoint.touch()
    print(f"run {run}: arguments {json.dumps(sys.argv[2:], separators=(',', ':'), ensure_ascii=False)}")
    files = sorted(path.name for path in Path().iterdir() if path.name != "__pycache__")
    print(f"run {run}: files {files}")
    trainer = ray.remote(num_gpus=1)(steps.Trainer).remote()
    print(f"run {run}:", ray.get(trainer.describe.remote()))
    while run == 1:
        signal.pause()


if __name__ == "__main__":
    main()
