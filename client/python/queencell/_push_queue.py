"""Combines waiting sends into pushes that fit the plan. Runs on the I/O loop."""

import asyncio
import copy
import math
import time
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from itertools import islice
from typing import Any

from ._errors import PayloadTooLarge, QueenError, QueueFull, RateLimited, error_of
from ._hedging import Hedging
from ._messages import Message, Receipt
from ._transport import BACKOFF_FIRST_SECONDS, RESPONSE_SECONDS, Backoff, Transport

BATCH_MESSAGES_MAX = 1000
# On a slow line, a push and the halves of a refused one must arrive well within a send's time limit.
BATCH_BYTES_MAX = 512 << 10
SMALL_BATCH_MESSAGES = 10
# On a slow line, a larger push would still be uploading when it is repeated for the sake of a stale connection.
STALE_CONNECTION_BYTES_MAX = 64_000
# New sends wait behind a pause, so it is short, unless `Retry-After` asks for more.
PAUSE_SECONDS_MAX = 1
# A single message can get a whole push refused with one of these.
STATUSES_OF_ONE_MESSAGE = (400, 403, 413)


@dataclass
class Entry:
    message: Message
    json: bytes
    receipt: Receipt | None = None
    in_doubt: bool = False

    @property
    def partition(self) -> tuple[str, str]:
        return self.message.queue, self.message.partition or "Default"


class Send:
    """One call. Its deadline starts again whenever some of its messages are stored.

    Unless it `is_strict`, the deadline also starts again when the messages of other sends are stored.
    """

    def __init__(self, entries: list[Entry], seconds: float, is_strict: bool) -> None:
        self.is_strict = is_strict
        self.waiting = deque(entries)
        self.queues = {entry.message.queue for entry in entries}
        self.in_flight = False
        self.outcome: asyncio.Future[Exception | None] = asyncio.Future()
        self.timer: asyncio.TimerHandle
        self._seconds = seconds
        self.start_deadline()

    def start_deadline(self) -> None:
        self.backoff = Backoff(self._seconds)
        self.deadline = time.monotonic() + (self._seconds if self._seconds > 0 else RESPONSE_SECONDS)

    def record(self, results: list[dict[str, Any]]) -> dict[str, QueenError]:
        """Takes the results of the first waiting messages. Returns an error for each queue in which one failed."""
        errors: dict[tuple[str, str], QueenError] = {}
        entries = [self.waiting.popleft() for _ in results]
        for entry, result in zip(entries, results, strict=True):
            partition = entry.partition
            if result["status"] == "failed":
                error = error_of(201, result)
                errors.setdefault(partition, error)
                entry.in_doubt |= error.in_doubt
                continue
            entry.receipt = Receipt(result["transaction_id"], result["status"])
            if partition in errors and result["status"] != "duplicate":
                errors[partition].temporary = False  # A retry would store the failed message out of order.
        self.waiting.extendleft(entry for entry in reversed(entries) if not entry.receipt)
        if not self.waiting:
            self.end(None)
        elif any(entry.receipt for entry in entries):
            self.start_deadline()
        for error in errors.values():
            self.end_unless_retried(error)
        return {queue: error for (queue, _), error in errors.items()}

    def end_unless_retried(self, error: QueenError) -> None:
        if not self.backoff.allows_retry(error):
            self.end(error)

    def end(self, error: Exception | None) -> None:
        if self.outcome.done():
            return
        if isinstance(error, QueenError):
            own = copy.copy(error)
            own.__cause__ = error.__cause__
            own.unsent = [entry.message for entry in self.waiting]
            own.in_doubt = self.in_flight or any(entry.in_doubt for entry in self.waiting)
            error = own
        self.outcome.set_result(error)


Batch = dict[Send, list[Entry]]


