"""The worker's loop. Runs on the I/O loop.

One pop at a time fetches work for all idle handlers. Its messages are split into lanes that run concurrently: a lane is
one job of a `shared` queue, or the jobs of one partition of any other queue. A pop asks for no more lanes than can
start at once, so no job waits here while another worker could run it.
"""

import asyncio
import math
import sys
import time
from collections.abc import Awaitable, Callable
from typing import Any
from urllib.parse import quote, urlencode

from ._acks import Ack, Acks, completed, failed, given_back, log_refused
from ._errors import QueenError, Unauthorized
from ._lease import Delivery, Job, Lease
from ._messages import encode
from ._options import WorkOptions
from ._transport import Backoff, Transport, log

LONG_POLL_MS = 20_000
# The cell holds a request's body for as long as the request waits, so a larger body goes with a pop that does not wait.
LONG_POLL_BODY_BYTES_MAX = 2048
EMPTY_POLL_INTERVAL_SECONDS = 0.5
# At a stop, a pop gets this long to respond, so that jobs that are on their way can be given back.
STOP_GRACE_SECONDS = 1

Invoke = Callable[[Job[Any]], Awaitable[BaseException | None]]


class Worker:
    def __init__(self, transport: Transport, queue: str, invoke: Invoke, options: WorkOptions) -> None:
        self._transport = transport
        self._queue = queue
        self._invoke = invoke
        self._group = options.get("group") or None
        self._batch = options.get("batch", 10)
        self._lease_seconds = options.get("lease_seconds", 60)
        self._idle = options.get("concurrency", 1)
        self._jobs_left = options.get("max_jobs", sys.maxsize)
        numbers = (self._idle, self._batch, self._lease_seconds, self._jobs_left)
        if not all(isinstance(number, int) and number >= 1 for number in numbers):
            raise ValueError("concurrency, batch, lease_seconds and max_jobs must be integers of at least 1")
        self._stop_requested = options["stop"]
        self._keeps_order = False
        self._fatal: Exception | None = None
        self._lane_ended = asyncio.Event()
        self._stopped = asyncio.Event()
        self._between_responses = asyncio.Event()
        self._between_responses.set()
        self._tasks = asyncio.TaskGroup()
        self._acks = Acks(transport, self._tasks, self._group, self._lease_seconds)

    async def stop(self) -> None:
        self._stopped.set()

    async def run(self) -> None:
        """Returns after a stop, once all handlers have ended and their acknowledgements are sent."""
        async with self._tasks:
            polling = self._tasks.create_task(self._poll())
            await self._stopped.wait()
            self._lane_ended.set()
            await asyncio.wait([polling], timeout=STOP_GRACE_SECONDS)
            await self._between_responses.wait()  # A response that has begun may hold leased jobs.
            polling.cancel()
        if self._fatal:
            raise self._fatal

    def _is_stopping(self) -> bool:
        return self._stopped.is_set() or self._stop_requested.is_set()

    async def _poll(self) -> None:
        backoff = Backoff(math.inf)
        has_popped = False
        while not self._is_stopping():
            if self._idle == 0:
                self._lane_ended.clear()
                await self._lane_ended.wait()
                continue
            try:
                await self._pop()
                backoff, has_popped = Backoff(math.inf), True
            except QueenError as error:
                # A worker that has run outlasts a suspension, or a gateway's 404 during a restart.
                if isinstance(error, Unauthorized) or not (error.temporary or has_popped):
                    self._fatal = error
                    break
                await asyncio.sleep(backoff.delay(error))
        self._stopped.set()

    def _pop_path(self, wait: bool) -> str:
        batch = max(self._idle, self._batch) if self._keeps_order else self._idle
        query = {
            "batch": min(batch, self._jobs_left),
            "partitions": self._idle,
            "leaseSeconds": self._lease_seconds,
            **({"wait": "true", "timeout": LONG_POLL_MS} if wait else {"wait": "false"}),
            **({"consumerGroup": self._group, "subscriptionMode": "all"} if self._group else {}),
        }
        return f"pop/queue/{quote(self._queue, safe='')}?{urlencode(query, quote_via=quote)}"

    async def _pop(self) -> None:
        acks = self._acks.take_for_pop()
        path = self._pop_path(wait=len(encode(acks)) <= LONG_POLL_BODY_BYTES_MAX)
        sent_at = time.monotonic()
        try:
            method = "POST" if acks else "GET"
            result = await self._transport.attempt(method, path, acks, on_headers=self._between_responses.clear)
        except (QueenError, asyncio.CancelledError):
            if acks:
                self._acks.send_again(acks)
            raise
        finally:
            self._between_responses.set()
        if acks and not result["acknowledged"].get("repeated"):
            log_refused(result["acknowledged"]["refused"])
        if result and result["messages"]:
            self._start([Delivery(self._queue, message) for message in result["messages"]], sent_at)
            await asyncio.sleep(0)  # The lanes count their first jobs towards max_jobs before the next pop.
        elif not acks:
            await asyncio.sleep(sent_at + EMPTY_POLL_INTERVAL_SECONDS - time.monotonic())

    def _start(self, deliveries: list[Delivery], popped_at: float) -> None:
        self._keeps_order = deliveries[0].mode != "shared"
        lanes: dict[object, list[Delivery]] = {}
        for each in deliveries:
            lanes.setdefault(each.ids["partitionId"] if self._keeps_order else each, []).append(each)
        lease = Lease(self._transport, deliveries, self._lease_seconds, popped_at)
        running = []
        for lane in lanes.values():
            if self._idle > 0:
                self._idle -= 1
                running.append(self._tasks.create_task(self._run_lane(lane, lease)))
            else:  # The queue was recreated as `shared` since the last pop.
                self._settle(lane, [given_back(each) for each in lane])
        asyncio.gather(*running, return_exceptions=True).add_done_callback(lambda _: lease.close())

    async def _run_lane(self, lane: list[Delivery], lease: Lease) -> None:
        """Runs jobs in order until one is not completed, and gives back the rest.

        A `span` queue gets a lane's acknowledgements in one request, because only then does the cell count each job's
        retries separately. In such a queue an acknowledgement covers the earlier jobs, and a failure the later ones.
        """
        is_span = lane[0].mode == "span"
        acks: list[Ack] = []
        for index, delivery in enumerate(lane):
            ack = await self._run_job(delivery, lease)
            acks = [] if delivery.committed else [*acks, ack]
            if not delivery.committed and ack["status"] != "completed":
                acks += [] if is_span else [given_back(each) for each in lane[index + 1 :]]
                break
            if not is_span:
                self._settle([delivery], acks)
                acks = []
        self._settle(lane, acks)
        self._idle += 1
        self._lane_ended.set()

    async def _run_job(self, delivery: Delivery, lease: Lease) -> Ack:
        job = delivery.job
        if self._is_stopping() or job.lease_lost.is_set() or not lease.is_valid():
            return given_back(delivery)
        self._jobs_left -= 1
        if self._jobs_left == 0:
            self._stopped.set()
        try:
            error = await self._invoke(job)
        except RuntimeError as cause:  # No handler can start, as after the end of the main thread.
            self._fatal = cause
            self._stopped.set()
            return given_back(delivery)
        if error is None:
            return completed(delivery)
        log.warning("job %s of queue %s failed", job.transaction_id, job.queue, exc_info=error)
        return given_back(delivery) if job.lease_lost.is_set() else failed(delivery, error)

    def _settle(self, deliveries: list[Delivery], acks: list[Ack]) -> None:
        for each in deliveries:
            each.settling = True
        self._acks.add(acks)
