"""The event loop that does all of the library's I/O.

The loop has a thread of its own. So the blocking and the async client share one implementation, and leases are renewed
even while a handler blocks the application's event loop.
"""

import asyncio
import os
import selectors
import threading
from collections.abc import Coroutine
from concurrent.futures import Future
from functools import cache
from typing import Any, TypeVar

from ._greenlets import private_loop

T = TypeVar("T")

_starting = threading.Lock()


def _selector() -> selectors.BaseSelector:
    """Unlike a thread, a greenlet lives on in a forked process. There it must not read the sockets of the parent."""
    pid = os.getpid()

    class Selector(selectors.DefaultSelector):
        def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
            ready = super().select(timeout)
            if os.getpid() != pid:
                threading.Event().wait()
            return ready

    return Selector()


@cache
def _loop() -> asyncio.AbstractEventLoop:
    # Not the application's kind of loop: uvloop would never yield to other greenlets.
    loop = asyncio.SelectorEventLoop(_selector())
    threading.Thread(target=private_loop()(loop.run_forever), name="queencell-io", daemon=True).start()
    return loop


def _reset_in_child() -> None:
    """A forked process has not inherited the loop's thread, and starts its own."""
    _loop.cache_clear()
    _starting.release()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_starting.acquire, after_in_parent=_starting.release, after_in_child=_reset_in_child)


def submit(call: Coroutine[Any, Any, T]) -> Future[T]:
    with _starting:
        loop = _loop()
    return asyncio.run_coroutine_threadsafe(call, loop)


def run_blocking(call: Coroutine[Any, Any, T]) -> T:
    future = submit(call)
    try:
        return future.result()
    finally:
        future.cancel()  # Ends the call after a KeyboardInterrupt.


async def run(call: Coroutine[Any, Any, T]) -> T:
    return await asyncio.wrap_future(submit(call))
