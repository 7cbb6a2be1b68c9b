"""The keyword arguments of the client's calls."""

import asyncio
import re
import threading
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any, Literal, TypedDict, cast


class QueueOptions(TypedDict, total=False):
    """The queue options of the HTTP API in snake case. `None` resets an option to its default."""

    delivery: Literal["jobs", "span", "shared", "ordered"] | None
    retry_limit: int | None
    retry_limit_counts: Literal["failures", "deliveries"] | None
    retry_delay: int | None
    """Milliseconds."""
    retry_delay_max: int | None
    """Milliseconds. The retry delay doubles with each attempt, up to this."""
    dead_letter_queue: bool | None
    dlq_after_max_retries: bool | None
    lease_time: int | None
    """Seconds. A worker of this library uses its own `lease_seconds` instead."""
    lease_durability: Literal["strict", "relaxed"] | None
    partition_concurrency: int | None
    partition_rate: int | None
    partition_rate_seconds: int | None
    empty_partition_seconds: int | None
    dedup_window_seconds: int | None
    delayed_processing: int | None
    window_buffer: int | None
    min_pop_wait_time: int | None
    ttl: int | None
    retention_enabled: bool | None
    retention_seconds: int | None
    completed_retention_seconds: int | None
    max_wait_time_seconds: int | None
    max_size: int | None
    back_pressure: bool | None
    paused: dict[Literal["pops", "pushes"], bool] | None
    encryption_enabled: bool | None
    namespace: str | None
    task: str | None
    priority: int | None


class ScheduleOptions(TypedDict, total=False):
    time_zone: str
    """An IANA name; UTC by default."""
    missed: Literal["once", "skip"]
    overlap: Literal["allow", "skip"]
    jitter_seconds: int
    partition: str
    headers: dict[str, str]


class TargetOptions(TypedDict, total=False):
    """An omitted option keeps its value, and `None` resets one."""

    secrets: str | Sequence[str] | None
    """One or two, which sign each call; `QUEEN_TARGET_SECRET` by default, where a comma separates two."""
    headers: dict[str, str] | None
    """Up to 8, which are sent with each call."""
    timeout_seconds: int | None
    """A call that takes longer fails its job; 120 by default, and at most 900."""
    concurrency: int | None
    """How many calls run at once; 10 by default."""
    from_: Literal["all", "new"]
    """Where the target starts in a queue that only named groups have read."""
    resume: bool
    """Calls a failing target now, without waiting for its backoff."""


class TimerOptions(TypedDict, total=False):
    delay_seconds: float | timedelta | None
    """Up to 90 days."""
    at: datetime | None
    """In place of `delay_seconds`. It is measured on this machine's clock, and a past time means now."""
    partition: str | None
    headers: Mapping[str, str] | None
    transaction_id: str | None
    timeout_seconds: float | None
    """How long the call may take, retries included. It replaces the client's `retry_seconds`."""


class WorkOptions(TypedDict, total=False):
    concurrency: int
    """How many handlers run at once; 1 by default."""
    group: str
    """The consumer group. A new group starts at the oldest message."""
    lease_seconds: int
    """How soon the jobs of a dead worker are delivered again; 60 by default."""
    batch: int
    """Where jobs keep order, a pop takes this many jobs, 10 by default, or one for each idle handler.

    If it is set, fewer than this many are prefetched, so 1 turns prefetching off.
    """
    max_jobs: int
    """Return after so many calls of the handler."""
    until_empty: bool
    """Return when no job is running or due."""
    timeout_seconds: float | None
    """A job that runs longer fails: `job.lease_lost` is set, and an async handler is cancelled."""
    max_overdue: int
    """How many timed-out handlers may go on running without counting towards `concurrency`.

    The default is `concurrency`. With 0, such a handler also holds a partition that keeps order until it ends.
    """
    stop_timeout_seconds: float | None
    """So long after a stop, running handlers are signalled in the same way, and their jobs are given back."""
    stop: threading.Event | asyncio.Event
    """Stop when this event is set, and leave SIGTERM and SIGINT to the application."""


def check_names(options: Mapping[str, Any], kind: type) -> None:
    """Rejects a misspelt keyword argument, as a plain signature would."""
    if unknown := options.keys() - kind.__annotations__.keys():
        raise TypeError(f"unknown option {', '.join(sorted(unknown))}; accepted: {', '.join(kind.__annotations__)}")


def checked_work_options(options: WorkOptions) -> WorkOptions:
    """Numbers may be text, as they come from the environment."""
    check_names(options, WorkOptions)
    checked: dict[str, Any] = dict(options)
    for name, value in checked.items():
        if name in ("concurrency", "batch", "lease_seconds", "max_jobs", "max_overdue"):
            least = 0 if name == "max_overdue" else 1
            checked[name] = int(value) if isinstance(value, str) and value.strip().isdecimal() else value
            if not isinstance(checked[name], int) or checked[name] < least:
                raise ValueError(f"{name} must be an integer of at least {least}, got {value!r}")
        elif name in ("timeout_seconds", "stop_timeout_seconds") and value is not None:
            checked[name] = float(value)
            if not checked[name] > 0:
                raise ValueError(f"{name} must be above 0, got {value!r}")
    return cast(WorkOptions, checked)


def camel_case(options: Mapping[str, Any]) -> dict[str, Any]:
    return {re.sub("_(.)", lambda match: match[1].upper(), name): value for name, value in options.items()}
