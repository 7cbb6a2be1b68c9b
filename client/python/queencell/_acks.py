"""A worker's outgoing acknowledgements."""

import asyncio
import json
import math
import traceback
from collections import deque
from collections.abc import Iterable, Mapping
from pathlib import PurePath
from typing import Any

from . import _io_loop
from ._errors import PermanentFailure, Postpone, QueenError, RetryLater, postponement_in
from ._lease import Delivery, Job
from ._messages import encode
from ._transport import Backoff, Transport, log

# How long an acknowledgement waits for a pop to carry it, and for others to share its request.
LINGER_SECONDS = 0.05
POP_BODY_BYTES_MAX = 60_000
ERROR_CHARS_MAX = 1000
FRAMES_MAX = 5
CAUSES_MAX = 3
CAUSE_CHARS_MAX = 300
RETRY_SECONDS_MAX = 2**31 // 1000

Ack = dict[str, Any]


def completed(delivery: Delivery) -> Ack:
    return {**delivery.ids, "status": "completed"}


def given_back(delivery: Delivery) -> Ack:
    return {**delivery.ids, "status": "retry", "giveBack": True}


def postponed(delivery: Delivery, request: Postpone) -> Ack:
    """A cell that does not know `postponeMs` takes this as a retry with the same delay."""
    ms = math.ceil(retry_seconds(request) * 1000)
    return {**delivery.ids, "status": "retry", "postponeMs": ms, "retryDelay": ms, "retriesPerMessage": True}


def failed(delivery: Delivery, error: BaseException) -> Ack:
    status = "dlq" if isinstance(error, PermanentFailure) or error is delivery.incurable else "failed"
    ack = {**delivery.ids, "status": status, "error": describe(error), "retriesPerMessage": True}
    if isinstance(error, RetryLater):
        ack["retryDelay"] = math.ceil(retry_seconds(error) * 1000)
    return ack


def outcome_of(delivery: Delivery, error: BaseException | None) -> Ack:
    """The acknowledgement for what a handler has raised. A failure is logged."""
    if error is None:
        return completed(delivery)
    if (postponement := postponement_in(error)) is not None:
        return postponed(delivery, postponement)
    ack = given_back(delivery) if delivery.job.lease_lost.is_set() else failed(delivery, error)
    is_dead = ack["status"] == "dlq" or (ack["status"] == "failed" and delivery.job.last_attempt)
    log_failure(delivery.job, error, is_dead and not delivery.committed)
    return ack


def log_failure(job: Job[Any], error: BaseException, is_dead: bool) -> None:
    """Error trackers ignore warnings, and a job that will be retried needs nobody's attention."""
    if is_dead:
        log.error("job %s of queue %s failed and becomes a dead letter", job.transaction_id, job.queue, exc_info=error)
    else:
        log.warning("job %s of queue %s failed", job.transaction_id, job.queue, exc_info=error)


def retry_seconds(error: RetryLater | Postpone) -> float:
    return min(max(0, error.seconds), RETRY_SECONDS_MAX)


def describe(error: BaseException) -> str:
    """The error, the innermost frames of its traceback, the frame of the handler, and the error's causes."""
    frames = [
        f"\n  at {frame.f_code.co_name} ({'/'.join(PurePath(frame.f_code.co_filename).parts[-2:])}:{line})"
        for frame, line in traceback.walk_tb(error.__traceback__)
        if frame.f_globals.get("__package__") != __package__
    ]
    del frames[1 : 1 - FRAMES_MAX]
    causes = [f"\nCaused by: {_text(each)[:CAUSE_CHARS_MAX]}" for each in _causes(error)[-CAUSES_MAX:]]
    text = "".join([_text(error)[:ERROR_CHARS_MAX], *reversed(frames), *causes])
    return text.replace("\0", "").encode(errors="replace").decode()


def _text(error: BaseException) -> str:
    try:
        return f"{type(error).__name__}: {error}"
    except Exception:
        return type(error).__name__


