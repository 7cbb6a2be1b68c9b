"""The blocking client under gevent. Django refuses database queries wherever it sees a running event loop."""

from gevent import monkey

monkey.patch_all()

# ruff: noqa: E402 (gevent must patch first)
import asyncio
import os
import threading
import unittest

import gevent
import greenlet
from queencell import Queen

queen = Queen()


async def beside_own_loop(*calls):
    """Other greenlets call the library while the application runs an event loop."""
    loop, task = asyncio.get_running_loop(), asyncio.current_task()
    gevent.joinall([gevent.spawn(call) for call in calls], raise_error=True)
    assert (asyncio.get_running_loop(), asyncio.current_task()) == (loop, task)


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

# A profiler may take the hook by which the library hides its loop. A call then fails, and does not wait for ever.
greenlet.settrace(None)
with unittest.TestCase().assertRaisesRegex(RuntimeError, "running loop"):
    asyncio.run(beside_own_loop(lambda: queen.send("jobs", 1)))
