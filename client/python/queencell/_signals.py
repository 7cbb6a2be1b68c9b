"""SIGTERM and SIGINT stop all workers of the main thread. A second signal ends the process at once.

The application's own signal handler runs when the workers have ended, because it may close what their jobs use.
"""

import asyncio
import math
import os
import signal
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from types import FrameType
from typing import Any, TypeGuard

from ._transport import log

# A launcher such as `uv run` forwards a signal that its child has also received.
COPY_SECONDS = 1
# An idle worker stops sooner.
QUIET_WAIT_SECONDS = 3


class _Signals:
    def __init__(self) -> None:
        self._reset()

    def _reset(self) -> None:
        self._stops: set[threading.Event] = set()
        self._previous: dict[int, Any] = {}
        self._copies_until = math.inf
        self._forward: Callable[[], object] | None = None

    @contextmanager
    def stop_event(self) -> Iterator[threading.Event]:
        if threading.current_thread() is not threading.main_thread():
            raise ValueError("only the main thread receives signals; give this worker stop=threading.Event()")
        stop = threading.Event()
        if self._forward:  # A worker that starts during the stop must not keep the application's handler waiting.
            stop.set()
        self._stops.add(stop)
        if len(self._stops) == 1:
            self._loop = asyncio.get_running_loop()
            self._previous = {each: signal.signal(each, self._receive) for each in (signal.SIGTERM, signal.SIGINT)}
        try:
            yield stop
        finally:
            self._stops.discard(stop)
            if not self._stops:
                forward = self._forward
                self.restore()
                if forward:
                    forward()

    def restore(self) -> None:
        """A handler that the application has installed meanwhile stays."""
        for number, handler in self._previous.items():
            if signal.getsignal(number) in (self._receive, signal.SIG_DFL):
                signal.signal(number, handler or signal.SIG_DFL)
        self._reset()

    def _receive(self, number: int, frame: FrameType | None) -> None:
        for stop in self._stops:
            stop.set()
        if self._copies_until == math.inf:
            self._copies_until = time.monotonic() + COPY_SECONDS
            self._loop.call_soon_threadsafe(self._loop.call_later, COPY_SECONDS, self._stop_listening)
            if _is_of_application(handler := self._previous.get(number)):
                self._forward = partial(handler, number, frame)
                self._loop.call_soon_threadsafe(self._loop.call_later, QUIET_WAIT_SECONDS, self._log_wait, number)
        elif time.monotonic() > self._copies_until:  # A handler blocks the event loop.
            self._stop_listening()
            signal.raise_signal(number)

    def _log_wait(self, number: int) -> None:
        if self._forward:
            text = "the application's %s handler waits for the running jobs; a job sees the stop in job.stopping"
            log.warning(text, signal.Signals(number).name)

    def _stop_listening(self) -> None:
        """The default action ends even a process that is stuck in native code."""
        if self._copies_until < math.inf:
            for number in self._previous:
                signal.signal(number, signal.SIG_DFL)


def _is_of_application(handler: object) -> TypeGuard[Callable[..., object]]:
    is_of_asyncio = getattr(getattr(handler, "func", None), "__module__", "") == "asyncio.runners"
    return callable(handler) and handler is not signal.default_int_handler and not is_of_asyncio


signals = _Signals()

if hasattr(os, "register_at_fork"):
    # A process that a handler forks has no worker, and would ignore `terminate()`.
    os.register_at_fork(after_in_child=signals.restore)
