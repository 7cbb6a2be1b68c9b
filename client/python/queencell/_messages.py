"""Outgoing messages and their JSON."""

import json
import math
from collections.abc import Callable, Mapping
from dataclasses import KW_ONLY, dataclass
from datetime import timedelta
from typing import Any, Literal, TypedDict

Encoder = Callable[[Any], Any]


class SendOptions(TypedDict, total=False):
    """The optional fields of a `Message`."""

    partition: str | None
    delay_seconds: float | timedelta
    headers: Mapping[str, str] | None
    transaction_id: str | None


@dataclass(frozen=True)
class Message:
    """A message to send. `data` is any value that `json` or the client's encoder can encode."""

    queue: str
    data: Any
    _: KW_ONLY
    partition: str | None = None
    delay_seconds: float | timedelta = 0
    headers: Mapping[str, str] | None = None
    transaction_id: str | None = None
    """Within the queue's deduplication window, a partition stores one message with this id."""


@dataclass(frozen=True)
class Receipt:
    """Confirms that a message is durable."""

    transaction_id: str
    status: Literal["queued", "duplicate", "buffered"]


def push_item(message: Message) -> dict[str, Any]:
    """The message as an item of a push. The delay is rounded up, so that a job is never early."""
    delay = message.delay_seconds
    optional = {
        "partition": message.partition,
        "delaySeconds": max(0, math.ceil(delay.total_seconds() if isinstance(delay, timedelta) else delay)) or None,
        "headers": dict(message.headers) if message.headers else None,
        "transactionId": message.transaction_id,
    }
    given = {name: value for name, value in optional.items() if value is not None}
    return {"queue": message.queue, "payload": message.data, **given}


def _json_encoder(encoder: Encoder | None) -> json.JSONEncoder:
    return json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=encoder)


_PLAIN = _json_encoder(None)


def encode(value: Any, encoder: Encoder | None = None) -> bytes:
    # backslashreplace writes a lone surrogate as its JSON escape.
    return (_json_encoder(encoder) if encoder else _PLAIN).encode(value).encode(errors="backslashreplace")
