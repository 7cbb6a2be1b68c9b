#!/usr/bin/env python3
"""Fills a running cell with keys and pending timers; prints its start time, its memory and the cost of a call.

Usage: tests/bench/state.py [COUNT]    COUNT of each, default 1000000; the cell is that of QUEENCELL_HOME.

The script restarts the cell, and leaves its keys and timers there: take a cell that you can purge.
"""

import base64
import http.client
import json
import random
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

CELL = Path(__file__).resolve().parents[2] / "vm-cell.sh"
BATCH = 250
CALLERS = 16
CALLS = 8000
VALUE = "x" * 98
PAYLOAD = base64.b64encode(json.dumps(VALUE).encode()).decode()
DAY_MS = 86_400_000


def cell(*arguments):
    return subprocess.run([CELL, *arguments], check=True, stdout=subprocess.PIPE).stdout


def status():
    return json.loads(cell("status", "--json"))


def cpu_micros():
    return sum(process["cpuMicros"] for process in status()["processes"])


def connect():
    return http.client.HTTPConnection("127.0.0.1", PORT)


def call(connection, path, body=None):
    connection.request("POST" if body else "GET", path, body and json.dumps(body).encode(), HEADERS)
    answer = connection.getresponse()
    text = answer.read().decode()
    if answer.status != 200:
        sys.exit(f"{path}: {answer.status} {text}")
    return text


def metric(name):
    return float(re.search(rf"^{name} (.*)$", call(connect(), "/metrics/prometheus"), re.M)[1])


def measure(title, family, operation, count=CALLS, batch=1, done=lambda: True):
    """Sends operation(0) to operation(count - 1), and prints what one costs the whole cell."""

    def caller(number):
        connection = connect()
        for first in range(number * batch, count, CALLERS * batch):
            call(connection, "/api/v1/" + family, [operation(i) for i in range(first, min(count, first + batch))])

    cpu, commits, began = cpu_micros(), metric("queencell_commits_total"), time.monotonic()
    with ThreadPoolExecutor(CALLERS) as callers:
        list(callers.map(caller, range(CALLERS)))
    while not done():
        time.sleep(0.25)
    rate = count / (time.monotonic() - began)
    cpu, commits = cpu_micros() - cpu, metric("queencell_commits_total") - commits
    print(f"{title:42}{rate:7.0f}/s {cpu / count:5.0f} us {commits / count:6.3f} commits", flush=True)


def sizes():
    now = status()
    broker = next(process for process in now["processes"] if process["name"] == "broker")
    return f"broker {broker['residentBytes'] >> 20} MiB, database {now['postgres']['pg']['databaseBytes'] >> 20} MiB"


def restart(title):
    cell("down")
    began = time.monotonic()
    cell("up", "--no-build")
    print(f"{title}: up takes {time.monotonic() - began:.1f} s; {sizes()}", flush=True)
    cell("up", "--no-build", "--warm")


def get(number):
    return {"op": "get", "ns": "bench", "key": f"key-{number}"}


def put(number):
    return get(number) | {"op": "put", "value": VALUE, "ttlSeconds": 86_400}


def schedule(number, delay_ms=DAY_MS):
    key = f"timer-{number}"
    return {"op": "schedule", "queue": "bench", "timerKey": key, "delayMs": delay_ms, "txn": key, "payload": PAYLOAD}


def main(count):
    restart("empty")
    measure(f"put new keys, {BATCH} a call", "kv", put, count, BATCH)
    measure(f"schedule new timers, {BATCH} a call", "timers", schedule, count, BATCH)
    print("filled:", sizes())
    restart(f"{count} keys and timers")
    measure("warming up", "kv", lambda _: put(random.randrange(count)))
    measure("get a key in memory", "kv", lambda i: get(i % 100))
    measure("get a random key", "kv", lambda _: get(random.randrange(count)))
    measure("put a random key", "kv", lambda _: put(random.randrange(count)))
    measure("incr one counter", "kv", lambda _: get("counter") | {"op": "incr", "delta": 1, "forever": True})
    measure("reschedule a random timer", "timers", lambda _: schedule(random.randrange(count)))
    due = min(count, 50_000)
    measure(f"reschedule and fire, {BATCH} a call", "timers", lambda i: schedule(i, 0), due, BATCH,
            lambda: metric("queencell_timers_fired_total") >= due)


if len(sys.argv) > 2 or not all(argument.isdigit() and int(argument) > 0 for argument in sys.argv[1:]):
    sys.exit(__doc__)
PORT = status()["ports"]["broker"]
HEADERS = {"Authorization": "Bearer " + Path(status()["home"], "secrets/broker-token").read_text().strip()}
main(int(sys.argv[1]) if sys.argv[1:] else 1_000_000)
