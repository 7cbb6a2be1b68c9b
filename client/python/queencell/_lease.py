"""Delivered jobs, and the lease that holds them."""

import asyncio
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

from ._errors import QueenError
from ._transport import Backoff, Transport, log


@dataclass(eq=False)
class Job[T]:
    """A message that a handler works on."""

    data: T
    queue: str = ""
    partition: str = "Default"
    headers: Mapping[str, str] = field(default_factory=dict)
    transaction_id: str = ""
    attempt: int = 1
    """1 at the first delivery."""
    last_attempt: bool = field(default=False, kw_only=True)
    """Whether the queue gives the job up if it fails now. A crash or an expired lease can end it without this sign."""
    lease_lost: threading.Event = field(default_factory=threading.Event, repr=False)
    """Set when another worker may get this job, as after a time limit. The handler should then raise an exception."""
    stopping: threading.Event = field(default_factory=threading.Event, repr=False, kw_only=True)
    """Set when the worker stops, and waits for this job. To end early, raise `Postpone`; do not return."""
    _delivery: Delivery | None = field(default=None, repr=False)


class Delivery:
    """The worker's record of one popped message."""

    def __init__(
        self, queue: str, message: Mapping[str, Any], stopping: threading.Event, worker_stopping: asyncio.Event
    ) -> None:
        self.mode: str = "shared" if message.get("unordered") else message.get("delivery", "span")
        """How its partition is delivered. A pop of a `jobs` queue may hold both `shared` and `ordered` messages."""
        self.ids = {name: message[name] for name in ("transactionId", "partitionId", "leaseId")}
        if self.mode != "span":
            self.ids["offset"] = message["offset"]
        self.group: str = message["consumerGroup"]
        self.job: Job[Any] = Job(
            message["data"],
            queue,
            message["partition"],
            message.get("headers") or {},
            message["transactionId"],
            message["deliveryAttempt"],
            last_attempt=message.get("lastAttempt", False),
            stopping=stopping,
            _delivery=self,
        )
        self.suspect: bool = message.get("suspect", False)
        """The job may have killed its last worker."""
        self.worker_stopping = worker_stopping
        """Set together with `job.stopping`, which can't be awaited."""
        self.started_at = 0.0
        self._paused_at: float | None = None
        self._paused_seconds = 0.0
        self.is_overdue = False
        """The worker no longer waits for the handler."""
        self.acknowledged = False
        self.is_completing = False
        """The handler has called `complete`, though the call may not have reached the I/O loop yet."""
        self.incurable: QueenError | None = None
        """A refusal of `complete` that each retry of the job would get too."""
        self.transaction: asyncio.Task[None] | None = None
        """The transaction of `complete`, while it waits for its turn or is under way."""
        self.committed = False
        """The handler has completed the job in a transaction."""

    @property
    def settling(self) -> bool:
        """An acknowledgement may have reached the cell, so a renewal need not find the message."""
        return self.acknowledged or self.transaction is not None or self.committed

    async def transaction_error(self) -> BaseException | None:
        """Waits for the transaction, if there is one, and returns what it raised."""
        if (transaction := self.transaction) is None:
            return None
        await asyncio.wait([transaction])
        return asyncio.CancelledError() if transaction.cancelled() else transaction.exception()

    def seconds_run(self) -> float:
        """What counts towards the time limit."""
        return (self._paused_at or time.monotonic()) - self.started_at - self._paused_seconds

    @contextmanager
    def time_limit_paused(self) -> Iterator[None]:
        self._paused_at = paused_at = time.monotonic()
        try:
            yield
        finally:
            self._paused_seconds += time.monotonic() - paused_at
            self._paused_at = None


class Lease:
    """Renews the lease of one pop at every third of its length, and tells the jobs when it is lost."""

    def __init__(self, transport: Transport, deliveries: list[Delivery], seconds: int, popped_at: float) -> None:
        self._transport = transport
        self._deliveries = deliveries
        self._unsettled = len(deliveries)
        self._seconds = seconds
        self._loop = asyncio.get_running_loop()
        # The lease began before the response arrived. A long poll hides by how much, so allow a third.
        self._expire_from(max(popped_at, time.monotonic() - seconds / 3))
        self._renewal = asyncio.create_task(self._renew())

    def release(self, deliveries: list[Delivery]) -> None:
        """Their acknowledgements may leave now. Any thread may call this, one at a time."""
        for each in deliveries:
            each.acknowledged = True
        self._unsettled -= len(deliveries)
        if self._unsettled == 0:
            self._loop.call_soon_threadsafe(self._close)

    def _close(self) -> None:
        self._renewal.cancel()
        self._expiry.cancel()

    def is_valid(self) -> bool:
        return time.monotonic() < self._deadline

    def _expire_from(self, start: float) -> None:
        self._deadline = start + self._seconds
        self._expiry = self._loop.call_later(self._deadline - time.monotonic(), self._lose)

    def _lose(self) -> None:
        jobs = [each.job for each in self._deliveries if not each.settling and not each.job.lease_lost.is_set()]
        for job in jobs:
            job.lease_lost.set()
        if jobs:
            log.warning("lost the lease on %d jobs of queue %s", len(jobs), jobs[0].queue)

    def _expected(self) -> int:
        """A renewal counts the partitions of a `span` queue, and the messages of a work queue."""
        held = (each for each in self._deliveries if not each.settling)
        return len({each.ids["partitionId"] if each.mode == "span" else each for each in held})

    async def _renew(self) -> None:
        path = f"lease/{self._deliveries[0].ids['leaseId']}/extend"
        delay = interval = self._seconds / 3
        backoff = Backoff(self._seconds)
        while True:
            await asyncio.sleep(delay)
            sent_at = time.monotonic()
            try:
                result = await self._transport.attempt("POST", path, {"seconds": self._seconds}, max(interval, 2))
            except QueenError as error:
                delay = min(backoff.delay(error), max(interval, error.retry_after))
                continue
            # The cell does not say which messages are gone, so all jobs are told. The rest is still renewed.
            if result["renewed"] < self._expected():
                self._lose()
            if result["renewed"] == 0:
                return
            self._expiry.cancel()
            self._expire_from(sent_at)
            delay, backoff = sent_at + interval - time.monotonic(), Backoff(self._seconds)
