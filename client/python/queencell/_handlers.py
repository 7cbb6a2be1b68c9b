"""A worker's running handlers. Runs on the I/O loop.

A handler can't be forced to end. One that outlasts its time limit is overdue: its job has failed, but it keeps its
place, because it still holds the application's threads and connections.
"""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

from ._lease import Delivery, Job
from ._transport import log

# An overdue handler gets this long to react to its signal before it counts as hung.
HANG_SECONDS = 3
ALARM_INTERVAL_SECONDS = 60

# Returns what the handler raised. A cancellation is passed on to the handler, and ends the call only with it.
Invoke = Callable[[Job[Any]], Coroutine[Any, Any, BaseException | None]]
Call = asyncio.Task[BaseException | None]


class Handlers:
    def __init__(self, queue: str, invoke: Invoke, concurrency: int, on_free_place: Callable[[], None]) -> None:
        self.all_hang = False
        self._queue = queue
        self._invoke = invoke
        self._concurrency = concurrency
        self._on_free_place = on_free_place
        self._running: dict[Call, Delivery] = {}
        self._overdue: set[Call] = set()
        self._alarm: asyncio.TimerHandle | None = None

    @property
    def overdue_count(self) -> int:
        return len(self._overdue)

    async def run(self, delivery: Delivery) -> BaseException | None:
        """Returns what the handler raised. A cancellation makes the handler overdue."""
        call = asyncio.create_task(self._invoke(delivery.job))
        self._running[call] = delivery
        call.add_done_callback(self._end)
        try:
            return await asyncio.shield(call)
        finally:
            if call.cancel():
                self._overdue.add(call)
                if len(self._overdue) == self._concurrency:
                    self._alarm = asyncio.get_running_loop().call_later(HANG_SECONDS, self._raise_alarm)

    def stragglers(self) -> dict[str, Call]:
        """By partition id: the handlers that have lost their job of a queue that keeps order, and still run."""
        return {
            each.ids["partitionId"]: call
            for call, each in self._running.items()
            if each.mode != "shared" and each.job.lease_lost.is_set()
        }

    def clear_alarm(self) -> None:
        self.all_hang = False
        if self._alarm:
            self._alarm.cancel()

    def _raise_alarm(self) -> None:
        self.all_hang = True
        text = "all %d handlers of queue %s hang beyond their time limit, so this worker takes no jobs; restart it"
        log.error(text, self._concurrency, self._queue)
        self._alarm = asyncio.get_running_loop().call_later(ALARM_INTERVAL_SECONDS, self._raise_alarm)

    def _end(self, call: Call) -> None:
        del self._running[call]
        if call in self._overdue:
            self._overdue.remove(call)
            self.clear_alarm()
            self._on_free_place()
