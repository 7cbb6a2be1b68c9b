#!/usr/bin/env python3
"""Gives one queue millions of finished partitions; prints the broker's live heap, and times a first push and a seek.

Usage: tests/bench/finished.py [COUNT]    default 5000000; the cell is that of QUEENCELL_HOME. Needs jcmd.

The script restarts the cell, and leaves its messages there: take a cell that you can purge.
"""

import http.client
import json
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

CELL = Path(__file__).resolve().parents[2] / "vm-cell.sh"
BATCH = 1000
PAGE_OUT_SECONDS = 160
RESTARTS = 3
SEEKS = 3
REVISITED = 100_000


def run(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


class Broker:
    def __init__(self) -> None:
        status = json.loads(run(CELL, "status", "--json"))
        self.process = next(one for one in status["processes"] if one["name"] == "broker")
        self.connection = http.client.HTTPConnection("127.0.0.1", status["ports"]["broker"])
        self.headers = {"Authorization": "Bearer " + Path(status["home"], "secrets/broker-token").read_text().strip()}

    def call(self, path: str, body: object = None, method: str = "GET") -> Any:
        data = json.dumps(body).encode() if body else None
        self.connection.request("POST" if body else method, "/api/v1/" + path, data, self.headers)
        response = self.connection.getresponse()
        text = response.read()
        if response.status >= 300:
            sys.exit(f"{path}: {response.status} {text!r}")
        return json.loads(text or "{}")

    def push(self, numbers: range, event: str) -> None:
        items = [{"queue": "orders", "partition": f"order-{n}", "transactionId": event, "payload": n} for n in numbers]
        if any(outcome["status"] != "queued" for outcome in self.call("push", {"items": items})):
            sys.exit("a message was not queued; the queue 'orders' must be new")

    def handle(self, start: int, end: int, event: str = "paid") -> None:
        for first in range(start, end, BATCH):
            numbers = range(first, min(end, first + BATCH))
            self.push(numbers, event)
            left = len(numbers)
            while left > 0:
                popped = self.call(f"pop/queue/orders?batch={BATCH}&partitions={BATCH}&autoAck=true")
                left -= len(popped.get("messages", []))

    def seek_back(self, order: int) -> None:
        """Prints how long a new group's seek to the last write of an order takes."""
        since = self.call(f"resources/queues/orders?partitionName=order-{order}")["partitions"][0]["newestMessage"]
        began = time.monotonic()
        self.call("consumer-groups/audit/queues/orders/seek", {"timestamp": since})
        queue = self.call("resources/queues")["queues"][0]
        print(f"seek back over {queue['messages']['pending']} messages: {time.monotonic() - began:.1f} s", flush=True)

    def live_heap_mb(self) -> float:
        return int(run("jcmd", str(self.process["pid"]), "GC.class_histogram").split()[-1]) / 1e6


def main(count: int) -> None:
    broker = Broker()
    for start, end in ((0, count // 10), (count // 10, count)):
        began = time.monotonic()
        broker.handle(start, end)
        rate = (end - start) / (time.monotonic() - began)
        stored = broker.call("resources/queues/orders?partitionLimit=1")["totals"]["total"]
        print(
            f"{end} partitions, {stored} messages, {rate:.0f}/s, live heap {broker.live_heap_mb():.1f} MB", flush=True
        )
    for restart in range(RESTARTS):
        run(CELL, "down")
        run(CELL, "up", "--no-build", "--warm")
        broker = Broker()
        began = time.monotonic()
        broker.push(range(restart, restart + 1), "shipped")
        print(
            f"first push after a restart, to a finished partition: {(time.monotonic() - began) * 1000:.0f} ms",
            flush=True,
        )
    for _ in range(SEEKS):
        broker.seek_back(count * 4 // 5)
    broker.call("consumer-groups/audit", method="DELETE")
    print("with a second message in some partitions:", flush=True)
    broker.handle(0, min(count, REVISITED), "delivered")
    time.sleep(PAGE_OUT_SECONDS)
    for _ in range(SEEKS):
        broker.seek_back(0)


if __name__ == "__main__":
    main(int(sys.argv[1]) if sys.argv[1:] else 5_000_000)
