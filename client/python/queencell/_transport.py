"""HTTP requests and their retries. Runs on the I/O loop."""

import asyncio
import json
import logging
import math
import random
import re
import time
from collections.abc import Callable, Mapping
from typing import Any

from ._connections import Connections, Response
from ._errors import QueenError, RateLimited, error_of
from ._hedging import Hedging
from ._messages import Encoder, encode

log = logging.getLogger("queencell")

# A cell responds within 35 s, plus the time that a long poll asks for.
RESPONSE_SECONDS = 65
SLOW_UPLOAD_BYTES_PER_SECOND = 64_000
ATTEMPT_SECONDS_MIN = 2
# A busy cell may hold a response back for 28 s.
SILENCE_SECONDS_MAX = 30
STALE_SILENCE_SECONDS_MAX = 1
# Pushes, pops and `complete` slow down when less than this part of the plan's burst of requests is left.
RESERVE_OF_BURST = 0.4
RATE_LIMIT_WARNING = "the plan's rate limit is reached, so sends and jobs wait; batches and concurrency save requests"
# This refusal has the code of the rate limit, and names its own.
LONG_POLL_LIMIT = re.compile(rb'too many waiting pops[^"]*')
BACKOFF_FIRST_SECONDS = 0.1
BACKOFF_MAX_SECONDS = 5
WARNINGS_MAX = 100


class Backoff:
    """Exponential backoff with jitter for one call, until a deadline. No delay is shorter than `Retry-After`."""

    def __init__(self, seconds: float, *, is_strict: bool = False) -> None:
        """Unless the deadline `is_strict`, a last attempt starts at it."""
        self._is_strict = is_strict
        self._deadline = time.monotonic() + seconds
        self._has_retries = seconds > 0
        self._step = BACKOFF_FIRST_SECONDS
        self.in_doubt = False

    def attempt_seconds(self) -> float:
        """How long an attempt waits for its response."""
        left = self._deadline - time.monotonic() if self._has_retries else math.inf
        return min(max(left, ATTEMPT_SECONDS_MIN), RESPONSE_SECONDS)

    def silence_seconds(self, size_bytes: int, seconds_max: float = SILENCE_SECONDS_MAX) -> float:
        """How long an attempt may be silent before it is repeated, in case its connection is dead."""
        if not self._has_retries:
            return math.inf
        half = (self._deadline - time.monotonic()) / 2
        return min(max(half, ATTEMPT_SECONDS_MIN), seconds_max) + size_bytes / SLOW_UPLOAD_BYTES_PER_SECOND

    def stale_silence_seconds(self) -> float:
        """The same on a stale connection. If it is not positive, no repeat could make up for a dead connection."""
        return min((self._deadline - time.monotonic()) / 2, STALE_SILENCE_SECONDS_MAX)

    def allows_retry(self, error: QueenError) -> bool:
        return error.temporary and time.monotonic() + error.retry_after < self._deadline

    def delay(self, error: QueenError) -> float:
        delay = error.retry_after + random.uniform(self._step / 2, self._step)
        self._step = min(self._step * 2, error.retry_after or BACKOFF_MAX_SECONDS)
        log.log(logging.DEBUG if isinstance(error, RateLimited) else logging.WARNING, "request failed: %s", error)
        return delay

    async def wait_or_raise(self, error: QueenError) -> None:
        self.in_doubt = error.in_doubt = error.in_doubt or self.in_doubt
        if not self.allows_retry(error):
            raise error
        delay, left = self.delay(error), self._deadline - time.monotonic()
        if self._is_strict and delay >= left:
            raise error
        await asyncio.sleep(min(delay, left))


