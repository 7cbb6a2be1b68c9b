#!/usr/bin/env python3
"""Measures a queue with a partition for each entity, with random UUIDs as names and transaction ids.

The script brings up its own cell of 1 CPU and 2 GiB from the built jars, and needs jcmd. Each part has a new tenant on
`pro` with its rates lifted. Each phase prints its rate, and the latency of a quiet neighbour.

  backlog     an unconsumed message for each entity: live heap at a tenth and at the end, kill -9, then a drain
  reminders   the same with a delayed message each, in a `shared` queue
  replay      a group seeks back over finished entities; with --against, also in a cell of that checkout
  returning   the CPU time of pushes to paged-out entities, with transaction ids and without
  widths      the CPU time of draining a paged-out backlog, by pops of 1000 and of 10; with --against, also there
  turns       up to 100,000 entities with five messages each, a tenth of them failing, beside a producer that goes on:
              the longest wait of a partition in laps, and for each lap its CPU time and the heap after a full GC

The exit status is 1 if a message was refused, reordered or not delivered, if a partition waited for more than two laps,
or if the neighbour saw an error.
"""

import argparse
import contextlib
import itertools
import math
import signal
import statistics
import sys
import threading
import time
import uuid
from collections import deque
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bench_cell import PATIENCE_SECONDS, BenchError, Cell, Client, new_cell

PARTS = ("backlog", "reminders", "replay", "returning", "widths", "turns")
WIDTH = 1000
RETURNING_WIDTH = 100
RETURNING_MAX = 40_000
NEIGHBOUR_PAUSE_SECONDS = 0.1
NARROW_WIDTH = 10
WIDTHS_MAX = 30_000
TURNS_MAX = 100_000
TURNS_MESSAGES = 5
TURNS_LAPS = 3
WAIT_LAPS_MAX = 2


def new_names(count: int) -> list[str]:
    return [str(uuid.uuid4()) for _ in range(count)]


def batches(names: list[str], size: int = WIDTH) -> list[list[str]]:
    return [names[first : first + size] for first in range(0, len(names), size)]


