"""The workloads, and how many jobs a point of each needs."""

from typing import NamedTuple

PACED_JOBS_PER_SECOND = 20
ROUND_TRIP_MS_MAX = 200
JOBS_MIN, JOBS_MAX = 20, 200_000
GUESSED_RATE_MAX = 10_000
"""Above it, the CPU is the likelier bound."""
ROUND_TRIPS_MIN = 40
"""A worker's first round trips bring few jobs, and must not decide a point."""


class Workload(NamedTuple):
    title: str
    concurrency: int = 0
    """0 stands for the library's default."""
    partitions: int = 0
    sleep_ms: int = 0
    hundredth_sleep_ms: int = 0
    """If it is set, every hundredth job sleeps this long instead."""
    jobs: int = 0
    """If it is set, the backlog has this size however long its drain takes."""
    plan: str = ""
    """If it is set, the tenant has this plan's limits."""


# More than one pop takes from a partition.
ORDERED_JOBS = 500

ALL = {
    "default": Workload("a backlog, with no option set"),
    "8": Workload("a backlog, with concurrency 8", 8),
    "64": Workload("a backlog, with concurrency 64", 64),
    "partitions": Workload("a backlog in 1,000 named partitions, with no option set", partitions=1000),
    "1ms": Workload("jobs of 1 ms, with no option set", sleep_ms=1),
    "5ms": Workload("jobs of 5 ms, with no option set", sleep_ms=5),
    "30ms": Workload("jobs of 30 ms, with no option set", sleep_ms=30),
    "30ms-8": Workload("jobs of 30 ms, with concurrency 8", 8, sleep_ms=30),
    "sleep": Workload("jobs of 50 ms, with concurrency 64", 64, sleep_ms=50),
    "5ms-ordered": Workload("jobs of 5 ms in one partition, with no option set", 0, 1, 5, jobs=ORDERED_JOBS),
    "1-partition-8": Workload("jobs of 5 ms in one partition, with concurrency 8", 8, 1, 5, jobs=ORDERED_JOBS),
    "2-partitions-8": Workload("jobs of 5 ms in two partitions, with concurrency 8", 8, 2, 5, jobs=2 * ORDERED_JOBS),
    "send": Workload("one producer that waits for each send"),
    "latency": Workload(f"from send to handler, at {PACED_JOBS_PER_SECOND} jobs a second"),
    "mixed": Workload("jobs of 1 ms, one of 150 ms in each hundred, on three workers", 0, 0, 1, 150, jobs=2400),
    # The backlog is the plan's burst. Sending it empties the bucket, so the drain has only the sustained rate.
    "free": Workload("jobs of 5 ms on the plan free, beside a producer", sleep_ms=5, jobs=100, plan="free"),
    "pro": Workload("jobs of 5 ms on the plan pro, beside a producer", sleep_ms=5, jobs=800, plan="pro"),
}


class Case(NamedTuple):
    """A workload at a distance. With a round trip of 0, no relay is between a client and its server."""

    key: str
    round_trip_ms: int

    def __str__(self) -> str:
        return f"{self.key}@{self.round_trip_ms}"

    @property
    def workload(self) -> Workload:
        return ALL[self.key]

    def guessed_rate(self, jobs_per_round_trip: int) -> float | None:
        """The rate that the jobs' length and the round trip allow, or None if only the CPU bounds it."""
        job_ms = self.workload.sleep_ms / (self.workload.concurrency or 1)
        wait_ms = self.round_trip_ms / (1 if self.key == "send" else jobs_per_round_trip)
        return min(1000 / max(job_ms, wait_ms), GUESSED_RATE_MAX) if job_ms or wait_ms else None

    def jobs(self, rate: float, seconds: float) -> int:
        seconds = max(seconds, ROUND_TRIPS_MIN * self.round_trip_ms / 1000)
        return max(JOBS_MIN, min(round(rate * seconds), JOBS_MAX))
