"""An application of Ray Serve. The RayService sets its resources and its autoscaling."""

import asyncio
import os
import socket
import time

from ray import serve
from starlette.requests import Request


class Model:
    """Doubles the number in the query parameter "input"."""

    def __init__(self) -> None:
        """Take as long as loading a model would."""
        time.sleep(int(os.environ.get("MODEL_LOAD_SECONDS", "0")))

    async def __call__(self, request: Request) -> dict[str, int | str]:
        """Return the prediction, and say which worker and which version of the model made it."""
        await asyncio.sleep(1)  # This stands for the computation.
        return {
            "output": 2 * int(request.query_params["input"]),
            "worker": socket.gethostname(),
            "version": os.environ.get("MODEL_VERSION", ""),
        }


app = serve.deployment(Model).bind()
