"""Timers, which include schedules, and their JSON."""

import math
import time
from base64 import b64decode, b64encode
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any
from urllib.parse import quote
from uuid import uuid4

from ._messages import Encoder, encode
from ._options import TimerOptions, check_names
from ._payloads import UndecodablePayload, decode_payload


@dataclass(frozen=True)
class Timer:
    """A pending timer, or a schedule."""

    at: datetime
    """When it fires next."""
    data: Any
    """None if the payload is encrypted, or is not JSON."""
    partition: str = "Default"
    headers: Mapping[str, str] = field(default_factory=dict)
    """Empty if the payload is encrypted."""
    cron: str | None = None
    """None for a timer that fires once."""
    last_error: str | None = None
    """Why the timer failed to fire, or why a schedule skipped its latest run."""


def timer_path(queue: str, key: str) -> str:
    return f"timers/{quote(queue, safe='')}/{quote(key, safe='')}"


def timer_operation(queue: str, key: str, data: Any, encoder: Encoder | None) -> dict[str, Any]:
    return {"op": "schedule", "queue": queue, "timerKey": key, "payload": b64encode(encode(data, encoder)).decode()}


def one_off_fields(options: TimerOptions) -> dict[str, Any]:
    """The delay is rounded up, so that a job is never early."""
    check_names(options, TimerOptions)
    at, delay = options.get("at"), options.get("delay_seconds")
    if at is not None and delay is None:
        seconds = at.timestamp() - time.time()
    elif delay is not None and at is None:
        seconds = delay.total_seconds() if isinstance(delay, timedelta) else delay
    else:
        raise TypeError("pass either delay_seconds or at")
    fields = {
        "delayMs": max(0, math.ceil(seconds * 1000)),
        # If the timer fires between two attempts to set it, the queue drops the second message by this id.
        "txn": options.get("transaction_id") or str(uuid4()),
        "partition": options.get("partition"),
        "headers": dict(options.get("headers") or {}) or None,
    }
    return {name: value for name, value in fields.items() if value is not None}


def timer_of(found: Mapping[str, Any]) -> Timer:
    data = None if found["encrypted"] else decode_payload(b64decode(found["payload"]))
    return Timer(
        datetime.fromisoformat(found["deliverAt"]),
        None if isinstance(data, UndecodablePayload) else data,
        found["partition"],
        {} if found["encrypted"] else found.get("headers", {}),
        found.get("cron"),
        found.get("lastError"),
    )
