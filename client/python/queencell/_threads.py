"""Threads for handlers that may never return."""

import threading
from collections.abc import Callable
from queue import SimpleQueue


class DaemonThreads:
    """Unlike in a `ThreadPoolExecutor`, a hung call does not hold up the end of the process."""

    def __init__(self, threads_max: Callable[[], int]) -> None:
        self._threads_max = threads_max
        self._calls: SimpleQueue[Callable[[], None] | None] = SimpleQueue()
        self._unfinished: set[Callable[[], None]] = set()
        self._threads = 0

    def submit(self, call: Callable[[], None]) -> None:
        """Only one thread may submit, and the call must not raise."""
        if self._threads <= len(self._unfinished) and self._threads < self._threads_max():
            threading.Thread(target=self._serve, name="queencell-job", daemon=True).start()
            self._threads += 1
        self._unfinished.add(call)
        self._calls.put(call)

    def shutdown(self) -> None:
        self._calls.put(None)

    def _serve(self) -> None:
        for call in iter(self._calls.get, None):
            call()
            self._unfinished.remove(call)
        self.shutdown()
