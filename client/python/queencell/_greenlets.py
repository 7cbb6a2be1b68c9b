"""Keeps the library's event loops out of sight where gevent or eventlet turn threads into greenlets."""

import asyncio
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from typing import Any

# The greenlets that run a loop of the library, each with the loop that was running when it last yielded.
_loops: dict[object, asyncio.AbstractEventLoop | None] = {}


def _threads_are_greenlets() -> bool:
    gevent, eventlet = sys.modules.get("gevent.monkey"), sys.modules.get("eventlet.patcher")
    return bool(
        (gevent and gevent.is_module_patched("threading")) or (eventlet and eventlet.is_monkey_patched("thread"))
    )


@cache
def _trace_switches() -> None:
    def trace(event: str, greenlets: tuple[object, object]) -> None:
        origin, target = greenlets
        if origin in _loops:
            _loops[origin] = asyncio._get_running_loop()
            asyncio._set_running_loop(None)
        if target in _loops:
            asyncio._set_running_loop(_loops[target])
        if previous:
            previous(event, greenlets)

    previous: Any = sys.modules["greenlet"].settrace(trace)


@contextmanager
def private_loop() -> Iterator[None]:
    """Shows an event loop that runs in this block to the current greenlet only.

    asyncio records the running loop per OS thread. Other greenlets would take themselves for async code, in which
    Django refuses database queries and `asyncio.run` fails.
    """
    if not _threads_are_greenlets():
        yield
        return
    _trace_switches()
    current = sys.modules["greenlet"].getcurrent()
    _loops[current] = None
    try:
        yield
    finally:
        _loops.pop(current, None)
