#!/usr/bin/env python3
"""Prints the jobs a second of one worker: the TypeScript library beside BullMQ, and Python's beside procrastinate.

Each worker drains a backlog of jobs that do nothing. The libraries are those of this checkout, on a `shared` queue
through the proxy. Redis has `appendfsync always` and no CPU cap; procrastinate has a database on the cell's PostgreSQL.
Both peers delete finished jobs. Keep --work on the cell's disk.

The cell must run with plain HTTP and its own PostgreSQL, after `loader.sh -mode provision -tenants 1`. The script
leaves its queues and that database there: take a cell that you can purge. It needs npm, and redis-server or micromamba.
"""

import argparse
import json
import os
import secrets
import shlex
import shutil
import statistics
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
PIP = ["httpx==0.28.1", "sniffio==1.3.1", "procrastinate==3.10.0", "psycopg[binary]==3.3.11"]
NPM = ["bullmq@6.9.0", "ioredis@5"]
PEERS = {"node": "bullmq", "python": "procrastinate"}
BACKLOG_BY_CONCURRENCY = {1: 4_000, 20: 12_000}


def install(work):
    """Returns the path of redis-server."""
    redis = shutil.which("redis-server") or work / "redis/bin/redis-server"
    if not Path(redis).exists():
        subprocess.run(
            ["micromamba", "create", "-qy", "-p", work / "redis", "-c", "conda-forge", "redis-server"], check=True
        )
    if not (work / "venv").exists():
        subprocess.run([sys.executable, "-m", "venv", work / "venv"], check=True)
    subprocess.run([work / "venv/bin/pip", "--disable-pip-version-check", "-q", "install", *PIP], check=True)
    subprocess.run(["npm", "install", "--prefix", work, "--silent", "--no-audit", "--ignore-scripts", *NPM], check=True)
    shutil.copytree(ROOT / "client/typescript", work / "node_modules/queencell", dirs_exist_ok=True)
    shutil.copy(HERE / "drain.mjs", work)
    return redis


def environment(home):
    cell = dict(
        word.split("=", 1) for word in shlex.split((home / "cell.env").read_text(), comments=True) if "=" in word
    )
    return os.environ | {
        "QUEEN_URL": cell["QUEENCELL_PROXY_URL"],
        "QUEEN_KEY": json.loads((home / "tenants.json").read_text())[0]["apiKey"],
        "PYTHONPATH": str(ROOT / "client/python"),
        "PGHOST": "127.0.0.1",
        "PGPORT": cell["QUEENCELL_PORT_PG"],
        "PGUSER": cell["QUEENCELL_PG_USER"],
        "PGPASSWORD": Path(cell["QUEENCELL_PG_PASSWORD_FILE"]).read_text().strip(),
        "REDIS_PASSWORD": secrets.token_hex(16),
    }


def compare(options, env):
    programs = {"node": ["node", "drain.mjs"], "python": [options.work / "venv/bin/python", HERE / "drain.py"]}

    def rate(language, system, concurrency):
        arguments = [
            system,
            f"q{secrets.token_hex(6)}",
            concurrency,
            BACKLOG_BY_CONCURRENCY[concurrency],
            options.seconds,
        ]
        return float(
            subprocess.check_output([*programs[language], *map(str, arguments)], env=env, cwd=options.work, timeout=120)
        )

    for concurrency in [*BACKLOG_BY_CONCURRENCY] * options.warm_rounds:
        rate("node", "queencell", concurrency)
    pairs = defaultdict(list)
    for _ in range(options.rounds):
        for language, peer in PEERS.items():
            for concurrency in BACKLOG_BY_CONCURRENCY:
                pairs[peer, concurrency].append([rate(language, system, concurrency) for system in ("queencell", peer)])
    print("| peer | concurrency | Queen Cell, jobs/s | peer, jobs/s | ratio (range) |\n" + "| --- " * 5 + "|")
    for (peer, concurrency), rounds in pairs.items():
        own, other = map(statistics.median, zip(*rounds, strict=True))
        ratios = [ours / theirs for ours, theirs in rounds]
        ratio = f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"
        print(f"| {peer} | {concurrency} | {own:.0f} | {other:.0f} | {ratio} |")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("home", type=Path, help="of the cell")
    parser.add_argument("--work", type=Path, default=Path.home() / ".cache/queencell/workers", help="for the peers")
    parser.add_argument("--redis-port", default="16379")
    parser.add_argument("--seconds", type=float, default=3, help="of one measurement, at most")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--warm-rounds", type=int, default=4, help="for the cell's JIT compiler")
    options = parser.parse_args()
    options.work = options.work.resolve()
    options.work.mkdir(parents=True, exist_ok=True)
    env = environment(options.home) | {"REDIS_PORT": options.redis_port}
    server = install(options.work)
    settings = f"bind 127.0.0.1\nport {options.redis_port}\nrequirepass {env['REDIS_PASSWORD']}\n"
    with (
        tempfile.TemporaryDirectory(dir=options.work) as data,
        subprocess.Popen([server, "-"], cwd=data, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as redis,
    ):
        try:
            redis.stdin.write(settings + 'appendonly yes\nappendfsync always\nsave ""\n')
            redis.stdin.close()
            if not any("Ready to accept" in line for line in redis.stdout):
                sys.exit(f"Redis did not start on port {options.redis_port}")
            compare(options, env)
        finally:
            redis.terminate()


if __name__ == "__main__":
    main()
