#!/usr/bin/env python3
"""Runs the loader's standard shapes against the cell's broker and Queen MQ, each under 1 CPU and 4 GiB.

top     finds the highest rate of each shape, on one server after the other; skips the searches that --out has
soak    offers both servers one rate at the same time, and compares their CPU, memory and disk
report  only prints the tables of --out, and draws the chart
"""

# The older modules of this folder have no types.
# mypy: allow-untyped-calls

import argparse
import contextlib
import fcntl
import json
import os
import re
import resource
import signal
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import host
import partitions
import peers
import servers
import shape_results as results
from shape_results import CELL, Run, Sample

# These only set the slope of a first search.
FIRST_GUESSES = {"s3": 60_000, "s4": 60_000, "s5": 500, "s6": 50_000}
RAMP_TIMES_GUESS = 8
DRAIN_S = 120
# A long poll for each partition and group takes all of Queen MQ's CPU before the load begins.
QUEUE_WIDE_POPS = ["-final-targeted=false", "-intermediate-targeted=false"]
# By default, Queen MQ reads all partitions every 10 s for its statistics, which takes seconds with a million.
# Even with retention off, its retention sweeps would spend the search on the transaction ids of the first messages.
HOURLY_SCANS = dict.fromkeys(
    ["STATS_INTERVAL_MS", "RETAINED_BYTES_INTERVAL_MS", "QUEEN_HOTLIST_RESEED_FULL_MS", "RETENTION_INTERVAL"], "3600000"
)


@dataclass
class Target:
    """A running server, with its control group and the folder that holds its databases."""

    url: str
    group: str
    folder: Path
    has_partitions: bool = False

    def usage(self) -> Sample:
        """Memory leaves out the page cache and PostgreSQL's shared buffers, and disk leaves out the WAL."""
        files = {file.name: file for folder in host.cgroup_folders(self.group) for file in folder.iterdir()}
        stats = dict(line.split() for line in files["memory.stat"].open())
        cpu, memory = host.cpu_seconds(self.group), int(stats.get("total_rss") or stats["anon"])
        disk = 0
        for database in self.folder.glob("*/base/[0-9]*"):
            for file in os.scandir(database):
                with contextlib.suppress(FileNotFoundError):
                    disk += file.stat().st_size
        return {"cpuSeconds": cpu, "memoryMib": memory / 2**20, "diskMib": disk / 2**20}

    def is_idle(self) -> bool:
        before = self.usage()["cpuSeconds"]
        time.sleep(2)
        return self.usage()["cpuSeconds"] - before < 0.4


class Load:
    """One run of the loader, with a sample for each second of its load. Closing `stack` ends the loader."""

    def __init__(
        self, stack: contextlib.ExitStack, work: Path, target: Target, key: Run, rate: float, ramp: int, seconds: int
    ) -> None:
        self.target, self.seconds = target, seconds
        self.samples: list[Sample] = []
        self.folder = work / "loads" / f"{key['shape']}-{time.time_ns()}"
        self.folder.mkdir(parents=True)
        self.lock = stack.enter_context((self.folder / "lock").open("w"))
        fcntl.lockf(self.lock, fcntl.LOCK_EX)
        script = 'source tools/lib/shapes.sh; shape "$0"; echo "${SHAPE_OPTIONS[@]}"'
        flags = host.run("bash", "-c", script, key["shape"], cwd=servers.ROOT).split()
        flags += ["-pop-wait"] if key.get("longPolls") else []
        flags += QUEUE_WIDE_POPS if "cm" in flags and not key["byName"] else []
        if key["shape"] == "s6":
            # Retention would spend the search on the messages that created the partitions.
            flags += ["-rate", rate, "-queue", partitions.QUEUE, "-completed-retention", 0]
        else:
            flags += ["-rate-events", rate] if "cm" in flags else ["-rate", rate, "-queue", self.folder.name]
        flags += ["-url", target.url, "-ramp-sec", ramp, "-duration", seconds, "-drain", DRAIN_S, "-report", 1]
        flags += ["-out", self.folder, "-run-id", "load", "-while-locked", self.lock.name]
        log = stack.enter_context((self.folder / "load.stdout").open("w"))
        self.process = stack.enter_context(host.started(servers.ROOT / "loader.sh", *flags, stdout=log, stderr=log))

    def follow(self) -> bool:
        """Waits a moment, takes the new samples, and tells whether the loader still runs."""
        time.sleep(0.05)
        file = self.folder / "load-interval.csv"
        lines = file.read_text().split("\n") if file.exists() else []
        for line in lines[1 + len(self.samples) : -1]:
            row = dict(zip(lines[0].split(","), map(float, line.split(",")), strict=True))
            if row["seconds"] < self.seconds:
                self.samples.append(row | self.target.usage())
        return self.process.poll() is None

    def finish(self) -> Run:
        """Ends the load, and waits for the loader's verdict on every message."""
        self.lock.close()
        self.process.wait()
        (self.folder / "samples.json").write_text(json.dumps(self.samples))
        file = self.folder / "load.json"
        is_complete = file.exists() and len(self.samples) > results.WINDOW_SAMPLES
        return {"verdict": json.loads(file.read_text())["verdict"] if is_complete else None, "files": str(self.folder)}