def rates_by_tenth(began: float, progress: list[tuple[float, int]]) -> list[float]:
    """The rate of each tenth of the calls; empty with fewer than ten calls."""
    rates = []
    for i in range(10 if len(progress) >= 10 else 0):
        calls = progress[i * len(progress) // 10 : (i + 1) * len(progress) // 10]
        rates.append(sum(count for _, count in calls) / (calls[-1][0] - began))
        began = calls[-1][0]
    return rates


class Orders:
    """A new tenant's queue with one subscribed group. A message's payload is its partition's name."""

    def __init__(self, cell: Cell, **options: str | int) -> None:
        self.client = cell.new_tenant()
        self.client.call("configure", {"queue": "orders", "options": options})
        self.first = new_names(1)
        self.progress: list[tuple[float, int]] = []  # when each push or pop ended, and how many messages it moved
        self.finish(self.first)

    def push(self, names: list[str], with_ids: bool = True, **fields: int) -> None:
        items = [{"queue": "orders", "partition": name, "payload": name, **fields} for name in names]
        if with_ids:
            items = [{**item, "transactionId": str(uuid.uuid4())} for item in items]
        for outcome in self.client.call("push", {"items": items}):
            if outcome["status"] == "failed":
                raise BenchError(f"a push failed: {outcome}")
        self.progress.append((time.monotonic(), len(names)))

    def pop(self, wait: bool = True, width: int = WIDTH) -> list[str]:
        group = "consumerGroup=workers&subscriptionMode=all&autoAck=true"
        size = f"batch={width}&partitions={width}&wait={str(wait).lower()}&timeout=1000"
        messages = self.client.call(f"pop/queue/orders?{group}&{size}").get("messages", [])
        self.progress.append((time.monotonic(), len(messages)))
        return [message["data"] for message in messages]

    def drain(self, names: list[str], width: int = WIDTH) -> None:
        """Pops until each of these entities has had exactly one message."""
        missing = set(names)
        progressed = time.monotonic()
        while missing:
            for name in self.pop(width=width):
                if name not in missing:
                    raise BenchError(f"{name} was delivered once too often")
                missing.remove(name)
                progressed = time.monotonic()
            if time.monotonic() - progressed > PATIENCE_SECONDS:
                raise BenchError(f"{len(missing)} of {len(names)} messages were not delivered")

    def finish(self, names: list[str]) -> None:
        for some in batches(names):
            self.push(some)
            self.drain(some)


class Turns:
    """Serves one message of an entity at a time, and measures how long each entity waits for its turn.

    A lap has one turn for each entity. None of them runs out of messages.
    """

    def __init__(self, orders: Orders, names: list[str]) -> None:
        self.client, self.failing = orders.client, set(names[::10])
        self.pending: dict[str, deque[int]] = {name: deque() for name in names}
        self.served_at = dict.fromkeys(names, 0)
        self.numbers, self.next_names = itertools.count(), itertools.cycle(names)
        self.turns = self.longest_wait = 0

    def produce(self, count: int) -> None:
        """Writes to the next entities, always in the same order."""
        pushed = list(zip(itertools.islice(self.next_names, count), self.numbers, strict=False))
        items = [{"queue": "orders", "partition": name, "payload": n, "transactionId": str(n)} for name, n in pushed]
        if any(outcome["status"] == "failed" for outcome in self.client.call("push", {"items": items})):
            raise BenchError("a push failed")
        for name, number in pushed:
            self.pending[name].append(number)

    def work(self) -> int:
        """Returns the number of turns."""
        query = f"consumerGroup=workers&batch={WIDTH}&partitions={WIDTH}&wait=true&timeout=30000"
        acks = []
        for message in self.client.call(f"pop/queue/orders?{query}").get("messages", []):
            name = message["partition"]
            if message["data"] != self.pending[name][0]:
                raise BenchError(f"{name} is out of order")
            if name not in self.failing:
                self.pending[name].popleft()
            self.turns += 1
            self.longest_wait = max(self.longest_wait, self.turns - self.served_at[name])
            self.served_at[name] = self.turns
            ids = {key: message[key] for key in ("transactionId", "partitionId", "leaseId")}
            # Without retriesPerMessage, a failed message would in the end get a pop of its own.
            acks.append({**ids, "status": "failed" if name in self.failing else "completed", "retriesPerMessage": True})
        if not acks:
            raise BenchError("a pop got nothing from the backlog")
        self.client.call("ack/batch", {"consumerGroup": "workers", "acknowledgments": acks})
        return len(acks)

    def longest_wait_laps(self) -> float:
        return max(self.longest_wait, self.turns - min(self.served_at.values())) / len(self.served_at)


class Bench:
    """The parts, on one cell."""

    def __init__(self, cell: Cell, options: argparse.Namespace) -> None:
        self.cell, self.options = cell, options
        self.neighbour: Client = Orders(cell).client
        self.rates: dict[str, float] = {}
        self.micros_by_width: dict[int, float] = {}
        self.errors: list[str] = []

    def probe(self, done: threading.Event) -> str:
        """Times the neighbour's pushes until a phase is done."""
        seconds: list[float] = []
        errors_before = len(self.errors)
        while not seconds or not done.wait(NEIGHBOUR_PAUSE_SECONDS):
            began = time.monotonic()
            try:
                (outcome,) = self.neighbour.once("push", {"items": [{"queue": "orders", "payload": 0}]})
                if outcome["status"] != "queued":
                    raise BenchError(outcome)
            except BenchError as error:
                self.errors.append(f"the neighbour: {error}")
            seconds.append(time.monotonic() - began)
        p99 = sorted(seconds)[math.ceil(0.99 * len(seconds)) - 1]
        return f"p99 {p99 * 1000:.0f} ms of {len(seconds)} pushes, {len(self.errors) - errors_before} errors"

    @contextlib.contextmanager
    def phase(self, title: str, orders: Orders, count: int) -> Iterator[None]:
        done = threading.Event()
        orders.client.retries = 0
        orders.progress.clear()
        with ThreadPoolExecutor(1) as pool:
            probed, began = pool.submit(self.probe, done), time.monotonic()
            try:
                yield
                self.rates[title] = count / (time.monotonic() - began)
            finally:
                done.set()
        say(f"{title}: {count} messages, {self.rates[title]:.0f}/s, {orders.client.retries} retries")
        if rates := rates_by_tenth(began, orders.progress):
            say(f"  slowest and fastest tenth: {min(rates):.0f}/s, {max(rates):.0f}/s")
        say(f"  neighbour: {probed.result()}")

    def hold(self, title: str, orders: Orders, delay_seconds: int = 0) -> None:
        """Stores a message for each entity, kills the broker, and drains them. Delayed ones fall due together."""
        names = new_names(self.options.count)
        due, tenth, heaps = time.monotonic() + delay_seconds, len(names) // 10, []
        for stage in names[:tenth], names[tenth:]:
            with self.phase(f"{title}, push", orders, len(stage)):
                for some in batches(stage):
                    if delay_seconds:
                        self.remind(orders, some, due)
                    else:
                        orders.push(some)
            time.sleep(self.options.settle)
            # An unloaded tenant would take no heap.
            orders.client.call("resources/queues/orders?partitionLimit=1")
            heaps.append(self.cell.live_heap_mb())
        low, high = heaps
        say(f"{title}, live heap: {low:.1f} MB at {tenth}, {high:.1f} MB at {len(names)}, ratio {high / low:.2f}")
        self.cell.kill_broker()
        self.neighbour.call("resources/queues")
        time.sleep(max(0, due - time.monotonic()))
        with self.phase(f"{title}, drain after kill -9", orders, len(names)):
            orders.drain(names)

    def remind(self, orders: Orders, names: list[str], due: float) -> None:
        """Pushes delayed messages beside a worker that polls."""
        left = math.ceil(due - time.monotonic())
        if left <= self.options.settle:
            raise BenchError("the reminders would be due before the heap is measured; raise --delay")
        orders.push(names, delaySeconds=left)
        if orders.pop(wait=False):
            raise BenchError("a reminder was delivered early")

    def backlog(self) -> None:
        self.hold("backlog", Orders(self.cell))

    def reminders(self) -> None:
        delay = self.options.delay or 30 + 2 * self.options.settle + self.options.count // 2000
        self.hold("reminders", Orders(self.cell, delivery="shared"), delay)

    def replay(self, count: int = 0) -> None:
        orders, names = Orders(self.cell), new_names(count or self.options.count)
        orders.finish(names)
        # After a restart no message is cached, whatever the count.
        time.sleep(self.options.settle)
        self.cell.kill_broker()
        self.neighbour.call("resources/queues")
        orders.client.call("consumer-groups/workers/queues/orders/seek", {"timestamp": "1970-01-02T00:00:00Z"})
        with self.phase("replay", orders, len(names)):
            orders.drain(orders.first + names)

    def returning(self) -> None:
        """Rounds with and without ids alternate, and the first two only warm up."""
        orders, names = Orders(self.cell), new_names(min(self.options.count, RETURNING_MAX))
        # The newest partitions stay in memory, and do not return.
        orders.finish(names + new_names(WIDTH))
        time.sleep(self.options.settle)
        size = len(names) // 10
        micros = []
        for number, returned in enumerate(batches(names, size)[:10]):
            began = self.cell.cpu_seconds()
            for some in batches(returned, RETURNING_WIDTH):
                orders.push(some, with_ids=number % 2 == 0)
            micros.append((self.cell.cpu_seconds() - began) * 1e6 / size)
            orders.drain(returned)
        keyed, plain = statistics.mean(micros[2::2]), statistics.mean(micros[3::2])
        say(f"returning, CPU per message: {keyed:.0f} µs with an id, {plain:.0f} µs without, ratio {keyed / plain:.2f}")

    def widths(self) -> None:
        """The first round only warms up."""
        for width in NARROW_WIDTH, WIDTH, NARROW_WIDTH:
            orders, names = Orders(self.cell), new_names(min(self.options.count, WIDTHS_MAX))
            # Without a recent pop, the backlog is paged out.
            time.sleep(10)
            for some in batches(names):
                orders.push(some)
            time.sleep(self.options.settle)
            began = self.cell.cpu_seconds()
            orders.drain(names, width)
            micros = (self.cell.cpu_seconds() - began) * 1e6 / len(names)
            say(f"widths, CPU per message in pops of {width}: {micros:.0f} µs")
            self.micros_by_width[width] = micros

    def turns(self) -> None:
        orders = Orders(self.cell, delivery="ordered", partitionConcurrency=1, retryDelay=1000, retryLimit=100)
        count = min(self.options.count, TURNS_MAX)
        turns = Turns(orders, new_names(count))
        for _ in range(TURNS_MESSAGES * count // WIDTH):
            turns.produce(WIDTH)
        heaps = [self.cell.live_heap_mb()]
        for lap in range(1, TURNS_LAPS + 1):
            began = self.cell.cpu_seconds()
            with self.phase(f"turns, lap {lap}", orders, count):
                while turns.turns < lap * count:
                    turns.produce(turns.work())
            say(f"  CPU per turn, with its push and ack: {(self.cell.cpu_seconds() - began) * 1e6 / count:.0f} µs")
            heaps.append(self.cell.live_heap_mb())
        # Peaks are compared, since the heap drops whenever a queue over its share pages out half of its partitions.
        half = len(heaps) // 2
        say(f"turns, live heap at the start and after each lap: {', '.join(f'{mb:.0f}' for mb in heaps)} MB")
        say(f"turns, peak of the later half to that of the earlier half: {max(heaps[half:]) / max(heaps[:half]):.2f}")
        say(f"turns, longest wait: {turns.longest_wait_laps():.2f} laps")
        if turns.longest_wait_laps() > WAIT_LAPS_MAX:
            raise BenchError(f"a partition waited for more than {WAIT_LAPS_MAX} laps")


def say(line: str) -> None:
    print(line, flush=True)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("count", nargs="?", type=int, default=1_000_000, help="entities, at least 1000 (default: %(default)s)")
    add("--parts", nargs="+", choices=PARTS, default=PARTS, help="default: all")
    add("--against", type=Path, metavar="CHECKOUT", help="a built checkout to compare the drains and the widths with")
    add("--against-count", type=int, default=30_000, help="the most entities of that replay (default: %(default)s)")
    add("--delay", type=int, help="seconds until the reminders are due (default: enough for 2000 pushes a second)")
    add("--settle", type=int, default=5, help="seconds of rest after the pushes (default: %(default)s)")
    add("--port-base", type=int, default=27100, help="the first of the cell's six ports (default: %(default)s)")
    options = parser.parse_args()
    if options.count < WIDTH:
        parser.error(f"count must be at least {WIDTH}")
    return options


def compare(own: Bench, other: Bench) -> None:
    """Runs the parts that have a counterpart in another checkout's cell."""
    drains = {title: rate for title, rate in own.rates.items() if "drain" in title or title == "replay"}
    if drains:
        other.replay(min(own.options.count, own.options.against_count))
    for title, rate in drains.items():
        say(f"{title}: {rate / other.rates['replay']:.1f} times the rate of that replay")
    if own.micros_by_width:
        other.widths()
    for width, micros in own.micros_by_width.items():
        say(f"pops of {width}: {micros / other.micros_by_width[width]:.2f} times the CPU time of that checkout")


def main(options: argparse.Namespace) -> None:
    with new_cell(Path(__file__).resolve().parents[2], options.port_base) as cell:
        bench = Bench(cell, options)
        for part in options.parts:
            try:
                getattr(bench, part)()
            except BenchError as error:
                say(f"{part} failed: {error}")
                bench.errors.append(f"{part}: {error}")
    if options.against:
        say(f"{options.against}:")
        with new_cell(options.against, options.port_base) as cell:
            compare(bench, Bench(cell, options))
    if bench.errors:
        sys.exit(f"{len(bench.errors)} errors; the first: {bench.errors[0]}")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    main(parse())