class Transport:
    def __init__(self, url: str, key: str, ca_file: str | None, retry_seconds: float, encoder: Encoder | None) -> None:
        self.shortfall_seconds = 0.0
        """How long the rate limit needs to refill its reserve of requests, as of the latest response."""
        self.spare_requests = math.inf
        """How many requests the rate limit allows beyond that reserve."""
        self.encoder = encoder
        self.retry_seconds = retry_seconds
        self._warned: set[str] = set()
        self._connections = Connections(url, key, ca_file)

    async def close(self) -> None:
        await self._connections.close()

    async def request(
        self,
        method: str,
        path: str,
        body: Any = None,
        *,
        idempotent: bool = True,
        backoff: Backoff | None = None,
        may_wait: bool = False,
    ) -> Any:
        """Retries temporary errors. A request that may have been carried out is retried only if it is idempotent.

        A request that `may_wait`, as a long poll does, gets the full time for each response, and is not hedged.
        """
        backoff = backoff or Backoff(self.retry_seconds)
        while True:
            try:
                if may_wait or not idempotent:
                    return await self.attempt(method, path, body)
                return await self._hedged(method, path, self._content(body) or b"", backoff)
            except QueenError as error:
                if error.in_doubt and not idempotent:
                    raise
                await backoff.wait_or_raise(error)

    async def request_within(self, seconds: float | None, method: str, path: str, body: Any) -> Any:
        """An idempotent `request` that ends within the caller's time limit, if there is one. 0 allows one attempt."""
        if seconds is None:
            return await self.request(method, path, body)
        seconds = float(seconds)
        try:
            async with asyncio.timeout(seconds if seconds > 0 else None):
                return await self.request(method, path, body, backoff=Backoff(seconds, is_strict=True))
        except TimeoutError:
            error = error_of(0, {"code": "timeout", "error": "the cell did not respond in time"})
            error.in_doubt = True
            raise error from None

    async def _hedged(self, method: str, path: str, body: bytes, backoff: Backoff) -> Any:
        async def attempt(is_repeat: bool) -> Any:
            backoff.in_doubt |= is_repeat
            return await self.attempt(method, path, body, backoff.attempt_seconds(), is_repeat=is_repeat)

        hedging = Hedging(lambda: attempt(True), lambda: backoff.silence_seconds(len(body)))
        return await hedging.first_outcome(attempt(False))

    async def attempt(
        self,
        method: str,
        path: str,
        body: Any = None,
        seconds: float = RESPONSE_SECONDS,
        on_headers: Callable[[], None] = lambda: None,
        decode: Callable[[bytes], Any] = json.loads,
        *,
        is_repeat: bool = False,
        on_stale: Callable[[], None] | None = None,
    ) -> Any:
        """Sends one request, and returns the JSON of the response, or None if the response has no body.

        A repeat gets a new connection. Only a request with `on_stale` may get a stale one, and is then told so.
        """
        if is_repeat:
            self._connections.distrust_idle()
        content = self._content(body)
        seconds += len(content or b"") / SLOW_UPLOAD_BYTES_PER_SECOND
        path = path if path.startswith("/") else f"/api/v1/{path}"
        response = await self._connections.request(method, path, content, seconds, on_headers, on_stale)
        self.spare_requests, self.shortfall_seconds = _headroom(response.headers)
        if response.status == 429 and (limit := LONG_POLL_LIMIT.search(response.body)):
            self.warn_once(limit[0].decode(errors="replace"))
        elif self.shortfall_seconds or (response.status == 429 and b"rate_limited" in response.body):
            self.warn_once(RATE_LIMIT_WARNING)
        result = _read(response, decode)
        if ignored := response.headers.get("x-queen-ignored"):
            self.warn_once(f"the cell ignores these fields: {ignored}")
        return result

    def _content(self, body: Any) -> bytes | None:
        return body if body is None or isinstance(body, bytes) else encode(body, self.encoder)

    def warn_once(self, text: str) -> None:
        if text not in self._warned and len(self._warned) < WARNINGS_MAX:
            self._warned.add(text)
            log.warning("%s", text)


def _headroom(headers: Mapping[str, str]) -> tuple[float, float]:
    """The spare requests, and the shortfall in seconds."""
    policy = re.search(r'"requests";q=([1-9]\d*);w=(\d+)', headers.get("ratelimit-policy", ""))
    state = re.search(r'"requests";r=(\d+);t=(\d+)', headers.get("ratelimit", ""))
    if not policy or not state or headers.get("ratelimit-enforced") == "false":
        return math.inf, 0
    burst, refill_seconds, left, debt_seconds = map(int, policy.groups() + state.groups())
    spare = left - int(RESERVE_OF_BURST * burst)
    return max(0, spare), max(0, -spare) * refill_seconds / burst + max(0, debt_seconds - 1)


def _read(response: Response, decode: Callable[[bytes], Any]) -> Any:
    status, headers, content = response
    if status == 200 and headers.get("content-type", "").startswith("text/plain"):
        return content.decode(errors="replace")
    try:
        body = decode(content) if content else None
        if 200 <= status < 300:
            return body
    except ValueError, RecursionError:
        body = None
    if not isinstance(body, dict):
        body = {"error": f"unexpected response: {content.decode(errors='replace')[:200]}"}
    error = error_of(status, body)
    retry_after = headers.get("retry-after", "")
    error.retry_after = int(retry_after) if retry_after.isdecimal() else 0
    error.in_doubt = status >= 500 and status != 507 and headers.get("x-queen-done") != "no"
    raise error