class PushQueue:
    """Has one push in flight, which keeps the order. The sends that arrive meanwhile share the next one."""

    def __init__(self, transport: Transport, *, silence_seconds_max: float, takes_turns: bool) -> None:
        self._transport = transport
        self._silence_seconds_max = silence_seconds_max
        self._takes_turns = takes_turns
        self._sends: dict[Send, None] = {}
        self._arrived = asyncio.Event()
        self._batch_max = BATCH_MESSAGES_MAX
        self._paced_until = 0.0
        self._pushing: asyncio.Task[None] | None = None

    async def send(self, entries: list[Entry], seconds: float, *, is_strict: bool) -> None:
        send = Send(entries, seconds, is_strict)
        if not self._pushing:
            self._start()
        self._sends[send] = None
        self._arrived.set()
        self._watch_deadline(send)
        try:
            if error := await send.outcome:
                raise error
        finally:
            send.timer.cancel()
            del self._sends[send]
            if self._pushing and not self._sends:
                self._pushing.cancel()
                self._pushing = None

    def _watch_deadline(self, send: Send) -> None:
        """A restart of the deadline sets no timer, because one push can restart thousands."""

        def check(watched: float) -> None:
            if send.deadline > watched:
                self._watch_deadline(send)
            else:
                timeout = {"code": "timeout", "error": "the cell did not confirm the send in time"}
                send.end(self._held_by(send) or self._error or error_of(0, timeout))

        send.timer = asyncio.get_running_loop().call_at(send.deadline, check, send.deadline)

    def _start(self) -> None:
        self._size = self._batch_max
        self._backoff = Backoff(math.inf)
        self._error: QueenError | None = None
        self._held: dict[str, tuple[float, QueenError]] = {}
        """The queues that take no messages now, with the time of the next attempt. Other queues go on."""
        self._pushing = asyncio.create_task(self._push_all())

    def _held_by(self, send: Send) -> QueenError | None:
        return next((self._held[queue][1] for queue in send.queues if queue in self._held), None)

    async def _push_all(self) -> None:
        # The HTTP client can swallow a cancellation that coincides with one of its own.
        while self._pushing is asyncio.current_task():
            if all(send.outcome.done() for send in self._sends):
                self._pushing = None
                return
            if (pause := self._paced_until - time.monotonic()) > 0:
                await asyncio.sleep(pause)
            batch = self._take()
            try:
                await (self._push(batch) if batch else self._wait_for_sends())
            except QueenError as error:
                await self._recover(batch, error)
            except Exception as error:  # The response is not a cell's.
                for send in batch:
                    send.end(error)

    async def _wait_for_sends(self) -> None:
        self._arrived.clear()
        with suppress(TimeoutError):
            async with asyncio.timeout(BACKOFF_FIRST_SECONDS):
                await self._arrived.wait()

    def _take(self) -> Batch:
        """The next push. Only its first send may be split."""
        self._held = {queue: hold for queue, hold in self._held.items() if hold[0] > time.monotonic()}
        batch: Batch = {}
        room, room_bytes = self._size, BATCH_BYTES_MAX
        blocked: set[tuple[str, str]] = set()
        for send in self._sends:
            if send.outcome.done():
                continue
            if self._held_by(send) or (blocked and any(entry.partition in blocked for entry in send.waiting)):
                if not self._takes_turns:  # No later send may overtake its messages in their partitions.
                    blocked.update(entry.partition for entry in send.waiting)
                continue
            if batch and len(send.waiting) > room:
                break
            for entry in islice(send.waiting, room):
                batch.setdefault(send, []).append(entry)
                room, room_bytes = room - 1, room_bytes - len(entry.json)
                if room_bytes <= 0:
                    return batch
        return batch

    async def _push(self, batch: Batch) -> None:
        sent_at = time.monotonic()
        batch, response = await self._hedged(batch)
        results = iter(response)
        # A pause gathers nothing from a lone caller, who therefore gets a larger share of the rate than a worker.
        pause = self._transport.shortfall_seconds / (1 if len(batch) > 1 else 2)
        self._paced_until = sent_at + min(pause, PAUSE_SECONDS_MAX)
        self._size = min(self._batch_max, self._size + self._size // 4 + 1)
        self._backoff, self._error = Backoff(math.inf), None
        for send, entries in batch.items():
            for queue, error in send.record([next(results) for _ in entries]).items():
                if error.temporary and queue not in self._held:
                    self._hold(queue, error, send.backoff.delay(error))
            if self._takes_turns and send in self._sends:
                self._sends[send] = self._sends.pop(send)
        if stored := {entry.message.queue for entries in batch.values() for entry in entries if entry.receipt}:
            self._restart_deadlines(stuck=self._held.keys() - stored)

    def _restart_deadlines(self, stuck: set[str]) -> None:
        """A send that only waits for its turn does not time out. One that waits for a `stuck` queue does."""
        for send in self._sends:
            if send.waiting and not send.is_strict and stuck.isdisjoint(send.queues):
                send.start_deadline()

    async def _hedged(self, batch: Batch) -> tuple[Batch, list[dict[str, Any]]]:
        size_bytes = sum(len(entry.json) for entries in batch.values() for entry in entries)
        for send in batch:
            send.in_flight = True
        hedging = Hedging(
            partial(self._attempt, batch, is_repeat=True),
            lambda: max(send.backoff.silence_seconds(size_bytes, self._silence_seconds_max) for send in batch),
        )
        stale_silence = min(send.backoff.stale_silence_seconds() for send in batch)
        accepts_stale = stale_silence > 0 and size_bytes <= STALE_CONNECTION_BYTES_MAX
        on_stale = partial(hedging.repeat_after, stale_silence) if accepts_stale else None
        try:
            return await hedging.first_outcome(self._attempt(batch, on_stale=on_stale))
        finally:
            for send in batch:
                send.in_flight = False

    async def _attempt(
        self, batch: Batch, *, is_repeat: bool = False, on_stale: Callable[[], None] | None = None
    ) -> tuple[Batch, list[dict[str, Any]]]:
        """Pushes the sends that have not ended, and returns them with their results."""
        batch = {send: entries for send, entries in batch.items() if send in self._sends}
        entries = [entry for each in batch.values() for entry in each]
        for entry in entries:
            entry.in_doubt |= is_repeat
        body = b'{"items":[%b]}' % b",".join(entry.json for entry in entries)
        if not entries:
            return batch, []
        results = await self._transport.attempt("POST", "push", body, is_repeat=is_repeat, on_stale=on_stale)
        for warning in {result["warning"] for result in results if "warning" in result}:
            self._transport.warn_once(warning)
        return batch, results

    def _hold(self, queue: str, error: QueenError, seconds: float) -> None:
        self._held[queue] = (time.monotonic() + seconds, error)

    async def _recover(self, batch: Batch, error: QueenError) -> None:
        """After a whole push has failed: splits it, ends its sends, or waits for the retry."""
        entries = [entry for each in batch.values() for entry in each]
        half = (len(entries) + 1) // 2
        parts = len(entries) if isinstance(error, PayloadTooLarge) else len(batch)
        if parts > 1 and error.status in STATUSES_OF_ONE_MESSAGE:
            self._size = half
            if error.reason == "too_many_messages":
                self._batch_max = half
            return
        for entry in entries:
            entry.in_doubt |= error.in_doubt
        for send in batch:
            send.end_unless_retried(error)
        if not error.temporary or all(send.outcome.done() for send in self._sends):
            return
        # While other clients draw on the same rate limit, a large batch may never find enough tokens.
        if isinstance(error, RateLimited) and self._error and len(entries) > SMALL_BATCH_MESSAGES:
            self._size = half
        delay = min(self._backoff.delay(error), error.retry_after + PAUSE_SECONDS_MAX)
        if isinstance(error, QueueFull):
            for entry in entries:
                self._hold(entry.message.queue, error, delay)
        else:
            self._error = error
            await asyncio.sleep(delay)
