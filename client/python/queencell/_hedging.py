"""Hedged requests. A client can't tell a slow cell from a dead connection, so it allows for both."""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

from ._errors import QueenError

PAUSE_SECONDS = 1


class Hedging[T]:
    """Repeats an idempotent attempt after each silence, and keeps the earlier ones open. The first outcome counts.

    A repeat's temporary error is no outcome: the original may still succeed. Only the repeats have tasks of their own.
    """

    def __init__(self, repeat: Callable[[], Coroutine[Any, Any, T]], silence_seconds: Callable[[], float]) -> None:
        self._repeat = repeat
        self._silence_seconds = silence_seconds
        self._repeats: set[asyncio.Task[T]] = set()
        self._original = asyncio.timeout(None)
        self._timer: asyncio.TimerHandle | None = None
        self._is_decided = False

    async def first_outcome(self, original: Coroutine[Any, Any, T]) -> T:
        self.repeat_after(self._silence_seconds())
        try:
            async with self._original:
                return await original
        except TimeoutError:
            if not self._is_decided:
                raise
        finally:
            self._decide()
        return self._winner.result()

    def repeat_after(self, seconds: float) -> None:
        if self._timer:
            self._timer.cancel()
        self._timer = asyncio.get_running_loop().call_later(seconds, self._start_repeat)

    def _start_repeat(self) -> None:
        task = asyncio.create_task(self._repeat())
        self._repeats.add(task)
        task.add_done_callback(self._end_repeat)
        self.repeat_after(self._silence_seconds())

    def _end_repeat(self, task: asyncio.Task[T]) -> None:
        self._repeats.remove(task)
        error = task.cancelled() or task.exception()  # asyncio logs an error that nobody has read.
        if self._is_decided:
            return
        if isinstance(error, QueenError) and error.temporary:
            self.repeat_after(error.retry_after + PAUSE_SECONDS)
        else:
            self._winner = task
            self._decide()
            self._original.reschedule(0)

    def _decide(self) -> None:
        self._is_decided = True
        if self._timer:
            self._timer.cancel()
        for each in self._repeats:
            each.cancel()
