"""The measured libraries: how each is installed, and how its program is run."""

# The older modules of ../peers have no types.
# mypy: allow-untyped-calls

import argparse
import contextlib
import os
import select
import shutil
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import host
import servers
import workloads

HERE = Path(__file__).resolve().parent
LANGUAGES = ["java", "node", "python"]
REPLY_SECONDS = 120
OWN = frozenset(workloads.ALL)
DEFAULTS = frozenset({"default", "1ms", "5ms", "30ms"})
COMMON = DEFAULTS | {"8", "64", "30ms-8", "sleep", "send", "latency"}


@dataclass(frozen=True)
class Library:
    """`name` selects an adapter in the language's program. A cell's library comes from `checkout`."""

    language: str
    name: str
    server: str
    workloads: frozenset[str] = COMMON
    jobs_per_round_trip: int = 1
    """An estimate, which only sizes a first run."""
    label: str = ""
    checkout: Path = servers.ROOT

    def __str__(self) -> str:
        return f"{self.language} {self.name} {self.label}".strip()

    def folder(self, work: Path) -> Path:
        """Checkouts may need different packages, so each has its own folder. In Java, its jar holds them."""
        if self.language == "java" or self.server != "cell":
            return work / self.language
        return work / f"{self.language}-queencell-{self.label}".rstrip("-")


ALL = [
    *(Library(language, "queencell", "cell", OWN, 250) for language in LANGUAGES),
    Library("java", "queencell-spring", "cell", frozenset({"default", "64", "partitions"}), 250),
    Library("java", "rabbitmq", "rabbitmq", COMMON, 250),
    Library("java", "db-scheduler", "postgres", DEFAULTS | {"send"}),
    Library("java", "db-scheduler-tuned", "postgres", frozenset({"8", "64", "30ms-8", "sleep"})),
    Library("node", "bullmq", "valkey"),
    Library("node", "graphile-worker", "postgres", COMMON | {"partitions"}),
    Library("node", "graphile-worker-tuned", "postgres", frozenset({"8", "64"})),
    Library("python", "dramatiq", "rabbitmq", COMMON, 16),
    Library("python", "pgqueuer", "postgres"),
]


def chosen(options: argparse.Namespace) -> list[Library]:
    """The libraries that the options name, each with its chosen workloads."""
    found = []
    for library in ALL:
        if library.language in options.languages and library.name in options.rows:
            own = replace(library, workloads=library.workloads & {case.key for case in options.cases})
            found.append(own)
            for label, checkout in options.libraries if own.name == "queencell" else []:
                found.append(replace(own, label=label, checkout=checkout, workloads=own.workloads & {*options.compare}))
    return [library for library in found if library.workloads]


def install(libraries: list[Library], work: Path) -> None:
    for folder, library in {library.folder(work): library for library in libraries}.items():
        folder.mkdir(exist_ok=True)
        {"java": install_java, "node": install_node, "python": install_python}[library.language](library, folder)


def install_java(_: Library, folder: Path) -> None:
    shutil.rmtree(folder)
    copy = ["dependency:copy-dependencies", "-DincludeScope=runtime", f"-DoutputDirectory={folder}/lib"]
    host.run("mvn", "-q", "-B", "-f", HERE / "java/pom.xml", *copy)
    checks = ["-proc:none", "-Xlint:all,-classfile,-path", "-Werror"]
    sources = (HERE / "java").rglob("*.java")
    javac = Path(servers.java()).with_name("javac")
    host.run(javac, *checks, "-cp", class_path(servers.ROOT), "-d", "classes", *sources, cwd=folder)


def class_path(checkout: Path) -> str:
    """The loader's jar holds the Java library, and all that it needs."""
    return f"classes:{checkout}/loader/target/loader.jar:{checkout}/client/spring-boot-starter/target/classes:lib/*"


def install_node(library: Library, folder: Path) -> None:
    shutil.copy(HERE / "node/program.mjs", folder)
    npm = ["npm", "install", "--prefix", folder, "--no-audit", "--no-fund", "--ignore-scripts"]
    if library.server == "cell":
        # npm keeps a copy that has the same version.
        shutil.rmtree(folder / "node_modules/queencell", ignore_errors=True)
        host.run(*npm, "--no-save", "--install-links", library.checkout / "client/typescript")
    else:
        shutil.copy(HERE / "node/package.json", folder)
        host.run(*npm)


def install_python(library: Library, folder: Path) -> None:
    if not (folder / "bin/pip").exists():
        host.run(sys.executable, "-m", "venv", folder)
    own, others = [library.checkout / "client/python"], ["-r", HERE / "python/requirements.txt"]
    host.run(folder / "bin/pip", "install", "-q", *(own if library.server == "cell" else others))


class Program:
    """A running producer or worker of one library. README.md has its commands."""

    def __init__(self, process: subprocess.Popen[bytes], log: Path) -> None:
        assert process.stdin and process.stdout
        self.pid, self.log = process.pid, log
        self.commands, self.replies = process.stdin.fileno(), process.stdout.fileno()
        self.unread = b""

    def tell(self, *words: object) -> None:
        os.write(self.commands, " ".join(map(str, words)).encode() + b"\n")

    def expect(self, word: str) -> list[float]:
        """Returns the numbers that follow the word."""
        return next_reply([self], word)

    def cpu_seconds(self) -> float:
        fields = Path(f"/proc/{self.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def next_reply(programs: list[Program], word: str) -> list[float]:
    """Waits for a line from any of the programs, which must begin with the word."""
    while not (program := next((each for each in programs if b"\n" in each.unread), None)):
        readable = select.select([each.replies for each in programs], [], [], REPLY_SECONDS)[0]
        if not readable:
            raise host.Failure(f"no '{word}' within {REPLY_SECONDS} s, so a job may be lost; see {programs[0].log}")
        for each in (each for each in programs if each.replies in readable):
            if not (more := os.read(each.replies, 4096)):
                raise host.Failure(f"the program has ended; see {each.log}")
            each.unread += more
    line, _, program.unread = program.unread.partition(b"\n")
    first, *numbers = line.decode().split()
    if first != word:
        raise host.Failure(f"expected '{word}', got '{line.decode()}'; see {program.log}")
    return [float(number) for number in numbers]


@contextlib.contextmanager
def started(library: Library, environment: dict[str, str], work: Path, role: str) -> Iterator[Program]:
    folder = library.folder(work)
    command = {
        "java": [servers.java(), "-Xmx1g", "-cp", class_path(library.checkout), "workerbench.Program"],
        "node": ["node", "program.mjs"],
        "python": [folder / "bin/python", HERE / "python/program.py"],
    }[library.language]
    log = work / f"{library} {role}.log".replace(" ", "-")
    with (
        log.open("w") as errors,
        subprocess.Popen(
            [*command, library.name],
            cwd=folder,
            env=os.environ | environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=errors,
        ) as process,
    ):
        try:
            program = Program(process, log)
            program.expect("up")
            yield program
        finally:
            process.kill()
