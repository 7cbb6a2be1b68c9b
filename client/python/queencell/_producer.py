"""Pushes messages in batches that fit the plan. Runs on the I/O loop."""

import asyncio
import time
import uuid
from collections import deque
from collections.abc import Sequence
from dataclasses import dataclass, replace

from ._errors import PayloadTooLarge, QueenError, RateLimited, error_of
from ._messages import Message, Receipt, encode, push_item
from ._transport import Backoff, Transport

BATCH_MESSAGES_MAX = 1000
BATCH_BYTES_MAX = 4 << 20
# Further sends wait for their turn, so that they don't use up their retry time competing for the rate limit.
CONCURRENT_SENDS_MAX = 16


@dataclass
class _Entry:
    message: Message
    size_bytes: int
    receipt: Receipt | None = None


class Producer:
    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._permits = asyncio.Semaphore(CONCURRENT_SENDS_MAX)
        self._batch_max = BATCH_MESSAGES_MAX

    async def send(self, messages: Sequence[Message]) -> list[Receipt]:
        entries = [
            _Entry(replace(each, transaction_id=each.transaction_id or uuid7()), len(encode(push_item(each))))
            for each in messages
        ]
        try:
            async with self._permits:
                await self._push_all(deque(entries))
        except QueenError as error:
            error.unsent = [entry.message for entry in entries if not entry.receipt]
            raise
        return [entry.receipt for entry in entries if entry.receipt]

    async def _push_all(self, waiting: deque[_Entry]) -> None:
        """Sends one batch at a time, which keeps the order. The retry time starts again with any progress."""
        size = self._batch_max
        backoff = Backoff(self._transport.retry_seconds)
        while batch := _take(waiting, size):
            half = (len(batch) + 1) // 2
            try:
                await self._push(batch)
            except QueenError as error:
                if isinstance(error, PayloadTooLarge) and len(batch) > 1:
                    size = half
                    if error.reason == "too_many_messages":
                        self._batch_max = half
                else:
                    # While other clients draw on the same rate limit, a large batch may never find enough tokens.
                    if isinstance(error, RateLimited) and backoff.retries:
                        size = half
                    await backoff.wait_or_raise(error)
            else:
                size = min(self._batch_max, size + 1)
            waiting.extendleft(entry for entry in reversed(batch) if not entry.receipt)
            if any(entry.receipt for entry in batch):
                backoff = Backoff(self._transport.retry_seconds)

    async def _push(self, batch: list[_Entry]) -> None:
        """Gives each stored message its receipt, and raises if an item has failed."""
        results = await self._transport.attempt("POST", "push", {"items": [push_item(each.message) for each in batch]})
        errors: dict[tuple[str, str], QueenError] = {}
        for entry, result in zip(batch, results, strict=True):
            partition = (entry.message.queue, entry.message.partition or "Default")
            if result["status"] == "failed":
                errors.setdefault(partition, error_of(201, result))
                continue
            entry.receipt = Receipt(result["transaction_id"], result["status"])
            if partition in errors and result["status"] != "duplicate":
                errors[partition].temporary = False  # A retry would store the failed message out of order.
            if "warning" in result:
                self._transport.warn_once(result["warning"])
        if errors:
            raise min(errors.values(), key=lambda error: error.temporary)


def uuid7() -> str:
    """The cell rules out old duplicates by the time in a UUIDv7, where any other id may cost an index lookup."""
    return str(uuid.UUID(f"{time.time_ns() // 1_000_000:012x}7{uuid.uuid4().hex[13:]}"))


def _take(waiting: deque[_Entry], count: int) -> list[_Entry]:
    batch: list[_Entry] = []
    size_bytes = 0
    while waiting and len(batch) < count and size_bytes < BATCH_BYTES_MAX:
        batch.append(waiting.popleft())
        size_bytes += batch[-1].size_bytes
    return batch
