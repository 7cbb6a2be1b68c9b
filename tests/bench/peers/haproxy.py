"""Compares the CPU of a cell's proxy with that of HAProxy, on the same requests to the same broker."""

import argparse
import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import host
import servers

PROGRAM = shutil.which("haproxy") or shutil.which("haproxy", path="/usr/sbin")

# Pairs of batch size and messages a second.
LOADS = [(1, 2_000), (1, 6_000), (100, 50_000)]

# The two take short turns, so that a drift of the machine's speed hits both alike.
TURNS = 3


class HaProxy(servers.Peer):
    """One thread that reuses its connections to the broker. It checks no key and counts nothing."""

    def __init__(self, options: argparse.Namespace, cell: servers.Cell, port: int) -> None:
        super().__init__(argparse.Namespace(work=options.work, port_base=port), "HAProxy", "haproxy")
        self.cell = cell

    def configure(self) -> tuple[str | Path, ...]:
        broker = re.findall("QUEENCELL_BROKER_URL='http://(.*)'", (self.cell.home / "cell.env").read_text())[0]
        settings = f"""
            global
              nbthread 1
              maxconn 2000
            defaults
              mode http
              http-reuse always
              timeout connect 5s
              timeout client 60s
              timeout server 60s
            listen cell
              bind {self.address}
              server broker {broker}
            """
        return str(PROGRAM), "-db", "-f", self.write("haproxy.cfg", settings)


def pid_of(group: str, word: str) -> int:
    """The process of a control group that has an argument with this ending, and is no supervisor."""
    for pid in host.processes(group):
        arguments = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
        if Path(arguments[0]).name in ("java", "haproxy") and any(one.endswith(word) for one in arguments):
            return int(pid)
    raise host.Failure(f"no process of {group} runs {word}")


def turns(
    options: argparse.Namespace, cell: servers.Cell, cell_group: str, port: int
) -> Iterator[tuple[dict[str, object], list[object]]]:
    """Yields the labels of each point, and the load program's options for it, while HAProxy runs."""
    haproxy = HaProxy(options, cell, port)
    with haproxy.running() as group:
        fronts = {
            "proxy": ["-system", "proxy", "-front-pid", pid_of(cell_group, "proxy.jar")],
            "haproxy": ["-system", "broker", "-via", haproxy.address, "-front-pid", pid_of(group, "haproxy.cfg")],
        }
        for batch, rate in LOADS:
            if batch not in options.batches:
                continue
            for turn in range(TURNS):
                for front, flags in fronts.items():
                    warm = max(1, options.warm / 3) if turn == 0 and front == "proxy" else 1
                    labels = {"row": cell.title, "batch": batch, "front": front}
                    yield labels, [*flags, "-home", cell.home, "-keep", "-batch", batch, "-rate", rate, "-warm", warm]
