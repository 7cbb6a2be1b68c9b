"""The jobs of the Python recipe. Each run leaves a line in the file `runs`."""

import os
import time
from pathlib import Path

import sentry_sdk
from django.db import connection


def note(line):
    with Path("runs").open("a") as runs:
        runs.write(f"{line}\n")


def run(name):
    note(name)
    while name.startswith("slow") and not Path("go").exists():
        time.sleep(0.05)
    note(f"{name} done")


def render(name):
    if name == "crash":
        os._exit(9)
    run(name)


def send_mail(job):
    sentry_sdk.set_tag(job.data, "set")
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_terminate_backend(pg_backend_pid())" if job.data.startswith("drop") else "SELECT 1")
    run(job.data)
