"""The threads of plain handlers."""

import atexit
import os
import threading
import time
from collections.abc import Callable
from queue import SimpleQueue

EXIT_CHECK_SECONDS = 0.02


class DaemonThreads:
    """Unlike a `ThreadPoolExecutor`, these outlive the main thread, and a hung call need not hold up the exit."""

    def __init__(self, threads_max: Callable[[], int], *, finishes_at_exit: bool) -> None:
        """With `finishes_at_exit`, a process whose worker is on a daemon thread does not end in the middle of a job."""
        self._is_exiting = False
        self._threads_max = threads_max
        self._calls: SimpleQueue[Callable[[], None] | None] = SimpleQueue()
        self._unfinished: set[Callable[[], None]] = set()
        self._threads = 0
        self._pid = os.getpid()
        if finishes_at_exit:
            atexit.register(self._finish)

    def submit(self, call: Callable[[], None]) -> None:
        """Only one thread may submit, and the call must not raise."""
        if self._is_exiting:
            raise RuntimeError("no job can start, because the process is ending")
        if self._threads <= len(self._unfinished) and self._threads < self._threads_max():
            threading.Thread(target=self._serve, name="queencell-job", daemon=True).start()
            self._threads += 1
        self._unfinished.add(call)
        self._calls.put(call)

    def shutdown(self) -> None:
        atexit.unregister(self._finish)
        self._calls.put(None)

    def _serve(self) -> None:
        for call in iter(self._calls.get, None):
            call()
            self._unfinished.remove(call)
        self._calls.put(None)

    def _finish(self) -> None:
        self._is_exiting = True
        while self._unfinished and os.getpid() == self._pid:  # A forked process has not inherited the threads.
            time.sleep(EXIT_CHECK_SECONDS)
