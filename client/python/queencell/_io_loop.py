"""The event loop that does all of the library's I/O.

The loop has a thread of its own. So the blocking and the async client share one implementation, and leases are renewed
even while a handler blocks the application's event loop.
"""

import asyncio
import os
import re
import selectors
import sys
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import Future, InvalidStateError
from contextlib import suppress
from functools import cache
from typing import Any

from ._greenlets import private_loop

_starting = threading.Lock()
_unfinished: set[Future[Any]] = set()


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


class _Loop(asyncio.SelectorEventLoop):
    """Not the application's kind of loop: uvloop would never yield to other greenlets."""

    def run_in_executor[*Ts, T](self, executor: Any, func: Callable[[*Ts], T], *args: *Ts) -> asyncio.Future[T]:
        """Resolves host names. Python closes its executors when the main thread ends, and a program may run on."""
        result: Future[T] = Future()
        result.set_running_or_notify_cancel()

        def call() -> None:
            try:
                result.set_result(func(*args))
            except Exception as error:
                result.set_exception(error)

        threading.Thread(target=call, name="queencell-lookup", daemon=True).start()
        return asyncio.wrap_future(result, loop=self)


@cache
def _loop() -> asyncio.AbstractEventLoop:
    loop = _Loop(_selector())
    loop.set_exception_handler(_fail_calls_if_stuck)
    threading.Thread(target=_serve, args=[loop], name="queencell-io", daemon=True).start()
    return loop


@private_loop()
def _serve(loop: asyncio.AbstractEventLoop) -> None:
    while True:
        # The application's encoder or log handler may raise these. They end its call, and would also end the loop.
        with suppress(SystemExit, KeyboardInterrupt):
            loop.run_forever()


def _fail_calls_if_stuck(loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
    """asyncio only logs that it can't enter a task, and never tries again. Any call may depend on that task."""
    loop.default_exception_handler(context)
    if re.search("Cannot enter into task|is not the running loop", str(error := context.get("exception"))):
        for future in _unfinished.copy():
            with suppress(InvalidStateError):
                future.set_exception(error)


def _reset_in_child() -> None:
    """A forked process has not inherited the loop's thread, and starts its own."""
    _loop.cache_clear()
    _unfinished.clear()
    _starting.release()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_starting.acquire, after_in_parent=_starting.release, after_in_child=_reset_in_child)


def loop() -> asyncio.AbstractEventLoop:
    with _starting:
        return _loop()


def submit[T](call: Coroutine[Any, Any, T]) -> Future[T]:
    io_loop = loop()
    if sys.is_finalizing() or asyncio._get_running_loop() is io_loop:
        call.close()
        raise RuntimeError("a call can't run inside the library's own logging or encoding, or after Python has ended")
    future: Future[T] = Future()
    _unfinished.add(future)
    future.add_done_callback(_unfinished.discard)
    io_loop.call_soon_threadsafe(_start, io_loop, call, future)
    return future


def _start[T](io_loop: asyncio.AbstractEventLoop, call: Coroutine[Any, Any, T], future: Future[T]) -> None:
    """`run_coroutine_threadsafe` would take two more turns of the loop: one before the call, and one after it."""
    task = io_loop.create_task(_resolve(future, call), eager_start=True)
    future.add_done_callback(lambda done: done.cancelled() and io_loop.call_soon_threadsafe(task.cancel))


async def _resolve[T](future: Future[T], call: Coroutine[Any, Any, T]) -> None:
    with suppress(InvalidStateError):  # The caller has cancelled the call.
        try:
            result = await call
        except asyncio.CancelledError:
            future.cancel()
        except BaseException as error:
            future.set_exception(error)
        else:
            future.set_result(result)


def run_blocking[T](call: Coroutine[Any, Any, T]) -> T:
    future = submit(call)
    try:
        return future.result()
    finally:
        future.cancel()  # Ends the call after a KeyboardInterrupt.


async def run[T](call: Coroutine[Any, Any, T]) -> T:
    return await asyncio.wrap_future(submit(call))
