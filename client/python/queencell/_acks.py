"""A worker's outgoing acknowledgements. Runs on the I/O loop."""

import asyncio
from collections.abc import Iterable, Mapping
from typing import Any

from ._errors import PermanentFailure, QueenError
from ._lease import Delivery
from ._messages import encode
from ._transport import Backoff, Transport, log

# How long an acknowledgement waits for a pop to carry it, and for others to share its request.
LINGER_SECONDS = 0.05
POP_BODY_BYTES_MAX = 60_000
ERROR_CHARS_MAX = 1000

Ack = dict[str, Any]


def completed(delivery: Delivery) -> Ack:
    return {**delivery.ids, "status": "completed"}


def given_back(delivery: Delivery) -> Ack:
    return {**delivery.ids, "status": "retry", "giveBack": True}


def failed(delivery: Delivery, error: BaseException) -> Ack:
    status = "dlq" if isinstance(error, PermanentFailure) else "failed"
    text = f"{type(error).__name__}: {error}"[:ERROR_CHARS_MAX].replace("\0", "").encode(errors="replace").decode()
    return {**delivery.ids, "status": status, "error": text, "retriesPerMessage": True}


def log_refused(results: Iterable[Mapping[str, Any]]) -> None:
    for result in results:
        if not result.get("success"):
            log.warning("an acknowledgement was refused, so its job may run again: %s", result["error"])


class Acks:
    """Holds acknowledgements for the next pop, and sends them alone if no pop leaves soon."""

    def __init__(self, transport: Transport, tasks: asyncio.TaskGroup, group: str | None, lease_seconds: int) -> None:
        self._transport = transport
        self._tasks = tasks
        self._group = group
        self._retry_seconds = lease_seconds
        self._waiting: list[Ack] = []
        self._linger: asyncio.Task[None] | None = None

    def add(self, acks: list[Ack]) -> None:
        """The acknowledgements of one call leave in one request."""
        self._waiting += acks
        if acks and not self._linger:
            self._linger = self._tasks.create_task(self._send_soon())

    def take_for_pop(self) -> dict[str, Any] | None:
        if not self._linger or len(encode(self._waiting)) > POP_BODY_BYTES_MAX:
            return None
        self._linger.cancel()
        return self._take()

    def send_again(self, body: dict[str, Any]) -> None:
        """For the body of a pop that did not confirm its acknowledgements."""
        self._tasks.create_task(self._send(body, repeated=True))

    def _take(self) -> dict[str, Any]:
        acks, self._waiting, self._linger = self._waiting, [], None
        return {"consumerGroup": self._group, "acknowledgments": acks}

    async def _send_soon(self) -> None:
        await asyncio.sleep(LINGER_SECONDS)
        await self._send(self._take(), repeated=False)

    async def _send(self, body: dict[str, Any], repeated: bool) -> None:
        backoff = Backoff(self._retry_seconds)
        try:
            results = await self._transport.request("POST", "ack/batch", body, backoff=backoff)
        except QueenError as error:
            log.warning("could not acknowledge %d jobs, which may run again: %s", len(body["acknowledgments"]), error)
            return
        # The cell also refuses an acknowledgement that an earlier attempt has carried out.
        if not repeated and not backoff.in_doubt:
            log_refused(results)
