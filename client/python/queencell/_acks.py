"""The acknowledgement for each outcome of a job."""

import math
import traceback
from pathlib import PurePath
from typing import Any

from ._errors import PermanentFailure, Postpone, RetryLater, postponement_in
from ._lease import Delivery, Job
from ._transport import log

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
    ms = math.ceil(retry_seconds(request) * 1000)
    return {**delivery.ids, "status": "retry", "postponeMs": ms, "retriesPerMessage": True}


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
