"""Runs the parts of Ray's startup that make HTTP requests, as if the machine had a TPU, and prints the host of each request.

The program cannot send anything: a recorder replaces the transport of Ray's HTTP client, and an audit hook ends the
program before any other Python code resolves a name or uses a socket.
"""

# ruff: noqa: E402 (Both guards have to be in place before Ray is imported.)

import asyncio
import os
import sys
import urllib.parse
from typing import NoReturn
from unittest import mock


def forbid_network(event: str, args: tuple[object, ...]) -> None:
    """End the program if an audit event is about the network."""
    if event.startswith(("socket.connect", "socket.send", "socket.getaddr", "socket.gethostby", "socket.getname")):
        print("unexpected", event, args, file=sys.stderr, flush=True)
        os._exit(1)


sys.addaudithook(forbid_network)

import requests


def record(_adapter: object, request: requests.PreparedRequest, **_options: object) -> NoReturn:
    """Print the host of a request instead of sending it."""
    print(urllib.parse.urlsplit(request.url).hostname)
    raise requests.ConnectionError


requests.adapters.HTTPAdapter.send = record

from ray._common.usage import usage_lib
from ray._private.accelerators import TPUAcceleratorManager
from ray._private.resource_and_label_spec import ResourceAndLabelSpec
from ray.dashboard.modules.usage_stats.usage_stats_head import UsageStatsHead

UsageStatsHead.gcs_client = mock.Mock()
usage_lib.is_ray_init_cluster = lambda _gcs: False
asyncio.run(UsageStatsHead(mock.Mock(http_host="127.0.0.1", http_port=8265)).run())
TPUAcceleratorManager.get_current_node_num_accelerators = lambda: 4
ResourceAndLabelSpec(num_gpus=0).resolve(is_head=True, node_ip_address="127.0.0.1")
