#!/usr/bin/env python3
"""Measures the workers of Queen Cell's libraries beside other job libraries. README.md has the method."""

# The older modules of ../peers have no types.
# mypy: allow-untyped-calls

import argparse
import contextlib
import itertools
import json
import os
import signal
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "peers"))

import backends
import figures
import host
import libraries
import peers
import workloads


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)

    def some(name: str, choices: list[str], text: str, default: list[str] | None = None) -> None:
        parser.add_argument(name, nargs="+", choices=choices, default=default or choices, metavar="NAME", help=text)

    def whole(name: str, least: int, most: int, default: int, text: str) -> None:
        parser.add_argument(name, type=peers.whole(least, most), default=default, metavar="N", help=text)

    some("--languages", libraries.LANGUAGES, "whose libraries to measure")
    some("--rows", list(dict.fromkeys(each.name for each in libraries.ALL)), "the libraries to measure")
    some("--workloads", list(workloads.ALL), "what each library runs, if it can")
    parser.add_argument(
        "--libraries",
        nargs="+",
        type=peers.checkout,
        default=[],
        metavar="LABEL=DIR",
        help="further built checkouts, whose libraries run against this checkout's cell",
    )
    some("--compare", list(workloads.ALL), "the workloads of --libraries", ["default", "send", "latency", "mixed"])
    whole("--seconds", 1, 60, 3, "about how long a point lasts")
    whole("--warm", 0, 600, 30, "seconds of jobs before the cell's first point; each Java client gets a tenth")
    whole("--rounds", 0, 9, 1, "0 only installs, and prints the tables of --out")
    whole("--port-base", 1024, 65500, 27000, f"first of {len(backends.KINDS) * peers.PORTS} ports on 127.0.0.1")
    parser.add_argument(
        "--work",
        type=lambda text: Path(text).resolve(),
        default="/var/cache/queencell-workers",
        metavar="DIR",
        help="folder for programs, data and logs",
    )
    parser.add_argument("--out", type=Path, metavar="FILE", help="adds the points to it, not to a new file in --work")
    options = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("control groups need root; the servers run as unprivileged users")
    options.out = options.out or options.work / time.strftime("points-%Y%m%d-%H%M%S.jsonl")
    return options


def measure(options: argparse.Namespace, benches: list[workloads.Bench]) -> None:
    """The libraries take turns at each workload, so that a drift of the machine's speed hits them alike."""
    for turn, key, bench in itertools.product(range(1, options.rounds + 1), options.workloads, benches):
        if key in bench.library.workloads and not bench.has_failed:
            with bench.reporting_failure():
                point = bench.point(key)
                peers.say(f"  round {turn}, {key}, {bench.library}: {point['rate']:,.0f}/s")
                with options.out.open("a") as file:
                    print(json.dumps(point), file=file)


def run(options: argparse.Namespace) -> bool:
    """Tells whether all libraries succeeded. One that fails does not stop the others."""
    chosen = libraries.chosen(options)
    servers = backends.named({library.server for library in chosen}, options)
    peers.say(f"installing what is missing in {options.work}; points go to {options.out}")
    libraries.install(chosen, options.work)
    for server in servers.values():
        server.install()
    options.out.touch()
    if not options.rounds:
        return True
    succeeded, cell_warm_s = True, options.warm
    with contextlib.ExitStack() as up:
        running = {name: up.enter_context(backends.running(server)) for name, server in servers.items()}
        for language in options.languages:
            with contextlib.ExitStack() as programs:
                benches = [
                    workloads.Bench(library, running[library.server], options, programs)
                    for library in chosen
                    if library.language == language
                ]
                for bench in benches:
                    with bench.reporting_failure():
                        bench.warm_up(max(cell_warm_s * bench.is_of_cell, options.warm / 10 * (language == "java")))
                    if bench.is_of_cell:
                        cell_warm_s = 0
                measure(options, benches)
            succeeded &= not any(bench.has_failed for bench in benches)
    return succeeded


def main() -> int:
    options = parse_options()
    peers.take(options.work)
    succeeded = run(options)
    points = [json.loads(line) for line in options.out.read_text().splitlines()]
    print(*figures.tables(points), sep="\n", end="")
    return 0 if succeeded else 1


if __name__ == "__main__":
    for number in host.INTERRUPTS:
        signal.signal(number, signal.default_int_handler)
    try:
        sys.exit(main())
    except (host.Failure, OSError) as problem:
        sys.exit(f"workers.py: {problem}")
    except KeyboardInterrupt:
        sys.exit(130)