def _causes(error: BaseException) -> list[BaseException]:
    """The text of an exception group names none of its errors, so the first counts as its cause."""
    chain = [error]
    for each in chain:
        cause = each.exceptions[0] if isinstance(each, BaseExceptionGroup) else each.__cause__
        if cause is not None and cause not in chain:
            chain.append(cause)
    return chain[1:]


def log_refused(results: Iterable[Mapping[str, Any]]) -> None:
    for result in results:
        if not result.get("success"):
            log.warning("an acknowledgement was refused, so its job may run again: %s", result["error"])


class Acks:
    """Holds acknowledgements for the next pop, and sends them alone if no pop leaves soon.

    Any thread may call `add` and `hurry`. The rest runs on the I/O loop.
    """

    def __init__(self, transport: Transport, group: str | None, lease_seconds: int) -> None:
        self.pause_seconds = 0.0
        """The worker's pause between pops, which acknowledgements outwait."""
        self.is_long_polling = False
        self._transport = transport
        self._group = encode(group)
        self._lease_seconds = lease_seconds
        self._loop = _io_loop.loop()
        self._waiting: deque[bytes] = deque()
        self._is_lingering = False
        self._linger: asyncio.TimerHandle | None = None
        self._requests: set[asyncio.Task[None]] = set()

    def add(self, acks: list[Ack], frees_backlog: bool) -> None:
        """The acknowledgements of one call leave in one request."""
        if not acks:
            return
        self._waiting.append(encode(acks)[1:-1])
        if frees_backlog and self.is_long_polling and not self.pause_seconds:
            self.hurry()  # The long poll may be waiting for the next jobs of their partition.
        elif not self._is_lingering:
            self._is_lingering = True
            self._loop.call_soon_threadsafe(self._start_linger)

    def hurry(self) -> None:
        self._loop.call_soon_threadsafe(self._send_waiting)

    def take_for_pop(self) -> bytes | None:
        return self._take(POP_BODY_BYTES_MAX)

    def send(self, body: bytes, *, repeated: bool) -> None:
        request = asyncio.create_task(self._send(body, repeated))
        self._requests.add(request)
        request.add_done_callback(self._requests.discard)

    async def flush(self) -> None:
        """Returns when all acknowledgements are sent, or given up."""
        self._send_waiting()
        if self._requests:
            await asyncio.wait(self._requests)

    def abandon(self) -> None:
        self._take(math.inf)
        for request in self._requests:
            request.cancel()

    def _start_linger(self) -> None:
        if not self._linger and self._is_lingering:
            # The lease of a finished job is not renewed.
            seconds = LINGER_SECONDS + min(2 * self.pause_seconds, self._lease_seconds / 4)
            self._linger = self._loop.call_later(seconds, self._send_waiting)

    def _take(self, bytes_max: float) -> bytes | None:
        """The body of a request. What does not fit keeps its timer."""
        taken = []
        while self._waiting and (bytes_max := bytes_max - len(self._waiting[0]) - 1) >= 0:
            taken.append(self._waiting.popleft())
        if bytes_max >= 0:
            self._end_linger()
        return b'{"consumerGroup":%b,"acknowledgments":[%b]}' % (self._group, b",".join(taken)) if taken else None

    def _end_linger(self) -> None:
        if self._linger:
            self._linger.cancel()
        self._linger, self._is_lingering = None, False
        if self._waiting:  # Another thread has just added them, and has relied on that timer.
            self._is_lingering = True
            self._start_linger()

    def _send_waiting(self) -> None:
        if body := self._take(math.inf):
            self.send(body, repeated=False)

    async def _send(self, body: bytes, repeated: bool) -> None:
        backoff = Backoff(self._lease_seconds)
        try:
            results = await self._transport.request("POST", "ack/batch", body, backoff=backoff)
        except QueenError as error:
            count = len(json.loads(body)["acknowledgments"])
            log.warning("could not acknowledge %d jobs, which may run again: %s", count, error)
            return
        # The cell also refuses an acknowledgement that an earlier attempt has carried out.
        if not repeated and not backoff.in_doubt:
            log_refused(results)
