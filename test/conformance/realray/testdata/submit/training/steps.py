"""The second module of the training, which the worker has to import too."""

import os
import socket

import ray


class Trainer:
    """An actor, as the workers of Ray Train are. Ray does not restart it, so a preemption stops the whole job."""

    def describe(self) -> str:
        """Say where this actor runs, and what it can see there."""
        role = "worker" if "-worker-" in socket.gethostname() else "head"
        return f"a {role} with {len(ray.get_gpu_ids())} GPU has the token {os.environ['TOKEN']}"
