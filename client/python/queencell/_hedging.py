"""Hedged requests. A client can't tell a slow cell from a dead connection, so it allows for both."""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

from ._errors import QueenError

PAUSE_SECONDS = 1


async def hedged[T](attempt: Callable[[bool], Coroutine[Any, Any, T]], silence_seconds: Callable[[], float]) -> T:
    """Repeats an idempotent attempt after each silence, and keeps the earlier ones open. The first outcome counts.

    `attempt` is told whether it is a repeat. A repeat's temporary error is no outcome: the original may still succeed.
    """
    original = asyncio.create_task(attempt(False))
    attempts, seconds = {original}, silence_seconds()
    try:
        while True:
            done, _ = await asyncio.wait(attempts, timeout=seconds, return_when=asyncio.FIRST_COMPLETED)
            if not done:
                attempts.add(asyncio.create_task(attempt(True)))
                seconds = silence_seconds()
            for each in done:
                attempts.remove(each)
                error = each.exception()
                if each is original or not (isinstance(error, QueenError) and error.temporary):
                    return each.result()
                seconds = error.retry_after + PAUSE_SECONDS
    finally:
        for each in attempts:
            each.cancel()
            # asyncio logs an error that nobody has read.
            each.add_done_callback(lambda task: task.cancelled() or task.exception())
