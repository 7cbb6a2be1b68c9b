"""The handlers that have outlasted their time limit. Runs on the I/O loop.

A handler can't be forced to end. The job of an overdue one has failed, but it still holds the application's threads
and connections. So only `max_overdue` of them stop counting towards `concurrency`.
"""

import asyncio
from collections.abc import Callable

from ._lease import Delivery
from ._options import WorkOptions
from ._transport import log

# An overdue handler gets this long to react to its signal before it counts as hung.
HANG_SECONDS = 3
ALARM_INTERVAL_SECONDS = 60


class Overdue:
    def __init__(self, queue: str, options: WorkOptions, on_release: Callable[[], None]) -> None:
        self.all_hang = False
        self.holding: set[Delivery] = set()
        """Those that keep the next job of their partition from starting."""
        self._queue = queue
        concurrency = options.get("concurrency", 1)
        self._max_overdue = options.get("max_overdue", concurrency)
        self._running_max = concurrency + self._max_overdue
        self._hold_seconds = options.get("timeout_seconds") if self._max_overdue else None
        self._on_release = on_release
        self._running: set[Delivery] = set()
        self._alarm: asyncio.TimerHandle | None = None

    def __len__(self) -> int:
        return len(self._running)

    @property
    def lost_places(self) -> int:
        return max(0, len(self._running) - self._max_overdue)

    def add(self, delivery: Delivery) -> None:
        loop = asyncio.get_running_loop()
        self._running.add(delivery)
        self.holding.add(delivery)
        if self._hold_seconds:
            loop.call_later(self._hold_seconds, self._release_partition, delivery)
        if len(self._running) == self._running_max:
            self._alarm = loop.call_later(HANG_SECONDS, self._raise_alarm)

    def remove(self, delivery: Delivery) -> None:
        self._running.discard(delivery)
        self.clear_alarm()
        self._release_partition(delivery)

    def clear_alarm(self) -> None:
        self.all_hang = False
        if self._alarm:
            self._alarm.cancel()

    def _raise_alarm(self) -> None:
        self.all_hang = True
        text = "all %d handlers of queue %s hang beyond their time limit, so this worker takes no jobs; restart it"
        log.error(text, self._running_max, self._queue)
        self._alarm = asyncio.get_running_loop().call_later(ALARM_INTERVAL_SECONDS, self._raise_alarm)

    def _release_partition(self, delivery: Delivery) -> None:
        self.holding.discard(delivery)
        self._on_release()
