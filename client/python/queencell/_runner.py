"""The application's side of a worker: its handlers and its cancellation."""

import asyncio
import contextvars
import inspect
from collections.abc import Awaitable, Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import nullcontext, suppress
from functools import partial
from typing import Any

from . import _io_loop
from ._calls import Calls
from ._lease import Job
from ._options import WorkOptions, checked_work_options
from ._signals import signals
from ._threads import DaemonThreads
from ._worker import Worker

# A `threading.Event` can't be awaited.
STOP_CHECK_SECONDS = 0.1
GENERATOR_REFUSAL = "the handler is a generator, whose code would never run; remove its yield"

Handler = Callable[[Job[Any]], object]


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


async def work(client: Calls, queue: str, handler: Handler, options: WorkOptions) -> None:
    """Runs a worker whose async handlers use the caller's event loop. A cancellation stops it like a signal."""
    options = checked_work_options(options)
    calls = _HandlerCalls(handler, options)
    with nullcontext(options["stop"]) if "stop" in options else signals.stop_event() as stop:
        worker = Worker(client.transport, queue, calls.invoke, {**options, "stop": stop})
        running = asyncio.wrap_future(_io_loop.submit(worker.run()))
        client.workers.add(worker)
        try:
            while not running.done() and not stop.is_set():
                await asyncio.wait([running], timeout=STOP_CHECK_SECONDS)
        finally:
            client.workers.remove(worker)
            if not running.done():
                _io_loop.submit(worker.stop())
            running.add_done_callback(lambda _: calls.close())
            await asyncio.shield(running)


class _HandlerCalls:
    def __init__(self, handler: Handler, options: WorkOptions) -> None:
        self._handler = checked_handler(handler)
        self._is_async = inspect.iscoroutinefunction(handler)
        self._loop = asyncio.get_running_loop()
        self._threads: DaemonThreads | ThreadPoolExecutor
        self.close: Callable[[], None]
        if options.get("timeout_seconds") or options.get("stop_timeout_seconds"):
            self._threads = DaemonThreads()
            self.close = self._threads.shutdown
        else:
            self._threads = ThreadPoolExecutor(options.get("concurrency", 1), "queencell-job")
            self.close = partial(self._threads.shutdown, wait=False)

    async def invoke(self, job: Job[Any]) -> BaseException | None:
        """Runs on the I/O loop, and returns what the handler raised. Even `SystemExit` fails only its job."""
        if self._is_async:
            return await self._on_callers_loop(partial(self._handler, job))
        call: Callable[[], object] = partial(contextvars.copy_context().run, self._call_plain, job)
        result, was_cancelled = await _outlast(self._threads.submit(call), on_cancel=lambda: None)
        if result is None or isinstance(result, BaseException):
            return result
        if was_cancelled:
            return asyncio.CancelledError()
        return await self._on_callers_loop(lambda: result)

    def _call_plain(self, job: Job[Any]) -> Awaitable[object] | BaseException | None:
        try:
            result = checked_result(self._handler(job))
        except BaseException as error:
            return error
        return result if inspect.isawaitable(result) else None

    async def _on_callers_loop(self, start: Callable[[], Any]) -> BaseException | None:
        async def call() -> BaseException | None:
            try:
                checked_result(await start())
            except BaseException as error:
                return error
            return None

        def begin() -> None:
            tasks.append(self._loop.create_task(call()))
            tasks[0].add_done_callback(
                lambda task: ended.set_result(asyncio.CancelledError() if task.cancelled() else task.result())
            )

        def cancel() -> None:
            with suppress(RuntimeError):  # The caller's loop is closed.
                self._loop.call_soon_threadsafe(lambda: tasks[0].cancel())

        # The future of `run_coroutine_threadsafe` would end at a cancellation, although its task may run on.
        ended: Future[BaseException | None] = Future()
        tasks: list[asyncio.Task[BaseException | None]] = []
        self._loop.call_soon_threadsafe(begin)
        return (await _outlast(ended, on_cancel=cancel))[0]


async def _outlast[T](future: Future[T], on_cancel: Callable[[], None]) -> tuple[T, bool]:
    """Waits for the result even after a cancellation. Also returns whether there was one."""
    result = asyncio.wrap_future(future)
    try:
        return await asyncio.shield(result), False
    except asyncio.CancelledError:
        on_cancel()
        return await result, True
