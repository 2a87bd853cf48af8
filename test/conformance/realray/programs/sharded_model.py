"""An application of Ray Serve with a shard in each bundle of the replica's placement group, as with pipeline parallelism."""

import asyncio
import socket

import ray
from ray import serve
from starlette.requests import Request


class Shard:
    """Holds a GPU."""

    def forward(self) -> None:
        """Show that the shard is alive."""


class Model:
    """Doubles the number in the query parameter "input", but only while all shards are alive."""

    def __init__(self) -> None:
        """Start the shards. Serve puts them into the replica's placement group."""
        bundles = ray.util.get_current_placement_group().bundle_count
        self.shards = [ray.remote(num_gpus=1, num_cpus=0)(Shard).remote() for _ in range(bundles)]

    async def check_health(self) -> None:
        """Fail if a shard is gone."""
        await asyncio.gather(*(shard.forward.remote() for shard in self.shards))

    async def __call__(self, request: Request) -> dict[str, int | str]:
        """Return the prediction, and the worker of the replica's own actor."""
        await asyncio.gather(self.check_health(), asyncio.sleep(1))
        return {"output": 2 * int(request.query_params["input"]), "worker": socket.gethostname()}


app = serve.deployment(Model).bind()
