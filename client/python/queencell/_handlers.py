"""A worker's running handlers. Runs on the I/O loop.

A handler can't be forced to end. One that outlasts its time limit is overdue: its job has failed, but it still
holds the application's threads and connections. So only `max_overdue` of them stop counting towards `concurrency`.
"""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

from ._lease import Delivery, Job
from ._options import WorkOptions
from ._transport import log

# An overdue handler gets this long to react to its signal before it counts as hung.
HANG_SECONDS = 3
ALARM_INTERVAL_SECONDS = 60

# Returns what the handler raised. A cancellation is passed on to the handler, and ends the call only with it.
Invoke = Callable[[Job[Any]], Coroutine[Any, Any, BaseException | None]]
Call = asyncio.Task[BaseException | None]
# Done when the next job of a handler's partition may start.
Hold = asyncio.Future[None]


class Handlers:
    def __init__(self, queue: str, invoke: Invoke, options: WorkOptions, on_free_place: Callable[[], None]) -> None:
        self.all_hang = False
        self._queue = queue
        self._invoke = invoke
        concurrency = options.get("concurrency", 1)
        self._max_overdue = options.get("max_overdue", concurrency)
        self._running_max = concurrency + self._max_overdue
        self._hold_seconds = options.get("timeout_seconds") if self._max_overdue else None
        self._on_free_place = on_free_place
        self._holds: dict[Call, tuple[Delivery, Hold]] = {}
        self._overdue: set[Call] = set()
        self._alarm: asyncio.TimerHandle | None = None

    @property
    def lost_places(self) -> int:
        return max(0, len(self._overdue) - self._max_overdue)

    async def run(self, delivery: Delivery) -> BaseException | None:
        """Returns what the handler raised. A cancellation makes the handler overdue."""
        loop = asyncio.get_running_loop()
        call = asyncio.create_task(self._invoke(delivery.job))
        self._holds[call] = delivery, loop.create_future()
        call.add_done_callback(self._end)
        try:
            return await asyncio.shield(call)
        finally:
            if call.cancel():
                self._overdue.add(call)
                if self._hold_seconds:
                    loop.call_later(self._hold_seconds, self._release_partition, call)
                if len(self._overdue) == self._running_max:
                    self._alarm = loop.call_later(HANG_SECONDS, self._raise_alarm)

    def stragglers(self) -> dict[str, Hold]:
        """By partition id: the handlers that have lost their job, and still hold up a partition that keeps order."""
        return {
            each.ids["partitionId"]: hold
            for each, hold in self._holds.values()
            if each.mode != "shared" and each.job.lease_lost.is_set()
        }

    def clear_alarm(self) -> None:
        self.all_hang = False
        if self._alarm:
            self._alarm.cancel()

    def _raise_alarm(self) -> None:
        self.all_hang = True
        text = "all %d handlers of queue %s hang beyond their time limit, so this worker takes no jobs; restart it"
        log.error(text, self._running_max, self._queue)
        self._alarm = asyncio.get_running_loop().call_later(ALARM_INTERVAL_SECONDS, self._raise_alarm)

    def _release_partition(self, call: Call) -> None:
        if call in self._holds:
            self._holds.pop(call)[1].set_result(None)

    def _end(self, call: Call) -> None:
        self._release_partition(call)
        if call in self._overdue:
            self._overdue.remove(call)
            self.clear_alarm()
            self._on_free_place()
