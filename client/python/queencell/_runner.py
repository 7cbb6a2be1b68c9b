"""The application's side of a worker: its handlers, its signals and its cancellation."""

import asyncio
import contextvars
import inspect
import signal
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from typing import Any

from . import _io_loop
from ._lease import Job
from ._options import WorkOptions, check_names
from ._transport import Transport
from ._worker import Worker

# A `threading.Event` can't be awaited.
STOP_CHECK_SECONDS = 0.1

Handler = Callable[[Job[Any]], object]


class _Signals:
    """SIGTERM and SIGINT stop all workers of the main thread. A second signal ends the process at once."""

    def __init__(self) -> None:
        self._stops: set[threading.Event] = set()
        self._previous: dict[int, Any] = {}

    @contextmanager
    def stop_event(self) -> Iterator[threading.Event]:
        if threading.current_thread() is not threading.main_thread():
            raise ValueError("only the main thread receives signals; give this worker stop=threading.Event()")
        stop = threading.Event()
        self._stops.add(stop)
        if len(self._stops) == 1:
            self._previous = {each: signal.signal(each, self._receive) for each in (signal.SIGTERM, signal.SIGINT)}
        try:
            yield stop
        finally:
            self._stops.remove(stop)
            if not self._stops:
                for number, handler in self._previous.items():
                    signal.signal(number, handler or signal.SIG_DFL)

    def _receive(self, *_: object) -> None:
        for stop in self._stops:
            stop.set()
        for number in self._previous:
            signal.signal(number, signal.SIG_DFL)


_signals = _Signals()


async def work(transport: Transport, queue: str, handler: Handler, options: WorkOptions) -> None:
    """Runs a worker whose async handlers use the caller's event loop. A cancellation stops it like a signal."""
    check_names(options, WorkOptions)
    if not callable(handler):
        raise TypeError(f"the handler must be a function, got {handler!r}")
    loop = asyncio.get_running_loop()
    threads = ThreadPoolExecutor(max(1, options.get("concurrency", 1)), "queencell-job")

    async def invoke(job: Job[Any]) -> BaseException | None:
        return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(_call(handler, job, threads), loop))

    with nullcontext(options["stop"]) if "stop" in options else _signals.stop_event() as stop:
        worker = Worker(transport, queue, invoke, {**options, "stop": stop})
        running = asyncio.wrap_future(_io_loop.submit(worker.run()))
        try:
            while not running.done() and not stop.is_set():
                await asyncio.wait([running], timeout=STOP_CHECK_SECONDS)
        finally:
            _io_loop.submit(worker.stop())
            running.add_done_callback(lambda _: threads.shutdown(wait=False))
            await asyncio.shield(running)


async def _call(handler: Handler, job: Job[Any], threads: Executor) -> BaseException | None:
    """Returns what the handler raised. Even `SystemExit` fails only its job."""

    def call_in_thread() -> object:
        try:
            return handler(job)
        except StopIteration as error:  # An asyncio future can't hold this exception, and would never complete.
            raise RuntimeError("the handler raised StopIteration") from error

    is_async = inspect.iscoroutinefunction(handler)
    in_thread = None if is_async else threads.submit(contextvars.copy_context().run, call_in_thread)
    try:
        result = await asyncio.wrap_future(in_thread) if in_thread else handler(job)
        if inspect.isawaitable(result):
            await result
    except BaseException as error:
        return error
    return None
