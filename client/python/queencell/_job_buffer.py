"""The prefetched lanes that wait for a handler."""

import math
from collections import deque

from ._lane import Lane


class JobBuffer:
    """First in, first out. Not thread-safe."""

    def __init__(self) -> None:
        self.jobs = 0
        self._lanes: deque[tuple[float, Lane]] = deque()

    @property
    def since(self) -> float:
        """When the oldest lane arrived."""
        return self._lanes[0][0] if self._lanes else math.inf

    def add(self, lanes: list[Lane], now: float) -> None:
        self._lanes.extend((now, lane) for lane in lanes)
        self.jobs += sum(len(lane.waiting) for lane in lanes)

    def take(self) -> Lane:
        _, lane = self._lanes.popleft()
        self.jobs -= len(lane.waiting)
        return lane

    def take_all(self) -> list[Lane]:
        return [self.take() for _ in range(len(self._lanes))]
