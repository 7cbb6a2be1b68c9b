"""Prepares a call's messages, and chooses their push queue."""

import sys
import uuid
from collections.abc import Iterable
from dataclasses import replace

from ._messages import Encoder, Message, Receipt, encode, push_item
from ._push_queue import Entry, PushQueue
from ._transport import SILENCE_SECONDS_MAX, Transport

SMALL_SEND_MESSAGES_MAX = 50
SMALL_SEND_BYTES_MAX = 1 << 20
# All small sends wait behind a push on a dead connection, so it is repeated early.
SMALL_SILENCE_SECONDS_MAX = 10


def prepare(messages: Iterable[Message], encoder: Encoder | None) -> list[Entry]:
    """Runs on the caller's thread, so that the data is sent as it was at the call."""
    with_ids = (replace(each, transaction_id=each.transaction_id or uuid7()) for each in messages)
    trace = trace_context()
    return [Entry(each, encode(push_item(each) | trace, encoder)) for each in with_ids]


def trace_context() -> dict[str, str]:
    """The caller's OpenTelemetry context. Without it, a message inherits that of a request that other sends share."""
    fields: dict[str, str] = {}
    if inject := getattr(sys.modules.get("opentelemetry.propagate"), "inject", None):
        inject(fields)
    return {name: fields[name] for name in ("traceparent", "tracestate") if name in fields}


class Producer:
    """Large sends have a queue of their own, so that an import delays no web request. Runs on the I/O loop."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._small = PushQueue(transport, silence_seconds_max=SMALL_SILENCE_SECONDS_MAX, takes_turns=False)
        self._large = PushQueue(transport, silence_seconds_max=SILENCE_SECONDS_MAX, takes_turns=True)

    async def send(self, entries: list[Entry], timeout_seconds: float | None) -> list[Receipt]:
        if not entries:
            return []
        seconds = self._transport.retry_seconds if timeout_seconds is None else float(timeout_seconds)
        size_bytes = sum(len(entry.json) for entry in entries)
        is_small = len(entries) <= SMALL_SEND_MESSAGES_MAX and size_bytes <= SMALL_SEND_BYTES_MAX
        await (self._small if is_small else self._large).send(entries, seconds, is_strict=timeout_seconds is not None)
        return [entry.receipt for entry in entries if entry.receipt]


def uuid7() -> str:
    """The cell rules out old duplicates by the time in a UUIDv7, where any other id may cost an index lookup."""
    return str(uuid.uuid7())
