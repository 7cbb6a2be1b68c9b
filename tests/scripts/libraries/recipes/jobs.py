"""The handlers of the Python worker process, of the kind that KIND names. Each run leaves lines in the file `runs`."""

import asyncio
import os
import sys
import time
from pathlib import Path

import sentry_sdk
from queencell import Postpone


def note(line):
    with Path("runs").open("a") as runs:
        runs.write(f"{line}\n")


def query(name):
    with sys.modules["django.db"].connection.cursor() as cursor:
        cursor.execute("SELECT pg_terminate_backend(pg_backend_pid())" if name.startswith("drop") else "SELECT 1")


def begin(job):
    sentry_sdk.set_tag(job.data, "set")
    note(job.data)
    if job.data == "crash":
        os._exit(9)
    if job.data == "postpone":
        raise Postpone(3600)
    if job.data.startswith("fail"):
        raise RuntimeError(job.data)


def is_held(job):
    return job.data.startswith("slow") and not Path("go").exists()


def uses_django(job):
    return job.queue == "mails" and "connections" in sys.modules


def run(job):
    begin(job)
    if uses_django(job):
        query(job.data)
    while is_held(job):
        time.sleep(0.05)
    note(f"{job.data} done in {job.partition}")


async def run_async(job):
    await asyncio.sleep(0)
    begin(job)
    if uses_django(job):
        await sys.modules["asgiref.sync"].sync_to_async(query)(job.data)
    while is_held(job):  # noqa: ASYNC110 - another process ends the wait
        await asyncio.sleep(0.05)
    note(f"{job.data} done in {job.partition}")


def run_decorated(job):
    """Nothing shows that this handler is async until it is called."""
    return run_async(job)


send_mail, render = {"plain": (run, run), "async": (run_async, run_decorated)}[os.environ["KIND"]]
