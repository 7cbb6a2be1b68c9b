"""The worker's loop. Runs on the I/O loop.

One pop at a time fetches work for all idle handlers. Its messages are split into lanes that run concurrently: a lane is
the jobs of a partition that keeps order, or any other job alone. Lanes that can't start at once are given back, so no
job waits here while another worker could run it. The exception is a lane whose partition still has a handler running
here: it is parked for a few seconds, and then given back.
"""

import asyncio
import math
import sys
import threading
import time
from contextlib import suppress
from urllib.parse import quote, urlencode

from ._acks import Ack, Acks, completed, failed, given_back, log_refused, postponed
from ._errors import QueenError, Unauthorized, postponement_in
from ._handlers import Handlers, Hold, Invoke
from ._lease import Delivery, Lease
from ._messages import encode
from ._options import WorkOptions
from ._payloads import UndecodablePayload, decode_pop
from ._transport import Backoff, Transport, log

LONG_POLL_MS = 20_000
# The cell holds a request's body for as long as the request waits, so a larger body goes with a pop that does not wait.
LONG_POLL_BODY_BYTES_MAX = 2048
EMPTY_POLL_INTERVAL_SECONDS = 0.5
# At a stop, a pop gets this long to respond, so that jobs that are on their way can be given back.
STOP_GRACE_SECONDS = 1
# After the time limit of a stop, the last acknowledgements get this long.
LAST_ACKS_SECONDS = 3
PAUSE_SECONDS_MAX = 4
LONG_JOB_LEASES = 5
# A lane that was given back at once would return with the next pop.
PARK_SECONDS = 5


