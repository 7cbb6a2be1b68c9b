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

sys.path.append(str(Path(__file__).resolve().parents[1]))
sys.path.append(str(Path(__file__).resolve().parents[1] / "peers"))

import backends
import figures
import host
import libraries
import peers
import points
import workloads

round_trip = peers.whole(0, workloads.ROUND_TRIP_MS_MAX)


def workload(text: str) -> tuple[str, list[int]]:
    key, has_own, round_trips = text.partition("@")
    if key not in workloads.ALL:
        raise argparse.ArgumentTypeError(f"'{key}' is none of {', '.join(workloads.ALL)}")
    return key, [round_trip(ms) for ms in round_trips.split(",")] if has_own else []


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)

    def some(name: str, choices: list[str], text: str, default: list[str] | None = None) -> None:
        parser.add_argument(name, nargs="+", choices=choices, default=default or choices, metavar="NAME", help=text)

    def whole(name: str, least: int, most: int, default: int, text: str) -> None:
        parser.add_argument(name, type=peers.whole(least, most), default=default, metavar="N", help=text)

    some("--languages", libraries.LANGUAGES, "whose libraries to measure")
    some("--rows", list(dict.fromkeys(each.name for each in libraries.ALL)), "the libraries to measure")
    parser.add_argument(
        "--workloads",
        nargs="+",
        type=workload,
        default=[(key, []) for key in workloads.ALL],
        metavar="NAME[@MS,…]",
        help="what each library runs, if it can; round trips after the @ replace --round-trips for that workload",
    )
    parser.add_argument(
        "--round-trips",
        nargs="+",
        type=round_trip,
        default=[0],
        metavar="MS",
        help="between each client and its server; 0 is plain loopback",
    )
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
    options.cases = [workloads.Case(key, ms) for key, own in options.workloads for ms in own or options.round_trips]
    options.out = options.out or options.work / time.strftime("points-%Y%m%d-%H%M%S.jsonl")
    return options


def warm_up(options: argparse.Namespace, benches: list[points.Bench]) -> None:
    first_of_cell = next((bench for bench in benches if bench.is_of_cell), None)
    for bench in benches:
        client_seconds = options.warm / 10 if bench.library.language == "java" else 0
        with bench.reporting_failure():
            bench.warm_up(options.warm if bench is first_of_cell else client_seconds, options.cases)


def measure(options: argparse.Namespace, benches: list[points.Bench]) -> None:
    """The libraries take turns at each case, so that a drift of the machine's speed hits them alike."""
    run_id = time.time_ns()  # --out may hold the rounds of other runs
    for turn, case, bench in itertools.product(range(1, options.rounds + 1), options.cases, benches):
        if case.key in bench.library.workloads and not bench.has_failed:
            with bench.reporting_failure():
                point = bench.point(case) | {"round": f"{run_id}-{turn}"}
                peers.say(f"  round {turn}, {case}, {bench.library}: {point['rate']:,.0f}/s")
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
    with backends.running(servers) as running, contextlib.ExitStack() as programs:
        benches = [points.Bench(library, running[library.server], options, programs) for library in chosen]
        warm_up(options, benches)
        measure(options, benches)
    return not any(bench.has_failed for bench in benches)


def main() -> int:
    options = parse_options()
    peers.take(options.work)
    succeeded = run(options)
    measured = [json.loads(line) for line in options.out.read_text().splitlines()]
    print(*figures.tables(measured), sep="\n", end="")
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
