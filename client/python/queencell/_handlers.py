"""Hands a worker's lanes to its handlers.

A handler that has completed a job takes the next one itself, in `_end`, so a backlog costs no thread switch for each
job. All else runs on the I/O loop. One lock guards the lanes, the buffer and the rules; no code of the application,
such as a log handler, runs under it.
"""

import asyncio
import os
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress

from . import _io_loop
from ._ack_sender import AckSender
from ._acks import Ack, completed, failed, given_back, outcome_of
from ._handler_calls import Handler, HandlerCalls
from ._job_buffer import JobBuffer
from ._lane import Lane
from ._lease import Delivery
from ._options import WorkOptions
from ._overdue import Overdue
from ._payloads import UndecodablePayload
from ._rules import Load, Pop, Popped, Rules


class Handlers:
    def __init__(self, queue: str, handler: Handler, options: WorkOptions, acks: AckSender, rules: Rules) -> None:
        self.fatal: BaseException | None = None
        self._acks = acks
        self._concurrency = options.get("concurrency", 1)
        self._jobs_left = options.get("max_jobs", sys.maxsize)
        self._stop_requested = options["stop"]
        self._stopped = False
        self._pid = os.getpid()
        self._loop = _io_loop.loop()
        self._lock = threading.Lock()
        self._running: dict[Delivery, Lane] = {}
        self._buffer = JobBuffer()
        self._buffer_timer: asyncio.TimerHandle | None = None
        self._rules = rules
        self._pop_awaits_room = False
        self._changed = asyncio.Event()
        self.overdue = Overdue(queue, options, self._changed.set)
        self._calls = HandlerCalls(handler, options, self._end, lambda: len(self._running) + len(self.overdue))

    async def until(self, condition: Callable[[], object], seconds: float | None = None) -> None:
        """The condition is checked again when a handler becomes idle, a pop gets room, and at a stop."""
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                while not condition():
                    self._changed.clear()
                    await self._changed.wait()

    def is_stopping(self) -> bool:
        return self._stopped or self._jobs_left == 0 or self._stop_requested.is_set()

    def running(self) -> list[Delivery]:
        with self._lock:
            return list(self._running)

    def is_empty(self) -> bool:
        with self._lock:
            return not (self._running or self._buffer.jobs)

    def stragglers(self) -> set[str]:
        """The partitions that keep order, and are held up by a handler that has lost its job."""
        lost = [each for each in (*self.running(), *self.overdue.holding) if each.job.lease_lost.is_set()]
        return {each.ids["partitionId"] for each in lost if each.mode != "shared"}

    def idle(self) -> int:
        with self._lock:
            return self._idle()

    def next_pop(self) -> Pop | None:
        with self._lock:
            young_since = time.monotonic() - self._rules.wait_limit_ms / 1000
            idle, buffered = self._idle(), self._buffer.jobs
            active = idle + sum(each.started_at > young_since for each in self._running)
            held = buffered + sum(len(lane.waiting) for lane in self._running.values())
            pop = self._rules.next_pop(Load(idle, active, buffered, held, self._jobs_left))
            self._pop_awaits_room = pop is None
            return pop

    def popped(self, pop: Pop, result: Popped, shortfall_seconds: float) -> None:
        with self._lock:
            self._rules.popped(pop, result)
            self._rules.pace(shortfall_seconds * 1000, sum(each.transaction is not None for each in self._running))

    def add(self, lanes: list[Lane], *, may_wait: bool) -> None:
        """The lanes beyond the idle handlers are buffered if they `may_wait`, and are otherwise given back."""
        with self._lock:
            now, count = time.monotonic(), len(lanes) if may_wait and not self._stopped else self._idle()
            self._buffer.add(lanes[:count], now)
            deliveries = list(iter(lambda: self._begin_buffered(now), None))
        for each in deliveries:
            self._start(each)
        self.give_back(lanes[count:])
        if not self._buffer_timer:
            self._watch_buffer()

    def give_back(self, lanes: list[Lane]) -> None:
        with self._lock:
            for lane in lanes:
                lane.give_back()

    def return_buffer(self) -> None:
        with self._lock:
            self._return_buffer()
        self._changed.set()

    def stop(self, fatal: BaseException | None = None) -> None:
        self.fatal = self.fatal or fatal
        self._stopped = True
        with self._lock:
            self._rules.stop()
        self.return_buffer()
        self._acks.hurry()

    def close(self) -> None:
        self.stop()
        self.overdue.clear_alarm()
        self._calls.close()

    def give_up(self, delivery: Delivery, error: TimeoutError | None) -> bool:
        """Fails a job or gives it back, and makes its handler overdue. Returns false if the job has ended."""
        ack = failed(delivery, error) if error else given_back(delivery)
        with self._lock:
            if delivery not in self._running:
                return False
            delivery.is_overdue = True
            delivery.job.lease_lost.set()
            self.overdue.add(delivery)
            following = self._finish(delivery, ack)
        self._calls.cancel(delivery)
        self._start(following)
        return True

    def _end(self, delivery: Delivery, error: BaseException | None, can_go_on: bool) -> Delivery | None:
        """Runs where the handler ran."""
        if os.getpid() != self._pid:  # A forked process must not run the jobs of its parent.
            return None
        if can_go_on and error is None and (delivery.committed or not delivery.is_completing):
            with self._lock:
                if not delivery.is_overdue:
                    return self._finish(delivery, completed(delivery))
        asyncio.run_coroutine_threadsafe(self._end_on_io_loop(delivery, error), self._loop)
        return None

    async def _end_on_io_loop(self, delivery: Delivery, error: BaseException | None) -> None:
        if error is None:
            # If the handler did not await `complete`, an acknowledgement could overtake it and lose its results.
            error = await delivery.transaction_error()
        if delivery.is_overdue:
            self.overdue.remove(delivery)
            self.add([], may_wait=True)  # Its place may be free for a buffered lane.
            return
        try:
            ack = outcome_of(delivery, error)
        except BaseException as cause:  # The application's log handler has raised it.
            self.stop(cause)
            ack = given_back(delivery)
        self._settle(delivery, ack)

    def _settle(self, delivery: Delivery, ack: Ack) -> None:
        with self._lock:
            following = self._finish(delivery, ack)
        self._start(following)

    def _start(self, delivery: Delivery | None) -> None:
        if delivery is None:
            return
        try:
            self._calls.start(delivery)
        except RuntimeError as cause:  # No handler can start, as at the exit of the process.
            self.stop(cause)
            self._settle(delivery, given_back(delivery))

    def _watch_buffer(self) -> None:
        with self._lock:
            seconds, jobs = self._buffer_expires_at() - time.monotonic(), self._buffer.jobs
        self._buffer_timer = self._loop.call_later(seconds, self._watch_buffer) if jobs and seconds > 0 else None
        if seconds <= 0:
            self.return_buffer()

    # The methods below need the lock.

    def _idle(self) -> int:
        return max(0, self._concurrency - len(self._running) - self.overdue.lost_places)

    def _buffer_expires_at(self) -> float:
        return self._buffer.since + self._rules.wait_limit_ms / 1000

    def _may_have_room(self) -> bool:
        """Cheap enough for the end of each job. `next_pop` decides."""
        idle, buffered = self._idle(), self._buffer.jobs
        return self._rules.next_pop(Load(idle, self._concurrency, buffered, buffered, self._jobs_left)) is not None

    def _finish(self, delivery: Delivery, ack: Ack) -> Delivery | None:
        """Returns the job that takes the place of this one."""
        lane, now = self._running.pop(delivery), time.monotonic()
        self._rules.job_ended((now - delivery.started_at) * 1000)
        lane.record(delivery, ack)
        following = self._begin(lane, now) or self._begin_buffered(now)
        if not following or delivery.job.lease_lost.is_set() or (self._pop_awaits_room and self._may_have_room()):
            self._pop_awaits_room = False
            self._loop.call_soon_threadsafe(self._changed.set)
        return following

    def _begin_buffered(self, now: float) -> Delivery | None:
        if self._buffer_expires_at() <= now:  # A handler that holds the GIL keeps the timer from firing.
            self._return_buffer()
        while self._buffer.jobs and self._idle():
            if delivery := self._begin(self._buffer.take(), now):
                return delivery
        return None

    def _begin(self, lane: Lane, now: float) -> Delivery | None:
        if lane.waiting and self.is_stopping():
            lane.give_back()
        if delivery := lane.take(now):
            delivery.started_at = now
            self._running[delivery] = lane
            self._jobs_left -= not isinstance(delivery.job.data, UndecodablePayload)
        return delivery

    def _return_buffer(self) -> None:
        if lanes := self._buffer.take_all():
            for lane in lanes:
                lane.give_back()
            self._acks.hurry()
