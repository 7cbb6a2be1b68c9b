"""A worker's outgoing acknowledgements. Runs on the I/O loop."""

import asyncio
import math
import traceback
from collections.abc import Iterable, Mapping
from pathlib import PurePath
from typing import Any

from ._errors import PermanentFailure, Postpone, QueenError, RetryLater
from ._lease import Delivery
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
    status = "dlq" if isinstance(error, PermanentFailure) else "failed"
    ack = {**delivery.ids, "status": status, "error": describe(error), "retriesPerMessage": True}
    if isinstance(error, RetryLater):
        ack["retryDelay"] = math.ceil(retry_seconds(error) * 1000)
    return ack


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
    """Holds acknowledgements for the next pop, and sends them alone if no pop leaves soon."""

    def __init__(self, transport: Transport, group: str | None, lease_seconds: int) -> None:
        self._transport = transport
        self._group = group
        self._lease_seconds = lease_seconds
        self._waiting: list[Ack] = []
        self._linger: asyncio.TimerHandle | None = None
        self._requests: set[asyncio.Task[None]] = set()

    def add(self, acks: list[Ack], pause_seconds: float) -> None:
        """The acknowledgements of one call leave in one request. They outwait the pause between pops."""
        self._waiting += acks
        if acks and not self._linger:
            # The lease of a finished job is not renewed.
            seconds = LINGER_SECONDS + min(2 * pause_seconds, self._lease_seconds / 4)
            self._linger = asyncio.get_running_loop().call_later(seconds, self._send_waiting)

    def take_for_pop(self) -> dict[str, Any] | None:
        return self._take() if self._waiting and len(encode(self._waiting)) <= POP_BODY_BYTES_MAX else None

    def send(self, body: dict[str, Any], *, repeated: bool) -> None:
        request = asyncio.create_task(self._send(body, repeated))
        self._requests.add(request)
        request.add_done_callback(self._requests.discard)

    async def flush(self) -> None:
        """Returns when all acknowledgements are sent, or given up."""
        self._send_waiting()
        if self._requests:
            await asyncio.wait(self._requests)

    def abandon(self) -> None:
        self._take()
        for request in self._requests:
            request.cancel()

    def _take(self) -> dict[str, Any]:
        if self._linger:
            self._linger.cancel()
        acks, self._waiting, self._linger = self._waiting, [], None
        return {"consumerGroup": self._group, "acknowledgments": acks}

    def _send_waiting(self) -> None:
        if self._waiting:
            self.send(self._take(), repeated=False)

    async def _send(self, body: dict[str, Any], repeated: bool) -> None:
        backoff = Backoff(self._lease_seconds)
        try:
            results = await self._transport.request("POST", "ack/batch", body, backoff=backoff)
        except QueenError as error:
            log.warning("could not acknowledge %d jobs, which may run again: %s", len(body["acknowledgments"]), error)
            return
        # The cell also refuses an acknowledgement that an earlier attempt has carried out.
        if not repeated and not backoff.in_doubt:
            log_refused(results)
