"""The exceptions, and which error code raises which."""

import math
from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Any

from ._messages import Message


class PermanentFailure(Exception):
    """Raise this in a handler to make the job a dead letter without further retries."""


class RetryLater(Exception):
    """Raise this in a handler to fail the job, and have it retried after `seconds` instead of the queue's backoff."""

    def __init__(self, seconds: float | timedelta, reason: str = "") -> None:
        super().__init__(seconds, reason)
        self.seconds = _finite_seconds(seconds)

    def __str__(self) -> str:
        return str(self.args[1] or f"retry in {self.seconds:g} s")


class Postpone(Exception):
    """Raise this in a handler to get the job again after `seconds`, at least 1, without using up a retry.

    The job returns with the same `attempt`. If its partition keeps order, that waits too.
    An exception group of nothing but postponements, as from `asyncio.TaskGroup`, postpones by the longest of them.
    """

    def __init__(self, seconds: float | timedelta = 1, reason: str = "") -> None:
        super().__init__(seconds, reason)
        self.seconds = max(1.0, _finite_seconds(seconds))

    def __str__(self) -> str:
        return str(self.args[1] or f"postponed for {self.seconds:g} s")


def postponement_in(error: BaseException) -> Postpone | None:
    """The postponement that a handler's exception asks for, if any. A group with any other leaf is a failure."""
    if isinstance(error, Postpone):
        return error
    if not isinstance(error, BaseExceptionGroup):
        return None
    found = [postponement for each in error.exceptions if (postponement := postponement_in(each)) is not None]
    return max(found, key=lambda each: each.seconds) if len(found) == len(error.exceptions) else None


def _finite_seconds(time: float | timedelta) -> float:
    seconds = time.total_seconds() if isinstance(time, timedelta) else float(time)
    if not math.isfinite(seconds):
        raise ValueError(f"seconds must be a finite number, got {time}")
    return seconds


class QueenError(Exception):
    """A call failed. Decide by the subclass or by `code`; the text is for people."""

    code: str = ""
    """The cell's error code; `connection_failed` or `timeout` if no response came."""
    status: int = 0
    """The HTTP status; 0 if no response came."""
    reason: str = ""
    retry_after: float = 0
    """The seconds of the `Retry-After` header."""
    in_doubt: bool = False
    """Whether the cell may have carried out the request."""
    temporary: bool = False
    differing_options: Sequence[str] = ()
    """After a refused `declare`: the options, by their names in the HTTP API, that the queue has otherwise."""
    unsent: Sequence[Message] = ()
    """After a send: the unconfirmed messages, with the transaction ids that make it safe to send them again."""


class InvalidRequest(QueenError):
    """The request is malformed; the text names the field."""


class Unauthorized(QueenError):
    """The API key is missing, unknown or revoked."""


class Forbidden(QueenError):
    """The key's scopes, the plan or the operator do not allow the call."""


class QuotaExceeded(Forbidden):
    """A quota of the plan is used up."""


class NotFound(QueenError):
    """The route or the resource does not exist."""


class PayloadTooLarge(QueenError):
    """A message or a request is larger than the plan allows."""


class RateLimited(QueenError):
    """The plan's rate limit is exceeded."""

    temporary = True


class QueueFull(QueenError):
    """A queue with back pressure has reached its `max_size`."""

    temporary = True


class Unavailable(QueenError):
    """The cell can't be reached, or can't serve the request now."""

    temporary = True


class LeaseLost(QueenError):
    """The job's lease has ended, so this worker can no longer complete the job."""


_BY_CODE: Mapping[str, type[QueenError]] = {
    **dict.fromkeys(("quota_exceeded", "storage_quota_exceeded", "ephemeral_quota_exceeded"), QuotaExceeded),
    **dict.fromkeys(("connection_failed", "in_doubt", "not_committed", "spool_full", "memory_full"), Unavailable),
    **dict.fromkeys(("lease_expired", "lease_invalid", "maybe_committed"), LeaseLost),
    "bad_request": InvalidRequest,
    "cluster_unknown": Unauthorized,
    "timeout": Unavailable,
    "queue_full": QueueFull,
}
_BY_STATUS: Mapping[int, type[QueenError]] = {
    400: InvalidRequest,
    401: Unauthorized,
    403: Forbidden,
    404: NotFound,
    408: Unavailable,
    413: PayloadTooLarge,
    429: RateLimited,
}


def error_of(status: int, body: Mapping[str, Any]) -> QueenError:
    """The exception for an error response, a failed item of a push, or a transaction that was rolled back."""
    code = str(body.get("code") or body.get("reason") or "")
    kind = _BY_CODE.get(code) or _BY_STATUS.get(status) or (Unavailable if status >= 500 else QueenError)
    error = kind(f"{body.get('detail') or body.get('error')} ({code or status})")
    error.code, error.status, error.reason = code, status, body.get("reason") or ""
    error.differing_options = body.get("differingOptions") or ()
    error.in_doubt = code == "in_doubt"
    return error
