"""Calls the application's handler: a plain one on threads, and an async one on the event loop of `work`'s caller."""

import asyncio
import contextvars
import inspect
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from typing import Any

from ._lease import Delivery, Job
from ._options import WorkOptions
from ._payloads import UndecodablePayload
from ._threads import DaemonThreads

# After so long, a thread lets the I/O loop start its next job. Under gevent nothing else makes it yield, and only then
# does it notice that the process is ending.
TURN_SECONDS = 0.1
GENERATOR_REFUSAL = "the handler is a generator, whose code would never run; remove its yield"

Handler = Callable[[Job[Any]], object]
# Takes what the handler raised, and whether the caller can run another job. Returns that job.
End = Callable[[Delivery, BaseException | None, bool], Delivery | None]


def checked_handler(handler: Handler) -> Handler:
    if not callable(handler):
        raise TypeError(f"the handler must be a function, got {handler!r}")
    if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
        raise TypeError(GENERATOR_REFUSAL)
    return handler


def checked_result(result: object) -> object:
    """A lambda or a decorator hides a generator until it is called."""
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError(GENERATOR_REFUSAL)
    return result


class HandlerCalls:
    """Each job gets a copy of the context variables of `work`'s caller. Even `SystemExit` fails only its job."""

    def __init__(self, handler: Handler, options: WorkOptions, end: End, count_running: Callable[[], int]) -> None:
        self._handler = checked_handler(handler)
        self._is_async = inspect.iscoroutinefunction(handler)
        self._end = end
        self._loop = asyncio.get_running_loop()
        self._context = contextvars.copy_context()
        self._tasks: dict[Delivery, asyncio.Task[BaseException | None]] = {}
        may_hang = options.get("timeout_seconds") or options.get("stop_timeout_seconds")
        self._threads = DaemonThreads(count_running, finishes_at_exit=not may_hang)

    def close(self) -> None:
        self._threads.shutdown()

    def start(self, delivery: Delivery) -> None:
        """Runs this job, and those that `end` returns. Raises `RuntimeError` if its thread or loop is gone."""
        if self._is_async:
            self._loop.call_soon_threadsafe(self._start_task, delivery, None)
        else:
            self._threads.submit(partial(self._context.copy().run, self._run_plain, delivery))

    def cancel(self, delivery: Delivery) -> None:
        """Only a coroutine can be cancelled, and it may run on."""
        with suppress(RuntimeError):  # The caller's loop is closed.
            self._loop.call_soon_threadsafe(lambda: delivery in self._tasks and self._tasks[delivery].cancel())

    def _call(self, job: Job[Any]) -> Any:
        if isinstance(job.data, UndecodablePayload):
            raise job.data
        return self._handler(job)

    def _run_plain(self, delivery: Delivery | None) -> None:
        turn_ends_at = time.monotonic() + TURN_SECONDS
        while delivery:
            try:
                result = self._context.copy().run(self._call, delivery.job)
                if result is not None and inspect.isawaitable(checked_result(result)):
                    self._loop.call_soon_threadsafe(self._start_task, delivery, result)
                    return
            except BaseException as error:
                delivery = self._end(delivery, error, False)
            else:
                delivery = self._end(delivery, None, time.monotonic() < turn_ends_at)

    def _start_task(self, delivery: Delivery, result: Awaitable[object] | None) -> None:
        """A task of its own keeps a job's cancellation from reaching the next job."""
        task = self._loop.create_task(self._run_async(delivery.job, result), context=self._context.copy())
        self._tasks[delivery] = task
        task.add_done_callback(partial(self._end_task, delivery))
        if delivery.is_overdue:
            task.cancel()

    async def _run_async(self, job: Job[Any], result: Awaitable[object] | None) -> BaseException | None:
        try:
            checked_result(await (self._call(job) if result is None else result))
        except BaseException as error:
            return error
        return None

    def _end_task(self, delivery: Delivery, task: asyncio.Task[BaseException | None]) -> None:
        del self._tasks[delivery]
        error = asyncio.CancelledError() if task.cancelled() else task.result()
        if following := self._end(delivery, error, self._is_async):
            self._start_task(following, None)
