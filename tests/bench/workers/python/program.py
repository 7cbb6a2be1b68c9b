"""The producer or the worker of one library for Python. ../README.md has the commands.

A virtual environment has only some of the libraries, so an adapter imports its packages when it is created.
"""

import asyncio
import functools
import itertools
import json
import os
import sys
import threading
import time
from collections.abc import Callable
from typing import Any, Protocol, TypedDict

TEXT = "a job of about a hundred bytes, with an order"
FILL_BATCH = 1000


class Job(TypedDict):
    id: int
    sentMicros: int
    sleepMs: int
    text: str


type Handler = Callable[[Job], None]


def reply(line: str) -> None:
    print(line, flush=True)


def new_job(number: int, sleep_ms: int = 0) -> Job:
    return {"id": number, "sentMicros": time.monotonic_ns() // 1000, "sleepMs": sleep_ms, "text": TEXT}


def after_its_sleep(done: Handler) -> Handler:
    def handle(job: Job) -> None:
        if job["sleepMs"]:
            time.sleep(job["sleepMs"] / 1000)
        done(job)

    return handle


class Tally:
    """Counts jobs, and reports when a tenth and when all of them are done."""

    def __init__(self, count: int) -> None:
        self.count, self.repeats = count, 0
        self.waited_micros = [0] * count
        self.done = itertools.count(1)
        self.complete = threading.Event()

    def add(self, job: Job) -> None:
        if self.waited_micros[job["id"]]:
            self.repeats += 1
            return
        self.waited_micros[job["id"]] = max(1, time.monotonic_ns() // 1000 - job["sentMicros"])
        number = next(self.done)
        if number == self.count // 10:
            reply("tenth")
        elif number == self.count:
            reply("all")
            self.complete.set()

    def summary(self) -> str:
        waits = sorted(self.waited_micros[self.count // 10 :])
        return f"{self.repeats} {waits[len(waits) // 2]} {waits[len(waits) * 95 // 100]}"


class Library(Protocol):
    def fill(self, queue: str, jobs: list[Job], partitions: int) -> None: ...

    def send_each(self, queue: str, tally: Tally, pause_s: float) -> None: ...

    def work(self, queue: str, concurrency: int, done: Handler, stop: threading.Event) -> None:
        """A concurrency of 0 stands for the library's default."""


def send_blocking(send: Handler, tally: Tally, pause_s: float) -> None:
    for number in range(tally.count):
        if pause_s:
            time.sleep(pause_s)
        send(job := new_job(number))
        tally.add(job)


class QueenCell:
    def __init__(self) -> None:
        import queencell

        self.queen, self.message = queencell.Queen(), queencell.Message

    def fill(self, queue: str, jobs: list[Job], partitions: int) -> None:
        self.queen.send_many(
            self.message(queue, job, partition=f"p{job['id'] % partitions}" if partitions else None) for job in jobs
        )

    def send_each(self, queue: str, tally: Tally, pause_s: float) -> None:
        def send(job: Job) -> None:
            self.queen.send(queue, job)

        send_blocking(send, tally, pause_s)

    def work(self, queue: str, concurrency: int, done: Handler, stop: threading.Event) -> None:
        options: dict[str, Any] = {"concurrency": concurrency} if concurrency else {}
        handle = after_its_sleep(done)
        self.queen.work(queue, lambda job: handle(job.data), group="workers", stop=stop, **options)


class Dramatiq:
    """One worker process, on quorum queues and with confirms: a classic queue confirms before its fsync."""

    def __init__(self) -> None:
        import dramatiq
        from dramatiq.brokers.rabbitmq import RabbitmqBroker

        class QuorumBroker(RabbitmqBroker):  # type: ignore[misc]
            def _build_queue_arguments(self, queue_name: str) -> Any:
                return super()._build_queue_arguments(queue_name) | {"x-queue-type": "quorum"}

        url = f"amqp://peers:{os.environ['PEER_PASSWORD']}@127.0.0.1:{os.environ['PEER_PORT']}/?heartbeat=0"
        self.dramatiq = dramatiq
        self.new_broker = functools.partial(QuorumBroker, url=url, confirm_delivery=True)
        self.sending = self.new_broker()

    def message(self, queue: str, job: Job) -> Any:
        return self.dramatiq.Message(queue_name=queue, actor_name="handle", args=(job,), kwargs={}, options={})

    def fill(self, queue: str, jobs: list[Job], partitions: int) -> None:
        """The library has no call for many jobs. Only the last one waits for its confirm."""
        import pika

        self.sending.declare_queue(queue, ensure=True)
        persistent = pika.BasicProperties(delivery_mode=2)
        with self.sending.connection.channel() as channel:
            for job in jobs[:-1]:
                channel.basic_publish("", queue, self.message(queue, job).encode(), persistent)
        self.sending.enqueue(self.message(queue, jobs[-1]))

    def send_each(self, queue: str, tally: Tally, pause_s: float) -> None:
        send_blocking(lambda job: self.sending.enqueue(self.message(queue, job)), tally, pause_s)

    def work(self, queue: str, concurrency: int, done: Handler, stop: threading.Event) -> None:
        broker = self.new_broker()
        self.dramatiq.actor(after_its_sleep(done), actor_name="handle", queue_name=queue, broker=broker)
        broker.declare_queue(queue, ensure=True)
        broker.emit_after("process_boot")
        worker = self.dramatiq.Worker(broker, **({"worker_threads": concurrency} if concurrency else {}))
        worker.start()
        stop.wait()
        worker.stop()
        broker.close()


class PgQueuer:
    """On uvloop, as its own command runs it. Its batch may be at most half of its concurrency."""

    def __init__(self) -> None:
        import asyncpg
        import pgqueuer
        import uvloop

        self.pgqueuer, self.run = pgqueuer, uvloop.new_event_loop().run_until_complete
        url = f"postgres://peers:{os.environ['PEER_PASSWORD']}@127.0.0.1:{os.environ['PEER_PORT']}/postgres"
        self.connect = functools.partial(asyncpg.connect, url)
        connection = self.run(self.connect())
        self.queries = pgqueuer.Queries(pgqueuer.AsyncpgDriver(connection))
        if not self.run(connection.fetchval("SELECT to_regclass('pgqueuer')")):
            self.run(self.queries.install())

    def fill(self, queue: str, jobs: list[Job], partitions: int) -> None:
        payloads = [json.dumps(job).encode() for job in jobs]
        self.run(self.queries.enqueue([queue] * len(jobs), payloads, [0] * len(jobs)))

    def send_each(self, queue: str, tally: Tally, pause_s: float) -> None:
        async def send() -> None:
            for number in range(tally.count):
                if pause_s:
                    await asyncio.sleep(pause_s)
                await self.queries.enqueue(queue, json.dumps(job := new_job(number)).encode())
                tally.add(job)

        self.run(send())

    def work(self, queue: str, concurrency: int, done: Handler, stop: threading.Event) -> None:
        async def work() -> None:
            connection = await self.connect()
            await connection.execute("VACUUM ANALYZE pgqueuer")
            manager = self.pgqueuer.QueueManager(self.pgqueuer.Queries(self.pgqueuer.AsyncpgDriver(connection)))

            async def handle(entry: Any) -> None:
                job = json.loads(entry.payload)
                if job["sleepMs"]:
                    await asyncio.sleep(job["sleepMs"] / 1000)
                done(job)
                if stop.is_set():
                    manager.shutdown.set()

            manager.entrypoint(queue)(handle)
            options = {"max_concurrent_tasks": concurrency, "batch_size": concurrency // 2} if concurrency else {}
            await manager.run(**options)
            await connection.close()

        self.run(work())


def fill(library: Library, queue: str, count: int, partitions: int, sleep_ms: int, hundredth_sleep_ms: int) -> None:
    jobs = (new_job(number, hundredth_sleep_ms if number % 100 == 50 else sleep_ms) for number in range(count))
    for batch in itertools.batched(jobs, FILL_BATCH, strict=False):
        library.fill(queue, list(batch), partitions)
    reply("filled")


def send(library: Library, queue: str, count: int, pause_ms: int) -> None:
    library.send_each(queue, Tally(count), pause_ms / 1000)


def work(library: Library, queue: str, count: int, concurrency: int) -> None:
    tally = Tally(count)
    reply("started")
    library.work(queue, concurrency, tally.add, tally.complete)
    reply(f"stopped {tally.summary()}")


def share(library: Library, queue: str) -> None:
    stop = threading.Event()

    def await_stop() -> None:
        sys.stdin.readline()
        stop.set()

    threading.Thread(target=await_stop, daemon=True).start()
    library.work(queue, 0, lambda job: reply(f"ran {job['id']}"), stop)
    reply("stopped")


def main() -> None:
    adapters: dict[str, Callable[[], Library]] = {"queencell": QueenCell, "dramatiq": Dramatiq, "pgqueuer": PgQueuer}
    commands: dict[str, Callable[..., None]] = {"fill": fill, "send": send, "work": work, "share": share}
    library = adapters[sys.argv[1]]()
    reply("up")
    for line in sys.stdin:
        command, queue, *numbers = line.split()
        commands[command](library, queue, *map(int, numbers))


if __name__ == "__main__":
    main()
