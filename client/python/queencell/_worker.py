"""The worker's loop. Runs on the I/O loop.

One pop at a time fetches work for the idle handlers, and as much more as `Rules` allows. Its messages are split into
lanes that run concurrently. A lane that can't start soon is given back, so no job waits here while another worker could
run it. The exception is a lane whose partition still has a handler running here: it is parked for a few seconds, and
then given back.
"""

import asyncio
import math
import threading
import time
from typing import Any
from urllib.parse import quote, urlencode

from . import _time_limits
from ._ack_sender import AckSender, Request, log_refused
from ._errors import QueenError, Unauthorized
from ._handler_calls import Handler
from ._handlers import Handlers
from ._lane import Lane, split
from ._lease import Delivery, Lease
from ._options import WorkOptions
from ._payloads import decode_pop
from ._rules import Pop, Popped, Rules
from ._suspect_slot import suspect_slot
from ._transport import Backoff, Transport, log

LONG_POLL_MS = 20_000
EMPTY_POLL_INTERVAL_SECONDS = 0.5
# At a stop, a pop gets this long to respond, so that jobs that are on their way can be given back.
STOP_GRACE_SECONDS = 1
# After the time limit of a stop, the last acknowledgements get this long.
LAST_ACKS_SECONDS = 3
LONG_JOB_LEASES = 5
# A lane that was given back at once would return with the next pop.
PARK_SECONDS = 5
SPAN_WARNING = (
    "an earlier pop has given this worker's group of queue {} the delivery mode span, so one job can hold up all"
    ' others; to change that, declare the queue with delivery "jobs", using an admin key'
)


