"""The endpoint of a target: verifies the cell's calls, and turns a handler's outcome into the response."""

import asyncio
import hmac
import inspect
import math
import re
import time
from base64 import b64decode, b64encode
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any, NamedTuple
from urllib.parse import unquote

from ._acks import describe, log_failure, retry_seconds
from ._errors import PermanentFailure, RetryLater, postponement_in
from ._handler_calls import Handler, checked_handler, checked_result
from ._lease import Job
from ._payloads import UndecodablePayload, decode_payload
from ._responses import error_in
from ._targets import SECRET_VARIABLE, secrets_of

CLOCK_TOLERANCE_SECONDS = 300
HEADER_PREFIX = "queen-header-"
TEXT = {"content-type": "text/plain; charset=utf-8"}


class Reply(NamedTuple):
    """The response to a call, in the order in which a Flask view returns it."""

    body: str
    status: int
    headers: dict[str, str]


class Receiver:
    """Runs a plain or async handler for each call of a queue's target. Threads may share it.

    A handler that returns completes its job, and one that raises fails it, as in `Queen.work`. The job has no lease:
    `lease_lost` and `stopping` are never set, and `Queen.complete` refuses it.

    A handler also fails its job by returning a status of 400 or more: in a response of Starlette, FastAPI, Django,
    Flask, Quart, aiohttp, Sanic or Litestar, in Flask's `HTTPException`, or, inside a request of Flask or Quart, as
    `(body, status)`. Any other result completes the job, and that includes the response to a call that the handler
    has made.

    A call gets 401 unless it is signed with one of the secrets, at most five minutes from this machine's time.
    """

    def __init__(self, handler: Handler, *, secrets: str | Sequence[str] | None = None) -> None:
        """`secrets` are those of the target; `QUEEN_TARGET_SECRET` by default, where a comma separates two."""
        self._handler = checked_handler(handler)
        self._keys = [b64decode(each.removeprefix("whsec_") + "==") for each in secrets_of(secrets)]
        if not self._keys:
            raise ValueError(f"pass secrets or set {SECRET_VARIABLE} to the target's secret")

    async def fastapi(self, request: Any) -> Any:
        """For `app.add_route(path, receiver.fastapi, methods=["POST"])`, also in Starlette."""
        from starlette.concurrency import run_in_threadpool
        from starlette.responses import Response

        job = self._open(request.headers, await request.body())
        if isinstance(job, Reply):
            return Response(*job)
        is_async = inspect.iscoroutinefunction(self._handler)
        outcome = self._call(job) if is_async else await run_in_threadpool(self._call, job)
        return Response(*_reply(job, await _finish(outcome) if isinstance(outcome, Awaitable) else outcome))

    def django(self, request: Any) -> Any:
        """For `path(route, receiver.django)`. With `ATOMIC_REQUESTS`, a failed job is rolled back."""
        from asgiref.sync import async_to_sync
        from django.db import connections
        from django.http import HttpResponse

        reply = self._receive(request.headers, request.body, async_to_sync(_finish))
        for database in connections.all(initialized_only=True):
            if reply.status >= 400 and database.settings_dict["ATOMIC_REQUESTS"] and database.in_atomic_block:
                database.set_rollback(True)
        return HttpResponse(reply.body, status=reply.status, headers=reply.headers)

    # The signature takes the place of a CSRF token and a login. Django's decorators set the same attributes.
    vars(django).update(csrf_exempt=True, login_required=False)

    def receive(self, headers: Mapping[str, str], body: bytes) -> Reply:
        """For any other framework, outside an event loop. `body` is the request's bytes, unparsed."""
        return self._receive(headers, body, lambda outcome: asyncio.run(_finish(outcome)))

    def _receive(
        self, headers: Mapping[str, str], body: bytes, finish: Callable[[Awaitable[object]], Exception | None]
    ) -> Reply:
        job = self._open(headers, body)
        if isinstance(job, Reply):
            return job
        outcome = self._call(job)
        return _reply(job, finish(outcome) if isinstance(outcome, Awaitable) else outcome)

    def _open(self, headers: Mapping[str, str], body: bytes) -> Job[Any] | Reply:
        """The job of a call, or the reply to a call that is not for the handler."""
        headers = {name.lower(): value for name, value in headers.items()}
        if refusal := self._refusal(headers, body):
            return Reply(refusal, 401, {**TEXT})
        if challenge := headers.get("queen-challenge"):
            return Reply("", 204, {"queen-challenge": challenge})
        job = _job(headers, body)
        return _reply(job, job.data) if isinstance(job.data, UndecodablePayload) else job

    def _refusal(self, headers: Mapping[str, str], body: bytes) -> str | None:
        """Verifies a call as https://www.standardwebhooks.com specifies."""
        timestamp = headers.get("webhook-timestamp", "")
        if not re.fullmatch("[0-9]{1,15}", timestamp):
            return "the request is not signed"
        signed = f"{headers.get('webhook-id', '')}.{timestamp}.".encode(errors="replace") + body
        expected = [b"v1," + b64encode(hmac.digest(key, signed, "sha256")) for key in self._keys]
        given = headers.get("webhook-signature", "").encode(errors="replace").split()
        if not any(hmac.compare_digest(one, other) for one in expected for other in given):
            return "the signature does not match: the receiver has another secret, or the body was changed"
        if abs(time.time() - int(timestamp)) > CLOCK_TOLERANCE_SECONDS:
            return f"the timestamp is more than {CLOCK_TOLERANCE_SECONDS} s from the receiver's clock"
        return None

    def _call(self, job: Job[Any]) -> Awaitable[object] | Exception | None:
        try:
            result = checked_result(self._handler(job))
        except Exception as error:
            return error
        return result if isinstance(result, Awaitable) else error_in(result)


async def _finish(outcome: Awaitable[object]) -> Exception | None:
    try:
        return error_in(checked_result(await outcome))
    except Exception as error:
        return error


def _job(headers: Mapping[str, str], body: bytes) -> Job[Any]:
    """The cell percent-encodes values, and writes `--` for `%` in the names of a message's own headers."""
    own = {name.removeprefix(HEADER_PREFIX): text for name, text in headers.items() if name.startswith(HEADER_PREFIX)}
    return Job(
        decode_payload(body),
        unquote(headers.get("queen-queue", "")),
        unquote(headers.get("queen-partition", "Default")),
        {unquote(name.replace("--", "%")): unquote(text) for name, text in own.items()},
        unquote(headers.get("queen-transaction-id", "")),
        int(headers.get("queen-attempt", 1)),
        last_attempt=headers.get("queen-last-attempt") == "true",
    )


def _reply(job: Job[Any], error: Exception | None) -> Reply:
    """429 and 503 would slow the whole target, so a job that asks for a later retry gets 500."""
    if error is None:
        return Reply("", 204, {})
    if (postponement := postponement_in(error)) is not None:
        return Reply("", 500, {"queen-postpone": str(math.ceil(retry_seconds(postponement)))})
    log_failure(job, error, isinstance(error, PermanentFailure) or job.last_attempt)
    if isinstance(error, PermanentFailure):
        return Reply(describe(error), 422, {**TEXT, "webhook-delivery": "abort-message"})
    delay = {"queen-retry-after": str(math.ceil(retry_seconds(error)))} if isinstance(error, RetryLater) else {}
    return Reply(describe(error), 500, {**TEXT, **delay})
