"""The application's side of a worker: its start, its stop and its cancellation."""

import asyncio
from contextlib import nullcontext

from . import _io_loop
from ._calls import Calls
from ._handler_calls import Handler
from ._options import WorkOptions, checked_work_options
from ._signals import signals
from ._worker import Worker

# A `threading.Event` can't be awaited.
STOP_CHECK_SECONDS = 0.1


async def work(client: Calls, queue: str, handler: Handler, options: WorkOptions) -> None:
    """Runs a worker whose async handlers use the caller's event loop. A cancellation stops it like a signal."""
    options = checked_work_options(options)
    with nullcontext(options["stop"]) if "stop" in options else signals.stop_event() as stop:
        worker = Worker(client.transport, queue, handler, {**options, "stop": stop})
        running = asyncio.wrap_future(_io_loop.submit(worker.run()))
        client.workers.add(worker)

        def begin_to_stop() -> None:
            if worker in client.workers:
                client.workers.remove(worker)
                if not running.done():
                    _io_loop.submit(worker.stop())

        try:
            while not running.done() and not stop.is_set():
                await asyncio.wait([running], timeout=STOP_CHECK_SECONDS)
            begin_to_stop()
            await asyncio.wait([running])  # A cancellation during the stop must not cut it short either.
        finally:
            begin_to_stop()
            await asyncio.shield(running)