class Worker:
    def __init__(self, transport: Transport, queue: str, handler: Handler, options: WorkOptions) -> None:
        """Runs on the event loop of the application."""
        self._transport = transport
        self._queue = queue
        self._group = options.get("group") or None
        self._lease_seconds = options.get("lease_seconds", 60)
        self._until_empty = options.get("until_empty", False)
        self._timeout_seconds = options.get("timeout_seconds")
        self._stop_timeout_seconds = options.get("stop_timeout_seconds")
        self._stop_limit: asyncio.Timeout | None = None
        self._parked: set[Lane] = set()
        self._jobs_should_end = threading.Event()
        self._waits_should_end = asyncio.Event()
        self._between_responses = asyncio.Event()
        self._between_responses.set()
        self._tasks = asyncio.TaskGroup()
        self._rules = Rules(options.get("concurrency", 1), options.get("batch"), self._lease_seconds * 1000)
        self._acks = AckSender(transport, self._group, self._lease_seconds, self._rules)
        self.handlers = Handlers(queue, handler, options, self._acks, self._rules)

    async def stop(self) -> None:
        self._announce_stop()
        if self._stop_timeout_seconds and self._stop_limit:
            loop = asyncio.get_running_loop()
            timer = loop.call_later(self._stop_timeout_seconds, _time_limits.abandon, self.handlers)
            self._stop_limit.reschedule(timer.when() + LAST_ACKS_SECONDS)

    def _announce_stop(self, fatal: QueenError | None = None) -> None:
        self.handlers.stop(fatal)
        self._jobs_should_end.set()
        self._waits_should_end.set()

    async def run(self) -> None:
        """Returns after a stop, once all jobs have ended and their acknowledgements are sent."""
        try:
            async with asyncio.timeout(None) as self._stop_limit:
                await self._work()
                await self._acks.flush()
        except TimeoutError:
            self._acks.abandon()
            log.warning("stopped without a response from the cell, so jobs of queue %s may run again", self._queue)
        finally:
            self._stop_limit = None
            self.handlers.close()
        if self.handlers.fatal:
            raise self.handlers.fatal

    async def _work(self) -> None:
        long_job_seconds = LONG_JOB_LEASES * self._lease_seconds
        async with self._tasks:
            watching = self._tasks.create_task(
                _time_limits.watch(self.handlers, self._timeout_seconds, long_job_seconds)
            )
            polling = self._tasks.create_task(self._poll())
            await self.handlers.until(self.handlers.is_stopping)
            self.handlers.stop()
            await asyncio.wait([polling], timeout=STOP_GRACE_SECONDS)
            await self._between_responses.wait()  # A response that has begun may hold leased jobs.
            polling.cancel()
            await self.handlers.until(self.handlers.is_empty)
            watching.cancel()

    async def _poll(self) -> None:
        backoff = Backoff(math.inf)
        while not self.handlers.is_stopping():
            if (pop := self.handlers.next_pop()) is None:
                await self.handlers.until(lambda: self.handlers.is_stopping() or self.handlers.next_pop())
                continue
            try:
                await self._pop(pop)
                backoff = Backoff(math.inf)
            except QueenError as error:
                if self._rules.is_fatal(isinstance(error, Unauthorized), error.temporary):
                    self._announce_stop(error)
                else:
                    await asyncio.sleep(backoff.delay(error))

    def _pop_path(self, pop: Pop, wait: bool) -> str:
        query = {
            "batch": pop.jobs,
            "partitions": pop.partitions,
            "leaseSeconds": self._lease_seconds,
            "defaultDelivery": "jobs",
            **({"wait": "true", "timeout": LONG_POLL_MS} if wait else {"wait": "false"}),
            **({"consumerGroup": self._group, "subscriptionMode": "all"} if self._group else {}),
        }
        return f"pop/queue/{quote(self._queue, safe='')}?{urlencode(query, quote_via=quote)}"

    async def _pop(self, pop: Pop) -> None:
        has_no_jobs = self._has_no_jobs()  # Asked first: a job that ends now leaves an acknowledgement.
        self._acks.is_poll_waiting = pop.idle > 0  # Set first: an acknowledgement may just miss this pop.
        acks = self._acks.take_for_pop(pop)
        may_be_last = self._until_empty and has_no_jobs and not acks
        if may_be_last:
            await self._acks.flush()  # An acknowledgement can make further jobs due.
        body, open_runs = acks or (b"", ())
        wait = not self._until_empty and self._rules.may_wait(pop, len(body), bool(open_runs))
        self._acks.is_poll_waiting, sent_at = wait, time.monotonic()
        response, size_bytes = await self._request(self._pop_path(pop, wait), acks)
        if response.get("undeclaredSpan"):
            self._transport.warn_once(SPAN_WARNING.format(self._queue))
        if lanes := self._lanes_of(pop, response, size_bytes, sent_at):
            await self._start(lanes)
        elif may_be_last:
            self.handlers.stop()
        elif pop.idle and self._until_empty:
            await self.handlers.until(self._has_no_jobs, EMPTY_POLL_INTERVAL_SECONDS)
        elif pop.idle and not acks:
            await asyncio.sleep(sent_at + EMPTY_POLL_INTERVAL_SECONDS - time.monotonic())
        if self._rules.pause_ms:
            await self.handlers.until(self.handlers.is_stopping, self._rules.pause_ms / 1000)

    async def _request(self, path: str, acks: Request | None) -> tuple[dict[str, Any], int]:
        """The response of a pop, and its size in bytes."""
        size_bytes = 0

        def decode(response: bytes) -> Any:
            nonlocal size_bytes
            size_bytes = len(response)
            return decode_pop(response)

        method, body = ("POST", acks.body) if acks else ("GET", None)
        try:
            result = await self._transport.attempt(
                method, path, body, on_headers=self._between_responses.clear, decode=decode
            )
        except QueenError, asyncio.CancelledError:
            if acks:
                self._acks.send(acks, repeated=True)
            raise
        finally:
            self._acks.is_poll_waiting = False
            self._between_responses.set()
        if acks:
            self._acks.confirmed(acks)
            if not result["acknowledged"].get("repeated"):
                log_refused(result["acknowledged"]["refused"])
        return result or {}, size_bytes

    def _has_no_jobs(self) -> bool:
        return self.handlers.is_empty() and not self._parked

    def _lanes_of(self, pop: Pop, response: dict[str, Any], size_bytes: int, sent_at: float) -> list[Lane]:
        """Also tells the rules what the pop has brought."""
        ms, may_wait = (time.monotonic() - sent_at) * 1000, response.get("prefetch", False)
        messages = response.get("messages", ())
        jobs = [Delivery(self._queue, each, self._jobs_should_end, self._waits_should_end) for each in messages]
        parts = split(jobs)
        has_unordered, has_suspect = any(each.mode == "shared" for each in jobs), any(each.suspect for each in jobs)
        result = Popped(len(jobs), len(parts), size_bytes, ms, may_wait, has_unordered, has_suspect)
        self.handlers.popped(pop, result, self._transport.shortfall_seconds)
        if not jobs:
            return []
        lease = Lease(self._transport, jobs, self._lease_seconds, sent_at)
        return [Lane(part, lease, self._acks, self._rules, may_wait) for part in parts]

    async def _start(self, lanes: list[Lane]) -> None:
        """Hands on the lanes of a pop, and returns when the next pop may follow."""
        may_wait = lanes[0].may_wait
        if stragglers := self.handlers.stragglers():
            for lane in lanes:
                if lane.first.ids["partitionId"] in stragglers:
                    self._parked.add(lane)
                    self._tasks.create_task(self._park(lane))
            lanes = [lane for lane in lanes if lane not in self._parked]
        if lanes and lanes[0].first.suspect:
            await self._start_suspect(lanes)
        else:
            self.handlers.add(lanes, may_wait=may_wait)

    async def _park(self, lane: Lane) -> None:
        self._transport.warn_once(f"a partition of queue {self._queue} waits for a handler that has lost its job")
        handlers, partition = self.handlers, lane.first.ids["partitionId"]
        await handlers.until(lambda: handlers.is_stopping() or partition not in handlers.stragglers(), PARK_SECONDS)
        handlers.give_back([lane])
        self._parked.remove(lane)

    async def _start_suspect(self, lanes: list[Lane]) -> None:
        has_slot = suspect_slot.try_take()
        self.handlers.return_buffer()
        self.handlers.give_back(lanes[1:] if has_slot else lanes)
        if has_slot:
            self._acks.hurry()
            running = self._tasks.create_task(self._run_alone(lanes[0]))
            running.add_done_callback(lambda _: suspect_slot.release())
            await asyncio.wait([running])
        else:
            await self._acks.flush()  # The other suspect may end the process at any moment.
            await suspect_slot.until_free()

    async def _run_alone(self, lane: Lane) -> None:
        """If a suspect kills the process, no other job may lose a retry. A hung job must not block it for ever."""
        text = "job %s of queue %s runs alone, because it may have crashed a worker"
        log.warning(text, lane.first.job.transaction_id, self._queue)
        handlers, jobs = self.handlers, set(lane.waiting)
        deadline = time.monotonic() + LONG_JOB_LEASES * self._lease_seconds
        await handlers.until(lambda: handlers.is_stopping() or handlers.is_empty(), self._lease_seconds)
        await handlers.until(lambda: handlers.is_stopping() or handlers.idle(), deadline - time.monotonic())
        await self._acks.flush()
        handlers.add([lane], may_wait=False)
        await handlers.until(lambda: jobs.isdisjoint(handlers.running()), deadline - time.monotonic())
