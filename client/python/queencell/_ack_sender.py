"""Sends a worker's acknowledgements."""

import asyncio
import json
import math
from collections import deque
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple, Protocol

from . import _io_loop
from ._acks import Ack
from ._errors import QueenError
from ._messages import encode
from ._rules import ACK_DELAY_MS, Pop, Rules
from ._transport import Backoff, Transport, log

POP_BODY_BYTES_MAX = 60_000


def log_refused(results: Iterable[Mapping[str, Any]]) -> None:
    for result in results:
        if not result.get("success"):
            log.warning("an acknowledgement was refused, so its job may run again: %s", result["error"])


class Run(Protocol):
    """A lane whose jobs keep order."""

    has_ended: bool


class Request(NamedTuple):
    body: bytes
    open_runs: set[Run]
    """Those of which further acknowledgements may follow."""


class AckSender:
    """Holds acknowledgements for the next pop, and sends them alone if no pop leaves soon.

    Those of a run never overtake each other, so a crash repeats no job without the jobs after it.

    Any thread may call `add` and `hurry`. The rest runs on the I/O loop.
    """

    def __init__(self, transport: Transport, group: str | None, lease_seconds: int, rules: Rules) -> None:
        self.is_poll_waiting = False
        self._transport = transport
        self._group = encode(group)
        self._lease_seconds = lease_seconds
        self._rules = rules
        self._loop = _io_loop.loop()
        self._waiting: deque[tuple[bytes, Run | None, bool]] = deque()
        self._unconfirmed: set[Run] = set()
        """The open runs of the requests in flight."""
        self._is_blocked = False
        """Acknowledgements are due, but wait for one of those requests."""
        self._is_lingering = False
        self._linger: asyncio.TimerHandle | None = None
        self._requests: set[asyncio.Task[None]] = set()

    def add(self, acks: list[Ack], run: Run | None, ends_lane: bool) -> None:
        """The acknowledgements of one call leave in one request."""
        if not acks:
            return
        self._waiting.append((encode(acks)[1:-1], run, ends_lane))
        if not (ms := self._rules.ack_delay_ms(run is not None, ends_lane, self.is_poll_waiting)):
            self.hurry()
        elif not self._is_lingering:
            self._is_lingering = True
            self._loop.call_soon_threadsafe(self._start_linger, ms)

    def hurry(self) -> None:
        """Sends them without waiting for a pop, unless the rate limit is near."""
        if not self._rules.pause_ms:
            self._loop.call_soon_threadsafe(self._send_waiting)

    def take_for_pop(self, pop: Pop) -> Request | None:
        """Pass the result to `confirmed`, or to `send` if the pop fails."""
        return self._take(POP_BODY_BYTES_MAX, pop)

    def confirmed(self, request: Request) -> None:
        self._unconfirmed -= request.open_runs
        if self._is_blocked:
            self._send_waiting()

    def send(self, request: Request, *, repeated: bool) -> None:
        task = asyncio.create_task(self._send(request, repeated))
        self._requests.add(task)
        task.add_done_callback(self._requests.discard)

    async def flush(self) -> None:
        """Returns when all acknowledgements are sent, or given up."""
        self._send_waiting()
        while self._requests:
            await asyncio.wait(self._requests)

    def abandon(self) -> None:
        self._waiting.clear()
        for request in self._requests:
            request.cancel()

    def _start_linger(self, ms: float) -> None:
        if not self._linger and self._is_lingering:
            self._linger = self._loop.call_later(ms / 1000, self._send_waiting)

    def _take(self, bytes_max: float, pop: Pop | None = None) -> Request | None:
        """What a pop leaves behind keeps its timer."""
        taken, left, open_runs, left_runs = [], [], set[Run](), set[Run]()
        takes_open_runs = not pop or pop.carries_open_runs
        self._is_blocked = False
        while self._waiting and (bytes_max := bytes_max - len(self._waiting[0][0]) - 1) >= 0:
            items, run, ends_lane = entry = self._waiting.popleft()
            if run is None:
                taken.append(items)
            elif run in self._unconfirmed or run in left_runs or not (takes_open_runs or run.has_ended):
                self._is_blocked |= run in self._unconfirmed
                left_runs.add(run)
                left.append(entry)
            else:
                taken.append(items)
                (open_runs.discard if ends_lane else open_runs.add)(run)
        self._waiting.extendleft(reversed(left))
        self._unconfirmed |= open_runs
        if bytes_max < 0 and pop and pop.idle:
            self.hurry()  # The idle handlers may be waiting for the partitions of these.
        elif bytes_max >= 0 and not (pop and left):
            self._end_linger()
        body = b'{"consumerGroup":%b,"acknowledgments":[%b]}' % (self._group, b",".join(taken))
        return Request(body, open_runs) if taken else None

    def _end_linger(self) -> None:
        if self._linger:
            self._linger.cancel()
        self._linger, self._is_lingering = None, False
        if self._waiting:  # Another thread may just have added them, and relied on that timer.
            self._is_lingering = True
            self._start_linger(ACK_DELAY_MS)

    def _send_waiting(self) -> None:
        if request := self._take(math.inf):
            self.send(request, repeated=False)

    async def _send(self, request: Request, repeated: bool) -> None:
        backoff = Backoff(self._lease_seconds)
        try:
            results = await self._transport.request("POST", "ack/batch", request.body, backoff=backoff)
        except QueenError as error:
            count = len(json.loads(request.body)["acknowledgments"])
            log.warning("could not acknowledge %d jobs, which may run again: %s", count, error)
            return
        finally:
            self.confirmed(request)
        # The cell also refuses an acknowledgement that an earlier attempt has carried out.
        if not repeated and not backoff.in_doubt:
            log_refused(results)
