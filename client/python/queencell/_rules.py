"""A worker's decisions, which docs/contributors/worker.md explains. All three libraries have this class."""

import math
from collections import deque
from typing import NamedTuple

WORK_AHEAD_MS = 20
WAIT_LIMIT_MS = 100
ACK_DELAY_MS = 50
# Each of the three times above grows by this many round trips.
ROUND_TRIPS = 3
ROUND_TRIP_MS_MAX = 150
ROUND_TRIP_SAMPLES = 4

RUN_JOBS = 10
# The acknowledgements of this many jobs fit into the next pop.
POP_JOBS_MAX = 250
HELD_JOBS_MAX = 500
HELD_BYTES_MAX = 4 << 20
# The cell holds a request's body for as long as the request waits.
LONG_POLL_BODY_BYTES_MAX = 2048
PAUSE_MS_MAX = 4000
# No response renews the pause during a long poll, so it may be out of date.
POLLING_ACK_PAUSE_MS_MAX = 1000

# The mean time of a job follows the recent ones, and a single very slow job is soon forgotten.
SAMPLE_MS_MAX = 1000
HISTORY_MS = 2000
HISTORY_JOBS = 2000


class Load(NamedTuple):
    """What a worker has in hand."""

    idle: int
    """The handlers for which no job waits."""
    active: int
    """The handlers that are idle, or whose job is younger than the wait limit."""
    buffered: int
    """The jobs that wait for a handler."""
    held: int
    """The buffered jobs, and the rest of each run that has begun."""
    jobs_left: int
    """How many more jobs the worker may start."""


class Pop(NamedTuple):
    jobs: int
    partitions: int
    idle: int
    """The handlers that wait for it."""
    carries_open_runs: bool
    """Whether it takes the acknowledgements of runs that have not ended, although it then can't be a long poll."""


class Popped(NamedTuple):
    """What a pop has brought, and how long it took."""

    jobs: int
    lanes: int
    size_bytes: int
    ms: float
    allows_prefetch: bool
    has_unordered: bool
    has_suspect: bool


