"""The blocking client under gevent. Django refuses database queries wherever it sees a running event loop."""

from gevent import monkey

monkey.patch_all()

# ruff: noqa: E402 (gevent must patch first)
import asyncio
import os
import threading

import gevent
from queencell import Queen

queen = Queen()


async def beside_own_loop(*calls):
    """Other greenlets call the library while the application runs an event loop."""
    loop, greenlets = asyncio.get_running_loop(), [gevent.spawn(call) for call in calls]
    gevent.joinall(greenlets, raise_error=True)
    assert asyncio.get_running_loop() is loop


asyncio.run(beside_own_loop(*[lambda: queen.send("jobs", 1)] * 3))
asyncio.run(beside_own_loop(lambda: queen.work("empty", id, until_empty=True, stop=threading.Event())))
assert asyncio._get_running_loop() is None

if (child := os.fork()) == 0:
    queen.send("jobs", "child")
    os._exit(0)
queen.send("jobs", "parent")
assert os.waitpid(child, 0)[1] == 0

loops = []
queen.work("jobs", lambda _: loops.append(asyncio._get_running_loop()), until_empty=True)
assert loops == [None] * 5, loops
