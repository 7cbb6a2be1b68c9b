#!/usr/bin/env python3
"""Measures Queen Cell beside other queues, each alone under 1 CPU and 4 GiB.

  run      installs what is missing, finds the highest rate of each row, and prints the tables
  syncs    counts each server's syncs with strace while single messages arrive
  install  only installs the peers and the load program
  table    prints the tables of the points in --out
"""

import argparse
import contextlib
import fcntl
import itertools
import json
import os
import re
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

import haproxy
import host
import sends
import servers
import table

# SQS takes batches of at most ten, so its rows are measured apart.
EXTRA_ROWS = ["ordered", "sqs"]
ROWS = [row for row in ("proxy", "ack-and-pop", "broker", "library", "haproxy", *servers.PEERS) if row not in EXTRA_ROWS]
PORTS = 7
WORK = "/var/cache/queencell-peers"


def whole(least, most):
    def parse(text):
        if not text.isdecimal() or not least <= int(text) <= most:
            raise argparse.ArgumentTypeError(f"'{text}' is not a whole number from {least} to {most}")
        return int(text)

    return parse


def factor(text):
    if not re.fullmatch(r"[12](\.\d+)?|3", text):
        raise argparse.ArgumentTypeError(f"'{text}' is not a number from 1 to 3")
    return float(text)


def checkout(text):
    label, _, folder = text.partition("=")
    if not re.fullmatch(r"[\w.-]{1,40}", label) or not folder or not Path(folder, "vm-cell.sh").exists():
        raise argparse.ArgumentTypeError(f"'{text}' is not LABEL=DIR, with a word as LABEL and vm-cell.sh in DIR")
    return label, Path(folder).resolve()


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)

    def option(name, metavar, text, default=None, **more):
        shown = " ".join(map(str, default)) if isinstance(default, list) else default
        parser.add_argument(name, metavar=metavar, default=default, help=text + (f" (default: {shown})" if shown else ""), **more)

    parser.add_argument("command", choices=["run", "syncs", "install", "table"])
    option("--rows", "ROW", "rows to measure; there are also " + ", ".join(EXTRA_ROWS), ROWS, nargs="+", choices=ROWS + EXTRA_ROWS)
    option("--batches", "N", "batch sizes", [1, 100], nargs="*", type=whole(1, 1000))
    option("--in-flight", "N", "unconfirmed sends in the row library", [128, 2048], nargs="+", type=whole(sends.TENANTS, 30000))
    option("--overloads", "X", "multiples of its highest rate that a cell is offered", [1.5, 2.2], nargs="*", type=factor)
    option("--cells", "LABEL=DIR", "built checkouts to measure instead of this one", nargs="+", type=checkout)
    option("--pgmq-sql", "FILE", "pgmq-extension/sql/pgmq.sql from pgmq's sources", type=Path)
    option("--rounds", "N", "interleaved rounds", 1, type=whole(1, 99))
    option("--seconds", "N", "measured seconds of a point", 15, type=whole(1, 600))
    option("--points", "N", "least number of paced points in a search; 0 takes the rate of a closed loop", 4, type=whole(0, 20))
    option("--warm", "N", "seconds of full load before a JVM's first search", 60, type=whole(0, 600))
    option("--work", "DIR", "folder for programs and data", WORK, type=lambda text: Path(text).resolve())
    option("--out", "FILE", "file that points are added to, instead of a new one in --work", type=Path)
    option("--port-base", "N", f"first of {PORTS} ports on 127.0.0.1", 27000, type=whole(1024, 65530))
    options = parser.parse_args()
    if options.command == "table" and not options.out:
        parser.error("table needs --out")
    if options.command in ("run", "syncs") and os.geteuid() != 0:
        parser.error("control groups need root; the servers run as unprivileged users")
    if options.pgmq_sql and not options.pgmq_sql.is_file():
        parser.error(f"--pgmq-sql: {options.pgmq_sql} is not a file")
    options.out = options.out or options.work / time.strftime("points-%Y%m%d-%H%M%S.jsonl")
    return options


def say(text):
    print(time.strftime("%H:%M:%S"), text, file=sys.stderr)


def install(options):
    """Returns the servers of the chosen rows, ready to start."""
    if "haproxy" in options.rows and not haproxy.PROGRAM:
        say("The haproxy row is skipped: install your distribution's package of HAProxy.")
        options.rows = [row for row in options.rows if row != "haproxy"]
    cells = [servers.Cell(options, *cell) for cell in options.cells or [("current", servers.ROOT)]]
    chosen = [cell for cell in cells if cell.rows or {"library", "haproxy"} & set(options.rows)]
    for row in options.rows:
        if row == "pgmq" and not options.pgmq_sql:
            say("The pgmq row is skipped: name pgmq's own file pgmq-extension/sql/pgmq.sql with --pgmq-sql.")
        elif row in servers.PEERS:
            chosen.append(servers.PEERS[row](options))
    say(f"installing what is missing in {options.work}")
    host.run("go", "build", "-buildvcs=false", "-o", options.work / "bin/load", cwd=servers.HERE / "load", env=servers.GO_ENV)
    for server in chosen:
        server.install()
    return chosen


def start(options, server):
    for port in range(options.port_base, options.port_base + PORTS):
        try:
            socket.create_server(("127.0.0.1", port)).close()
        except OSError:
            raise host.Failure(f"port {port} is taken; choose another --port-base") from None
    say(f"starting {server.title}")
    os.sync()  # the previous server's writes must not delay this one
    return server.running()


