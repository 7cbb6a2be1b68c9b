"""Threads for handlers that may never return."""

import threading
from collections.abc import Callable
from concurrent.futures import Future
from queue import SimpleQueue


class DaemonThreads:
    """Unlike in a `ThreadPoolExecutor`, a hung call does not hold up the end of the process."""

    def __init__(self) -> None:
        self._calls: SimpleQueue[tuple[Callable[[], object], Future[object]] | None] = SimpleQueue()
        self._idle = threading.Semaphore(0)

    def submit(self, call: Callable[[], object]) -> Future[object]:
        """The call must not raise."""
        if not self._idle.acquire(blocking=False):
            threading.Thread(target=self._serve, name="queencell-job", daemon=True).start()
        future: Future[object] = Future()
        self._calls.put((call, future))
        return future

    def shutdown(self) -> None:
        self._calls.put(None)

    def _serve(self) -> None:
        for call, future in iter(self._calls.get, None):
            is_wanted = future.set_running_or_notify_cancel()
            result = call() if is_wanted else None
            self._idle.release()
            if is_wanted:
                future.set_result(result)
        self.shutdown()
