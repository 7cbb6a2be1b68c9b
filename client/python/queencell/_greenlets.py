"""Keeps the library's event loops out of sight where gevent or eventlet turn threads into greenlets."""

import asyncio
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from typing import Any

# The greenlets that run a loop of the library, each with the loop and the task that are out of sight: the application's
# while the greenlet runs, and its own while it does not.
_hidden: dict[object, tuple[asyncio.AbstractEventLoop | None, asyncio.Task[Any] | None]] = {}


def _threads_are_greenlets() -> bool:
    gevent, eventlet = sys.modules.get("gevent.monkey"), sys.modules.get("eventlet.patcher")
    return bool(
        (gevent and gevent.is_module_patched("threading")) or (eventlet and eventlet.is_monkey_patched("thread"))
    )


def _swap_loops(greenlet: object) -> None:
    # Private to asyncio, so only a process with greenlets may depend on it.
    swap_current_task = asyncio.tasks._swap_current_task  # type: ignore[attr-defined]
    loop, task = _hidden[greenlet]
    shown = asyncio._get_running_loop()
    _hidden[greenlet] = shown, swap_current_task(shown, None) if shown else None
    asyncio._set_running_loop(loop)
    if loop:
        swap_current_task(loop, task)


@cache
def _trace_switches() -> None:
    def trace(event: str, greenlets: tuple[object, object]) -> None:
        for origin_or_target in greenlets:
            if origin_or_target in _hidden:
                _swap_loops(origin_or_target)
        if previous:
            previous(event, greenlets)

    previous: Any = sys.modules["greenlet"].settrace(trace)


@contextmanager
def private_loop() -> Iterator[None]:
    """Shows an event loop that runs in this block to the current greenlet only.

    asyncio records the running loop and task per OS thread. Other greenlets would take themselves for async code, in
    which Django refuses database queries and `asyncio.run` fails. And while one of them is in a task, no other starts.
    """
    current = sys.modules["greenlet"].getcurrent() if _threads_are_greenlets() else None
    if current is None or current in _hidden:
        yield
        return
    _trace_switches()
    _hidden[current] = None, None
    _swap_loops(current)
    try:
        yield
    finally:
        _swap_loops(current)
        del _hidden[current]
