"""How many jobs a worker may hold before a handler is free for them."""

import math

WORK_AHEAD_SECONDS = 0.02
WAIT_SECONDS_MAX = 0.1
JOBS_MAX = 500
POP_JOBS_MAX = 250
BYTES_MAX = 4 << 20

# The mean time of a job follows the recent ones, and a single very slow job is soon forgotten.
SAMPLE_SECONDS_MAX = 1
HISTORY_SECONDS = 2
HISTORY_JOBS = 2000


class Prefetch:
    """Allows `WORK_AHEAD_SECONDS` of work for each handler. A fixed count would leave short jobs behind long ones.

    A window bounds that further. It opens only after full pops, so a worker without a backlog takes nothing ahead.
    """

    def __init__(self, handlers: int, batch: int | None) -> None:
        self.has_backlog = False
        """The last pop was full."""
        self._handlers = handlers
        self._jobs_max = min(JOBS_MAX, batch - 1) if batch else JOBS_MAX
        self._window = 0
        self._job_bytes = 1.0
        self._busy_seconds = 0.0
        self._ended = 0.0

    @property
    def limit(self) -> int:
        if not self._ended:
            return 0
        work_ahead = self._handlers * WORK_AHEAD_SECONDS
        by_time = work_ahead * self._ended / self._busy_seconds if self._busy_seconds else math.inf
        return int(min(self._window, by_time, self._jobs_max, BYTES_MAX / self._job_bytes))

    def job_ended(self, seconds: float) -> None:
        self._busy_seconds += min(seconds, SAMPLE_SECONDS_MAX)
        self._ended += 1
        if self._busy_seconds > HISTORY_SECONDS * self._handlers or self._ended > HISTORY_JOBS:
            self._busy_seconds /= 2
            self._ended /= 2

    def popped(self, asked: int, got: int, size_bytes: int, allowed: bool) -> None:
        """`asked` counts partitions: a pop that brings one job from each is full, whatever its `batch`."""
        self.has_backlog = got >= asked
        if not (allowed and got):
            self.reset()
            return
        self._window = min(JOBS_MAX, max(1, 2 * self._window)) if self.has_backlog else min(self._window, got)
        self._job_bytes = size_bytes / got

    def reset(self) -> None:
        self._window = 0
