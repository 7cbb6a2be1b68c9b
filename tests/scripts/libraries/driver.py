"""The Python library's driver for scenarios.py. The first argument is `plain` or `async`."""

import asyncio
import os
import signal
import sys
from collections import Counter

from queencell import AsyncQueen, Message, Queen, QueenError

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


def begin(job):
    say(f"start {job.data}")
    runs[job.data] += 1
    if job.data == "poison" or (job.data == "flaky" and runs["flaky"] <= 2):
        raise RuntimeError("card declined")


def handle(job):
    begin(job)
    if job.data == "hold":
        hold(job)
    if job.data == "chain":
        queen.complete(job, [Message("results", job.data)])
    say(f"end {job.data}")


async def handle_async(job):
    begin(job)
    await (asyncio.to_thread(hold, job) if job.data == "hold" else asyncio.sleep(0))
    if job.data == "chain":
        await queen.complete(job, [Message("results", job.data)])
    say(f"end {job.data}")


def call(handler):
    if command == "send":
        return queen.send_many(Message("jobs", str(number)) for number in range(int(numbers[0])))
    return queen.work("jobs", handler, group="workers", concurrency=int(numbers[0]), lease_seconds=int(numbers[1]))


try:
    asyncio.run(call(handle_async)) if style == "async" else call(handle)
except QueenError as error:
    sys.exit(f"error {error.code}")