class Comparison:
    """Both servers, and the file of results. A cell stays up and warm; Queen MQ starts anew for each load."""

    def __init__(self, options: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self.options, self.stack = options, stack
        self.rival = options.against[0] if options.against else f"Queen MQ {servers.QUEEN_MQ}"
        self.cells: dict[str, Target] = {}
        self.runs: list[Run] = [json.loads(line) for line in options.out.read_text().splitlines()]

    @contextlib.contextmanager
    def running(self, server: str, pool: int | None, shape: str) -> Iterator[Target]:
        port = self.options.port_base + (0 if server == CELL else peers.PORTS)
        place = argparse.Namespace(work=self.options.work, port_base=port, rows=[], overloads=[])
        if pool:
            peer = servers.QueenMq(place, pool, tenants=False)
            peer.install()
            if shape == "s6":
                peer.env |= HOURLY_SCANS
                snapshot = self.options.work / f"{peer.prefix.name}-{partitions.COUNT}-partitions"
                if not snapshot.exists():
                    with peers.start(place, peer):
                        partitions.create(f"http://{peer.address}")
                        peer.save(snapshot)
                peer.snapshot = snapshot
            with peers.start(place, peer) as group:
                target = Target(f"http://{peer.address}", group, peer.folder)
                if shape == "s6":
                    partitions.pop(target.url)
                    host.wait_for("the scans that follow a start and a first pop", target.is_idle)
                yield target
            return
        if server not in self.cells:
            cell = servers.Cell(place, *(("current", servers.ROOT) if server == CELL else self.options.against))
            group = self.stack.enter_context(peers.start(place, cell))
            [url] = re.findall("QUEENCELL_BROKER_URL='(.*)'", (cell.home / "cell.env").read_text())
            self.cells[server] = Target(url, group, cell.home)
        target = self.cells[server]
        if shape == "s6" and not target.has_partitions:
            partitions.create(target.url)
            host.wait_for("the cell to become idle", target.is_idle)
            target.has_partitions = True
        while shape == "s6" and partitions.pop(target.url):
            pass  # a failed search can leave messages behind
        os.sync()
        yield target

    def pools(self, server: str, earlier: list[Run]) -> list[int | None]:
        """The pool sizes to try: the best of the earlier searches, or else all. A cell has none."""
        if server == CELL or self.options.against:
            return [None]
        return [earlier[0]["pool"]] if earlier else list(self.options.pools)

    def record(self, run: Run) -> None:
        self.runs.append(run)
        with self.options.out.open("a") as file:
            print(json.dumps(run), file=file)
        rates = "".join(f", {key} {run[key]:.0f}/s" for key in ("held", "rate") if key in run)
        peers.say(f"{results.label(run)}: {run['verdict'] or 'the loader gave up'}{rates}; see {run['files']}")

    def search(self, key: Run, guess: float) -> None:
        """Raises the rate evenly, past `guess` after --seconds, until the server falls behind."""
        rate, ramp = round(RAMP_TIMES_GUESS * guess), RAMP_TIMES_GUESS * (self.options.seconds or 20)
        with self.running(key["server"], key["pool"], key["shape"]) as target, contextlib.ExitStack() as stack:
            load = Load(stack, self.options.work, target, key, rate, ramp, ramp + 1)
            while load.follow() and not results.is_overrun(load.samples):
                pass
            run = key | load.finish()
            self.record(run | (results.top(load.samples) if run["verdict"] else {}))

    def top(self) -> None:
        for shape in self.options.shapes or results.TITLES:
            for turn in range(1, self.options.rounds + 1):
                for server in (CELL, self.rival) if turn % 2 else (self.rival, CELL):
                    earlier = [run for run in results.counted(self.runs, shape, server) if run["round"] < turn]
                    guess = results.median(earlier, "rate") if earlier else 0
                    for pool in self.pools(server, earlier):
                        key = {"kind": "top", "round": turn, "shape": shape, "server": server, "pool": pool}
                        if not results.select(self.runs, **key):
                            key["byName"] = self.options.by_name
                            self.search(key, self.options.rate or guess or FIRST_GUESSES[shape])

    def soak(self, shape: str) -> None:
        tops = {server: results.counted(self.runs, shape, server) for server in (CELL, self.rival)}
        rate = self.options.rate or min(results.median(runs, "rate") if runs else 0 for runs in tops.values()) // 2
        if not rate:
            raise host.Failure(f"{self.options.out} lacks the top rates of {shape}; run `top` first, or pass --rate")
        seconds = self.options.seconds or 1800
        key = {"kind": "soak", "shape": shape, "began": time.time(), "offered": rate, "seconds": seconds}
        key |= {"longPolls": self.options.long_polls, "byName": self.options.by_name}
        pools = {server: self.pools(server, runs)[-1] for server, runs in tops.items()}
        with contextlib.ExitStack() as stack:
            targets = [stack.enter_context(self.running(server, pool, shape)) for server, pool in pools.items()]
            ramp = min(10, seconds // 4)
            loads = [Load(stack, self.options.work, target, key, rate, ramp, seconds) for target in targets]
            while sum(load.follow() for load in loads):
                pass
            for (server, pool), load in zip(pools.items(), loads, strict=True):
                run = key | {"server": server, "pool": pool} | load.finish()
                self.record(run | (results.steady(load.samples) if run["verdict"] else {}))


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add, whole = parser.add_argument, peers.whole
    add("command", choices=["top", "soak", "report"])
    add("--out", metavar="FILE", type=Path, required=True, help="file that results are added to")
    add("--chart", metavar="FILE", type=Path, help="SVG file for the rates of s3 and s4")
    add("--shapes", nargs="+", choices=results.TITLES, help="default: all for top, s3 for soak")
    add("--rounds", type=whole(1, 99), default=3, help="rounds of top (default: 3)")
    add("--pools", nargs="+", type=whole(2, 200), default=[16, 64], help="Queen MQ's pool sizes (default: 16 64)")
    add("--rate", type=whole(1, 10**7), help="top: the expected rate; soak: the rate (default: from --out)")
    add("--seconds", type=whole(1, 86_400), help="top: time to the expected rate (default: 20); soak: length (1800)")
    add("--long-polls", action="store_true", help="soak: consumers wait at the server, instead of polling every 2 ms")
    add("--by-name", action="store_true", help="s5: a consumer for each partition and group, instead of 64 per group")
    add("--against", metavar="LABEL=DIR", type=peers.checkout, help="a built checkout in place of Queen MQ")
    add("--work", metavar="DIR", type=Path, default=peers.WORK, help="programs and data (default: %(default)s)")
    add("--port-base", type=whole(1024, 65520), default=27000, help=f"first of {2 * peers.PORTS} ports (%(default)s)")
    options = parser.parse_args()
    if options.command != "report" and os.geteuid() != 0:
        parser.error("control groups need root; the servers run as unprivileged users")
    if options.command == "soak" and options.seconds and options.seconds < 10:
        parser.error("a soak takes at least 10 --seconds")
    options.work = options.work.resolve()
    return options


def main(options: argparse.Namespace) -> int:
    if options.command != "report":
        peers.take(options.work)
        options.out.touch()
        # s5 has up to 12,000 connections, and only a JVM raises this limit by itself.
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    with contextlib.ExitStack() as stack:
        comparison = Comparison(options, stack)
        if options.command == "top":
            comparison.top()
        elif options.command == "soak":
            for shape in options.shapes or ["s3"]:
                comparison.soak(shape)
    print(*results.tables(comparison.runs, comparison.rival), sep="\n", end="")
    if options.chart:
        options.chart.write_text(results.chart(comparison.runs, comparison.rival), encoding="utf-8")
    return 0 if all(run["verdict"] == "PASS" for run in comparison.runs) else 1


if __name__ == "__main__":
    for number in host.INTERRUPTS:
        signal.signal(number, signal.default_int_handler)
    try:
        sys.exit(main(parse_options()))
    except (host.Failure, OSError, json.JSONDecodeError) as problem:
        sys.exit(f"shapes.py: {problem}")
    except KeyboardInterrupt:
        peers.say("interrupted; --out keeps the finished runs")
        sys.exit(130)
