"""The Python library's driver for scenarios.py. The first argument is `plain` or `async`."""

import asyncio
import os
import signal
import sys
import threading
import time
from collections import Counter
from contextlib import suppress

from queencell import AsyncQueen, Message, Postpone, Queen, QueenError, RetryLater

style, command, *numbers = sys.argv[1:]
queen = AsyncQueen() if style == "async" else Queen()
runs = Counter()


def say(line):
    os.write(1, f"{line}\n".encode())


def hold(job):
    stopping = False
    while not os.path.exists("release"):
        if job.lease_lost.wait(0.05):
            say("lost hold")
            raise RuntimeError("gave up")
        if not stopping and (stopping := signal.getsignal(signal.SIGTERM) == signal.SIG_DFL):
            say("stopping")


def is_stuck(job):
    return job.data.startswith("stuck") and not os.path.exists("release")


def watch_health():
    while queen.is_healthy():
        time.sleep(0.1)
    say("unhealthy")


def begin(job):
    say(f"start {job.data}")
    runs[job.data] += 1
    if job.data == "poison" or (job.data == "flaky" and runs["flaky"] <= 2):
        raise RuntimeError("card declined")
    if job.data == "crash":
        os._exit(1)
    if job.data == "later" and job.attempt == 1:
        raise RetryLater(1)
    if job.data == "busy" and runs["busy"] <= 2:
        raise Postpone(1)


def handle(job):
    begin(job)
    if job.data == "hold":
        hold(job)
    if job.data == "hang":
        threading.Event().wait()
    if job.data == "stuck-complete":
        queen.complete(job, [Message("results", job.data)])
    while is_stuck(job):
        time.sleep(0.05)
    if job.data == "chain":
        queen.complete(job, [Message("results", job.data)])
    say(f"end {job.data}")


async def handle_async(job):
    begin(job)
    await (asyncio.to_thread(hold, job) if job.data == "hold" else asyncio.sleep(0))
    if job.data == "hang":
        await asyncio.Event().wait()
    if job.data == "stuck-complete":
        await queen.complete(job, [Message("results", job.data)])
    while is_stuck(job):
        with suppress(asyncio.CancelledError):
            await asyncio.sleep(0.05)
    if job.data == "chain":
        await queen.complete(job, [Message("results", job.data)])
    say(f"end {job.data}")


async def send_each(seconds, *names):
    client = AsyncQueen()

    async def send(name):
        try:
            await client.send("jobs", "x" * 300_000 if name == "huge" else name, timeout_seconds=int(seconds))
            say(f"sent {name}")
        except QueenError as error:
            say(f"unsent {name} {error.code} {str(error.in_doubt).lower()}")

    await asyncio.gather(*map(send, names))


def call(handler):
    if command == "each":
        return send_each(*numbers) if style == "async" else asyncio.run(send_each(*numbers))
    if command == "send":
        return queen.send_many(Message("jobs", str(number)) for number in range(int(numbers[0])))
    names = ("concurrency", "lease_seconds", "timeout_seconds", "stop_timeout_seconds")
    options = {name: number for name, number in zip(names, numbers, strict=False) if number != "0"}
    if len(numbers) > len(names):
        options["max_overdue"] = numbers[-1]
    if "timeout_seconds" in options:
        threading.Thread(target=watch_health, daemon=True).start()
    return queen.work("jobs", handler, group="workers", **options)


try:
    asyncio.run(call(handle_async)) if style == "async" else call(handle)
except QueenError as error:
    sys.exit(f"error {error.code}")