class Rules:
    """Has no I/O and no clock. Not thread-safe."""

    def __init__(self, handlers: int, batch: int | None, lease_ms: int) -> None:
        self.pause_ms = 0.0
        """How long the next pop waits for the sake of the rate limit."""
        self.wait_limit_ms: float = WAIT_LIMIT_MS
        """A job that has waited this long for a handler is returned."""
        self._handlers = handlers
        self._batch = batch
        self._lease_ms = lease_ms
        self._is_stopped = False
        self._has_popped = False
        self._pop_ms: deque[float] = deque(maxlen=ROUND_TRIP_SAMPLES)
        self._round_trips_ms = 0.0
        self._busy_ms = 0.0
        self._ended = 0.0
        self._window = 0
        """Bounds the prefetched jobs, so that a worker which is new, or has misjudged its jobs, takes few."""
        self._ended_since_return = 0
        self._was_full = False
        self._had_job_for_each = False
        """The last pop had a job for each idle handler."""
        self._had_lane_for_each = False
        self._saw_unordered = False
        self._last: Popped | None = None
        """The last pop that brought jobs. It decides the next three."""
        self._held_max = 0
        self._runs_max = handlers
        self._run_jobs = 1.0

    def next_pop(self, load: Load) -> Pop | None:
        """The pop that should leave now, unless one is in flight."""
        jobs_max = load.jobs_left - load.held
        if self._is_stopped or jobs_max <= 0:
            return None
        limit = self._prefetch_limit(load.active)
        if load.idle:
            jobs, partitions = self._size_for_idle(load.idle, min(limit, self._held_max - load.held))
        elif self._should_pop_ahead(load, limit):
            jobs = partitions = min(POP_JOBS_MAX, limit - load.held)
        else:
            return None
        # After a pop that had too few lanes, the next will probably have to wait.
        carries_open_runs = not load.idle or self._had_lane_for_each
        return Pop(min(jobs, jobs_max), min(partitions, jobs_max), load.idle, carries_open_runs)

    def expects_suspect(self) -> bool:
        """Suspects come in a row, and each runs alone."""
        return bool(self._last and self._last.has_suspect)

    def popped(self, pop: Pop, result: Popped) -> None:
        self._has_popped = True
        # A partition may have only one job, so a pop is full with one for each that it has asked for.
        self._was_full = result.jobs >= min(pop.jobs, pop.partitions)
        self._had_job_for_each = result.jobs >= max(1, pop.idle)
        self._had_lane_for_each = result.lanes >= max(1, pop.idle)
        if not result.allows_prefetch or result.has_suspect:
            self.returned()
        elif self._was_full:
            self._window = min(max(1, 2 * self._window), self._ended_since_return + 1, HELD_JOBS_MAX)
        else:
            self._window = min(self._window, result.jobs)
        if not result.jobs:
            return
        self._last = result
        self._saw_unordered |= result.has_unordered
        by_bytes = HELD_BYTES_MAX * result.jobs // result.size_bytes
        self._held_max = min(HELD_JOBS_MAX, by_bytes, self._batch - 1 if self._batch else HELD_JOBS_MAX)
        self._runs_max = result.lanes if result.lanes < result.jobs else self._handlers
        is_one_long_run = result.lanes == 1 and result.jobs >= pop.jobs and not result.has_unordered
        self._run_jobs = math.inf if is_one_long_run else result.jobs / result.lanes
        self._pop_ms.append(result.ms)
        self._round_trips_ms = ROUND_TRIPS * min(ROUND_TRIP_MS_MAX, *self._pop_ms)
        self.wait_limit_ms = WAIT_LIMIT_MS + self._round_trips_ms

    def job_ended(self, ms: float) -> None:
        self._busy_ms += min(ms, SAMPLE_MS_MAX)
        self._ended += 1
        self._ended_since_return += 1
        if self._busy_ms > HISTORY_MS * self._handlers or self._ended > HISTORY_JOBS:
            self._busy_ms /= 2
            self._ended /= 2

    def returned(self) -> None:
        """Jobs have gone back to the cell without having run."""
        self._window = self._ended_since_return = 0

    def run_goes_on(self, jobs: int, ms: float) -> bool:
        """Whether a prefetched run starts another job, after this many in this time."""
        return jobs < max(RUN_JOBS, self._batch or 0) or ms < self.wait_limit_ms

    def may_wait(self, pop: Pop, ack_bytes: int, has_open_run: bool) -> bool:
        """Whether a pop with these acknowledgements is a long poll, which would hold up those of an open run."""
        return pop.idle > 0 and ack_bytes <= LONG_POLL_BODY_BYTES_MAX and not has_open_run

    def ack_delay_ms(self, keeps_order: bool, ends_lane: bool, is_poll_waiting: bool) -> float:
        """How long an acknowledgement waits for a pop to carry it, and for others to share its request."""
        if self.pause_ms:
            most_ms = POLLING_ACK_PAUSE_MS_MAX if is_poll_waiting else math.inf
            return ACK_DELAY_MS + min(2 * self.pause_ms, self._lease_ms / 4, most_ms)
        if not (is_poll_waiting and ends_lane):
            return ACK_DELAY_MS + (0 if self._is_stopped else self._round_trips_ms)
        # The long poll may be waiting for this job's partition, or for its place under a queue's limit.
        is_limited = self._last and not self._last.allows_prefetch
        return 0 if is_limited or (keeps_order and (self._run_jobs > 1 or not self._was_full)) else ACK_DELAY_MS

    def pace(self, shortfall_ms: float, completing: int) -> None:
        """Near the rate limit, a pause leaves requests to producers, and lets jobs gather for a full pop.

        Further jobs would only queue behind those whose `complete` waits for its turn, so each of these extends it.
        """
        pauses = 0 if self._is_stopped else completing + (1 if self._had_job_for_each else 2)
        self.pause_ms = min(shortfall_ms * pauses, PAUSE_MS_MAX, self._lease_ms / 4)

    def is_fatal(self, is_unauthorized: bool, is_temporary: bool) -> bool:
        """Whether a failed pop ends the worker. One that has run outlasts a suspension, or a gateway's 404."""
        return is_unauthorized or not (is_temporary or self._has_popped)

    def stop(self) -> None:
        self._is_stopped = True
        self.pause_ms = 0

    def _prefetch_limit(self, active: int) -> int:
        work_ms = min(active, self._runs_max) * (WORK_AHEAD_MS + self._round_trips_ms)
        return int(min(self._window, self._held_max, work_ms * self._ended / max(self._busy_ms, 0.001)))

    def _size_for_idle(self, idle: int, ahead: int) -> tuple[int, int]:
        """The jobs, and the partitions. The cell fills a pop from as few partitions as it can."""
        if self.expects_suspect():
            return 1, 1
        would_return_rest = self._run_jobs >= RUN_JOBS and self._last and self._last.allows_prefetch
        least = min(idle, RUN_JOBS) if would_return_rest else idle
        jobs = max(least, min(POP_JOBS_MAX, min(idle, self._runs_max) + ahead))
        run_jobs = self._batch or RUN_JOBS
        # In a queue with both kinds, a pop for whole runs could bring only jobs that must go back.
        takes_runs = self._last and not self._saw_unordered and jobs < run_jobs and jobs <= idle * self._run_jobs
        return (run_jobs, idle) if takes_runs else (jobs, jobs)

    def _should_pop_ahead(self, load: Load, limit: int) -> bool:
        room = limit - load.held
        has_backlog = self._was_full and self._window > 1  # One full pop may just be a quiet queue's only job.
        if not (has_backlog and self._last and room >= max(1, load.held)):
            return False
        is_worth_a_request = room > 1 or self._busy_ms >= WORK_AHEAD_MS * self._handlers * self._ended
        # Unless runs wait here, the running ones may be all that the queue has.
        return is_worth_a_request and (load.buffered > 0 or self._last.has_unordered)