class Worker:
    def __init__(self, transport: Transport, queue: str, invoke: Invoke, options: WorkOptions) -> None:
        self._transport = transport
        self._queue = queue
        self._group = options.get("group") or None
        self._batch = options.get("batch", 10)
        self._lease_seconds = options.get("lease_seconds", 60)
        self._concurrency = options.get("concurrency", 1)
        self._jobs_left = options.get("max_jobs", sys.maxsize)
        self._until_empty = options.get("until_empty", False)
        self._timeout_seconds = options.get("timeout_seconds")
        self._stop_timeout_seconds = options.get("stop_timeout_seconds")
        self._stop_limit: asyncio.Timeout | None = None
        self._running: set[Delivery] = set()
        self._abandoned = False
        self._lanes: set[asyncio.Task[None]] = set()
        self._parked: set[asyncio.Task[None]] = set()
        self._pause_seconds = 0.0
        self._stop_requested = options["stop"]
        self._expects_order = False
        self._saw_unordered = False
        self._fatal: Exception | None = None
        self._lane_ended = asyncio.Event()
        self._stopped = asyncio.Event()
        self._jobs_should_end = threading.Event()
        self._waits_should_end = asyncio.Event()
        self._between_responses = asyncio.Event()
        self._between_responses.set()
        self._tasks = asyncio.TaskGroup()
        self._acks = Acks(transport, self._group, self._lease_seconds)
        self.handlers = Handlers(queue, invoke, options, self._lane_ended.set)

    async def stop(self) -> None:
        self._announce_stop()
        self._stopped.set()
        if self._stop_timeout_seconds and self._stop_limit:
            timer = asyncio.get_running_loop().call_later(self._stop_timeout_seconds, self._abandon_jobs)
            self._stop_limit.reschedule(timer.when() + LAST_ACKS_SECONDS)

    def _announce_stop(self) -> None:
        self._jobs_should_end.set()
        self._waits_should_end.set()

    def _abandon_jobs(self) -> None:
        self._abandoned = True
        for each in self._running:
            if each.time_limit and not each.time_limit.expired():
                each.time_limit.reschedule(0)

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
            self.handlers.clear_alarm()
        if self._fatal:
            raise self._fatal

    async def _work(self) -> None:
        async with self._tasks:
            self._polling = self._tasks.create_task(self._poll())
            await self._stopped.wait()
            self._lane_ended.set()
            await asyncio.wait([self._polling], timeout=STOP_GRACE_SECONDS)
            await self._between_responses.wait()  # A response that has begun may hold leased jobs.
            self._polling.cancel()

    @property
    def _idle(self) -> int:
        return max(0, self._concurrency - len(self._lanes) - self.handlers.lost_places)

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
                    self._announce_stop()
                    break
                await asyncio.sleep(backoff.delay(error))
        self._stopped.set()

    def _pop_path(self, wait: bool) -> str:
        batch = max(self._idle, self._batch) if self._expects_order else self._idle
        query = {
            "batch": min(batch, self._jobs_left),
            "partitions": self._idle,
            "leaseSeconds": self._lease_seconds,
            "defaultDelivery": "jobs",
            **({"wait": "true", "timeout": LONG_POLL_MS} if wait else {"wait": "false"}),
            **({"consumerGroup": self._group, "subscriptionMode": "all"} if self._group else {}),
        }
        return f"pop/queue/{quote(self._queue, safe='')}?{urlencode(query, quote_via=quote)}"

    async def _pop(self) -> None:
        acks = self._acks.take_for_pop()
        wanted, may_be_last = self._idle, self._until_empty and not (self._lanes or self._parked or acks)
        if may_be_last:
            await self._acks.flush()  # An acknowledgement can make further jobs due.
        path = self._pop_path(wait=not self._until_empty and len(encode(acks)) <= LONG_POLL_BODY_BYTES_MAX)
        sent_at = time.monotonic()
        try:
            method = "POST" if acks else "GET"
            result = await self._transport.attempt(
                method, path, acks, on_headers=self._between_responses.clear, decode=decode_pop
            )
        except QueenError, asyncio.CancelledError:
            if acks:
                self._acks.send(acks, repeated=True)
            raise
        finally:
            self._between_responses.set()
        if acks and not result["acknowledged"].get("repeated"):
            log_refused(result["acknowledged"]["refused"])
        messages = result["messages"] if result else ()
        deliveries = [Delivery(self._queue, each, self._jobs_should_end, self._waits_should_end) for each in messages]
        # Near the rate limit, a pause leaves requests to producers, and lets jobs gather for a full pop.
        # Further jobs would only queue behind those whose `complete` waits for its turn, so each of these extends it.
        completing = sum(each.transaction is not None for each in self._running)
        pause = self._transport.shortfall_seconds * (completing + (1 if len(deliveries) >= wanted else 2))
        self._pause_seconds = min(pause, PAUSE_SECONDS_MAX)
        if deliveries:
            await self._start(deliveries, sent_at)
        elif may_be_last:
            self._stopped.set()
        elif self._until_empty:
            await self._wait_for_lanes(self._lanes | self._parked, EMPTY_POLL_INTERVAL_SECONDS)
        elif not acks:
            await asyncio.sleep(sent_at + EMPTY_POLL_INTERVAL_SECONDS - time.monotonic())
        await self._pause()

    async def _pause(self) -> None:
        await asyncio.sleep(0)  # The lanes count their first jobs towards max_jobs before the next pop.
        if self._pause_seconds:
            with suppress(TimeoutError):
                await asyncio.wait_for(self._stopped.wait(), self._pause_seconds)

    @staticmethod
    async def _wait_for_lanes(lanes: set[asyncio.Task[None]], seconds: float) -> None:
        if lanes:
            await asyncio.wait(lanes, timeout=seconds)

    def _split(self, deliveries: list[Delivery]) -> list[list[Delivery]]:
        """The lanes of a pop, with suspects first."""
        # In a queue with both kinds, a pop for a whole lane could bring only jobs that must go back.
        self._saw_unordered |= any(each.mode == "shared" for each in deliveries)
        self._expects_order = not self._saw_unordered
        lanes: dict[object, list[Delivery]] = {}
        for each in deliveries:
            lanes.setdefault(each if each.mode == "shared" else each.ids["partitionId"], []).append(each)
        return sorted(lanes.values(), key=lambda lane: not lane[0].suspect)

    async def _start(self, deliveries: list[Delivery], popped_at: float) -> None:
        """Starts the lanes of a pop, and returns when the next pop may follow."""
        lanes = self._split(deliveries)
        lease = Lease(self._transport, deliveries, self._lease_seconds, popped_at)
        stragglers = self.handlers.stragglers()
        parked = {
            self._tasks.create_task(self._park(lane, straggler))
            for lane in lanes
            if (straggler := stragglers.get(lane[0].ids["partitionId"]))
        }
        lanes = [lane for lane in lanes if lane[0].ids["partitionId"] not in stragglers]
        is_suspect = bool(lanes) and lanes[0][0].suspect
        # There are also too many lanes if the pop expected order, and got jobs without it.
        count = 1 if is_suspect else self._idle
        for lane in lanes[count:]:
            self._settle(lane, [given_back(each) for each in lane])
        run = self._run_alone if is_suspect else self._run_lane
        running = {self._tasks.create_task(run(lane, lease)) for lane in lanes[:count]}
        self._lanes |= running
        self._parked |= parked
        leased = running | parked

        def end(task: asyncio.Task[None]) -> None:
            for tasks in (self._lanes, self._parked, leased):
                tasks.discard(task)
            self._lane_ended.set()
            if not leased:
                lease.close()

        for task in leased:
            task.add_done_callback(end)
        if not leased:
            lease.close()
        if is_suspect:
            await self._wait_for_lanes(running, LONG_JOB_LEASES * self._lease_seconds)

    async def _park(self, lane: list[Delivery], straggler: Hold) -> None:
        self._transport.warn_once(f"a partition of queue {self._queue} waits for a handler that has lost its job")
        await asyncio.wait([straggler, self._polling], timeout=PARK_SECONDS, return_when=asyncio.FIRST_COMPLETED)
        self._settle(lane, [given_back(each) for each in lane])

    async def _run_alone(self, lane: list[Delivery], lease: Lease) -> None:
        """If a suspect kills the process, no other job may lose a retry. A hung job must not block it for ever."""
        text = "job %s of queue %s runs alone, because it may have crashed a worker"
        log.warning(text, lane[0].job.transaction_id, self._queue)
        await self._wait_for_lanes(self._lanes - {asyncio.current_task()}, self._lease_seconds)
        await self._acks.flush()
        await self._run_lane(lane, lease)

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
            if delivery.committed and delivery.job.lease_lost.is_set():
                for later in lane[index + 1 :]:  # The handler may still run, so the next job must not start.
                    later.job.lease_lost.set()
            if not delivery.committed and ack["status"] != "completed":
                acks += [] if is_span else [given_back(each) for each in lane[index + 1 :]]
                break
            if not is_span:
                self._settle([delivery], acks)
                acks = []
        self._settle(lane, acks)

    async def _run_job(self, delivery: Delivery, lease: Lease) -> Ack:
        job = delivery.job
        if self._is_stopping() or job.lease_lost.is_set() or not lease.is_valid():
            return given_back(delivery)
        if isinstance(job.data, UndecodablePayload):
            log.warning("job %s of queue %s can't be decoded: %s", job.transaction_id, job.queue, job.data)
            return failed(delivery, job.data)
        self._jobs_left -= 1
        if self._jobs_left == 0:
            self._stopped.set()
        try:
            error = await self._invoke_in_time(delivery)
        except TimeoutError:
            return self._give_up(delivery)
        except RuntimeError as cause:  # No handler can start, as after the end of the main thread.
            self._fatal = cause
            self._stopped.set()
            return given_back(delivery)
        if error is None:
            return completed(delivery)
        if (postponement := postponement_in(error)) is not None:
            return postponed(delivery, postponement)
        log.warning("job %s of queue %s failed", job.transaction_id, job.queue, exc_info=error)
        return given_back(delivery) if job.lease_lost.is_set() else failed(delivery, error)

    async def _invoke_in_time(self, delivery: Delivery) -> BaseException | None:
        job, seconds = delivery.job, LONG_JOB_LEASES * self._lease_seconds
        text = "job %s of queue %s is still running after %d s; timeout_seconds sets a time limit"
        warning = asyncio.get_running_loop().call_later(
            seconds, log.warning, text, job.transaction_id, job.queue, seconds
        )
        if self._timeout_seconds:
            warning.cancel()
        async with asyncio.timeout(self._timeout_seconds) as delivery.time_limit:
            self._running.add(delivery)
            try:
                error = await self.handlers.run(delivery)
                # If the handler did not await `complete`, an acknowledgement could overtake it and lose its results.
                return await delivery.transaction_error() if error is None else error
            finally:
                self._running.remove(delivery)
                delivery.time_limit = None
                warning.cancel()

    def _give_up(self, delivery: Delivery) -> Ack:
        job = delivery.job
        job.lease_lost.set()
        limit = "the time limit of the stop" if self._abandoned else f"its time limit of {self._timeout_seconds:g} s"
        log.warning("job %s of queue %s exceeded %s", job.transaction_id, job.queue, limit)
        return given_back(delivery) if self._abandoned else failed(delivery, TimeoutError(f"the job exceeded {limit}"))

    def _settle(self, deliveries: list[Delivery], acks: list[Ack]) -> None:
        for each in deliveries:
            each.acknowledged = True
        self._acks.add(acks, self._pause_seconds)
