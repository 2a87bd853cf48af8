"""Elastic training with Ray Train, on one to three GPU workers.

    elastic_training.py STORAGE

The program appends a line to STORAGE/steps.jsonl for each step, and trains until the file STORAGE/converged exists.
"""

import json
import sys
import tempfile
import time
from pathlib import Path

import ray.train
from ray.train.collective import broadcast_from_rank_zero
from ray.train.v2.api.data_parallel_trainer import DataParallelTrainer


def load_step() -> int:
    """Return the last step that was saved, or 0 if there is no checkpoint."""
    checkpoint = ray.train.get_checkpoint()
    if checkpoint is None:
        return 0
    with checkpoint.as_directory() as directory:
        return int(Path(directory, "step").read_text())


def train(config: dict[str, Path]) -> None:
    """Run the training loop of one worker. The first worker saves a checkpoint after each step."""
    storage, context = config["storage"], ray.train.get_context()
    resumed_from = step = load_step()
    while not broadcast_from_rank_zero((storage / "converged").exists()):
        time.sleep(1)  # This stands for the computation.
        step += 1
        if context.get_world_rank() > 0:
            ray.train.report({"step": step})
            continue
        with tempfile.TemporaryDirectory() as directory:
            Path(directory, "step").write_text(str(step))
            ray.train.report({"step": step}, checkpoint=ray.train.Checkpoint.from_directory(directory))
        with (storage / "steps.jsonl").open("a") as out:
            out.write(json.dumps({"step": step, "workers": context.get_world_size(), "resumedFrom": resumed_from}) + "\n")


def main(storage: Path) -> None:
    """Train, and start again from the last checkpoint whenever workers come or go."""
    DataParallelTrainer(
        train,
        train_loop_config={"storage": storage},
        scaling_config=ray.train.ScalingConfig(num_workers=(1, 3), use_gpu=True, elastic_resize_monitor_interval_s=10),
        run_config=ray.train.RunConfig(
            name="training",
            storage_path=str(storage),
            failure_config=ray.train.FailureConfig(max_failures=5),
            checkpoint_config=ray.train.CheckpointConfig(num_to_keep=2),
        ),
    ).fit()


if __name__ == "__main__":
    main(Path(sys.argv[1]))