def load(options, flags, on_point):
    with host.started(options.work / "bin/load", *flags, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                      env=os.environ | {"PEERS_PASSWORD": servers.PASSWORD}) as process:
        errors = ""
        for line in process.stdout:
            if line.startswith("{"):
                on_point(json.loads(line))
            else:
                errors += line
        if process.wait():
            raise host.Failure(errors.strip() or f"the load program ended with status {process.returncode}")


def record_points(options, labels, flags):
    """Adds the points of one run of the load program to the file, and tells whether the run succeeded."""
    return recorded(options, labels, lambda record: load(options, [*flags, "-seconds", options.seconds], record))


def recorded(options, labels, run):
    """The same for any function that passes points to its argument."""

    def record(point):
        with open(options.out, "a") as file:
            print(json.dumps(labels | point), file=file)
        say(point.get("error") or "  {kind:8} {rate:7}/s: delivered {deliveredPerSec}/s, p50 {p50Ms} ms, p99 {p99Ms} ms, "
            "cores: server {serverCores}, load {loadCores}, others {otherCores}".format(**point)
            + (", held" if point["held"] else ""))

    try:
        run(record)
        return True
    except host.Failure as failure:
        record({"kind": "error", "error": str(failure)})
        return False


def search(options, server, title, batch, warm):
    say(f"{title}, batch {batch}")
    labels = {"row": title, "batch": batch, "syncs": server.syncs, "search": time.time()}
    method = ["-search", options.points] if options.points else ["-closed-loop"]
    return record_points(options, labels, server.rows[title] + ["-batch", batch, *method, "-warm", max(1, warm)])


def compare_with_haproxy(options, cell, group):
    say(f"{cell.title}: its proxy and HAProxy in turn")
    with contextlib.closing(haproxy.turns(options, cell, group, options.port_base + PORTS - 1)) as turns:
        return all(record_points(options, labels, flags) for labels, flags in turns)


def send_singly(options, server, group, labels, layout, warm):
    """One point of the row library."""
    count = labels["inFlight"]
    say(f"{server.title}, {layout.title}, {count} in flight")
    labels = labels | {"row": server.title, "layout": layout.title}
    if isinstance(server, servers.RabbitMq):
        flags = ["-in-flight", count, "-queues", layout.rabbitmq_queues, "-warm", max(1, warm)]
        return record_points(options, labels, server.rows[server.title] + flags)
    point = (server.checkout, server.home, group, layout, count, round(warm), options.seconds)
    return recorded(options, labels, lambda record: record(sends.cell_point(*point)))


def print_tables(file):
    print(*table.tables(file), *sends.tables(file), sep="\n", end="")


def measure(options, chosen):
    """A row that fails does not stop the others, but it does set the exit status."""
    options.out.touch()
    say(f"points go to {options.out}")
    succeeded = True
    for turn, server in itertools.product(range(options.rounds), chosen):
        first, later = (options.warm, options.warm / 3) if server.warms_up else (options.warm / 10,) * 2
        searches = [(title, batch) for batch in options.batches for title in server.rows]
        try:
            with start(options, server) as group:
                for i, (title, batch) in enumerate(searches):
                    succeeded &= search(options, server, title, batch, first if i == 0 else later)
                if "library" in options.rows and isinstance(server, (servers.Cell, servers.RabbitMq)):
                    for i, (layout, count) in enumerate(itertools.product(sends.LAYOUTS, options.in_flight), len(searches)):
                        labels = {"round": turn, "inFlight": count}
                        succeeded &= send_singly(options, server, group, labels, layout, first if i == 0 else later)
                if "haproxy" in options.rows and isinstance(server, servers.Cell):
                    succeeded &= compare_with_haproxy(options, server, group)
        except host.Failure as failure:
            say(failure)
            succeeded = False
    print_tables(options.out)
    return 0 if succeeded else 1


def count_syncs(options, server):
    """Counts the syncs during 30 messages that are too far apart to share one."""
    title, flags = next(iter(server.rows.items()))
    trace, points = options.work / "syncs.strace", []
    with start(options, server) as group:
        pids = [f"-p{pid}" for pid in host.processes(group)]
        with host.started("strace", "-f", "-qq", "-ttt", "-e", "trace=fsync,fdatasync,msync", "-o", trace, *pids) as strace:
            load(options, [*flags, "-rate", 10, "-seconds", 3], points.append)
            if strace.poll() is not None:
                raise host.Failure("strace could not follow the server")
    times = [1000 * float(at) for at in re.findall(r"(\d+\.\d+) \w+sync\(", trace.read_text())]
    count = sum(points[0]["fromUnixMs"] <= at < points[0]["toUnixMs"] for at in times)
    print(f"{title}: {count} syncs during 30 messages", flush=True)


def take(work):
    """Makes the work folder, and locks it until this process ends."""
    os.umask(0o022)  # the servers' users read the programs
    work.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(work, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise host.Failure(f"another run uses {work}") from None


def main(options):
    if options.command == "table":
        print_tables(options.out)
        return 0
    take(options.work)
    chosen = install(options)
    if options.command == "syncs":
        for server in filter(lambda server: server.rows, chosen):
            count_syncs(options, server)
    return measure(options, chosen) if options.command == "run" else 0


if __name__ == "__main__":
    for number in host.INTERRUPTS:
        signal.signal(number, signal.default_int_handler)
    try:
        sys.exit(main(parse_options()))
    except (host.Failure, OSError, json.JSONDecodeError) as problem:
        sys.exit(f"peers.py: {problem}")
    except KeyboardInterrupt:
        say("interrupted; `peers.py table --out FILE` prints the rows that are complete")
        sys.exit(130)
