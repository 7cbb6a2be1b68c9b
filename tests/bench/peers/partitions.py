"""Creates the partitions of the shape s6 before its load, which by itself adds at most 1,000 a second."""

# The older modules of this folder have no types.
# mypy: allow-untyped-calls

import contextlib
import http.client
import json
import time
from typing import Any

import host
import peers

QUEUE = "partitions"
COUNT, PER_PUSH = 1_000_000, 2000


def create(url: str) -> None:
    """Pushes one message to each partition, under the loader's name for it, and consumes it."""
    call(url, "configure", {"queue": QUEUE, "options": {"dedupWindowSeconds": 0, "retentionEnabled": False}})
    for first in range(0, COUNT, PER_PUSH):
        if first % 50_000 == 0:
            peers.say(f"creating partitions: {first:,} of {COUNT:,}")
        names = [f"p{number}" for number in range(first, first + PER_PUSH)]
        call(url, "push", {"items": [{"queue": QUEUE, "partition": name, "payload": 0} for name in names]})
        missing, deadline = len(names), time.monotonic() + host.DEADLINE_S
        while missing > 0:
            if time.monotonic() > deadline:
                raise host.Failure(f"{url} did not deliver {missing} messages of the partitions from p{first} on")
            missing -= pop(url)


def pop(url: str) -> int:
    """Consumes messages, and returns how many. Queen MQ's long polls back off, and would take much longer."""
    response = call(url, f"pop/queue/{QUEUE}?batch=1000&partitions=1000&autoAck=true&wait=false")
    return len(response.get("messages", []))


def call(url: str, path: str, body: object = None) -> Any:
    content = json.dumps(body).encode() if body else None
    with contextlib.closing(http.client.HTTPConnection(url.removeprefix("http://"), timeout=host.DEADLINE_S)) as server:
        server.request("POST" if body else "GET", f"/api/v1/{path}", content, {"Content-Type": "application/json"})
        response = server.getresponse()
        text = response.read().decode()
    if response.status >= 300:
        raise host.Failure(f"{url} responded to {path} with {response.status}: {text[:200]}")
    return json.loads(text or "{}")
