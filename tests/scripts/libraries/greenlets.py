"""The blocking client under gevent. Django refuses database queries wherever it sees a running event loop."""

from gevent import monkey

monkey.patch_all()

# ruff: noqa: E402 (gevent must patch first)
import asyncio
import os

import gevent
from queencell import Queen

queen = Queen()
gevent.joinall([gevent.spawn(queen.send, "jobs", number) for number in range(3)], raise_error=True)
assert asyncio._get_running_loop() is None

if (child := os.fork()) == 0:
    queen.send("jobs", "child")
    os._exit(0)
queen.send("jobs", "parent")
assert os.waitpid(child, 0)[1] == 0

loops = []
queen.work("jobs", lambda _: loops.append(asyncio._get_running_loop()), until_empty=True)
assert loops == [None] * 5, loops
