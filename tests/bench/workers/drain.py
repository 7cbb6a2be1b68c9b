"""One measurement of workers.py: `drain.py SYSTEM QUEUE CONCURRENCY JOBS SECONDS` prints the jobs a second."""

import asyncio
import os
import sys
import time

import procrastinate
import psycopg
from queencell import AsyncQueen, Message

SYSTEM, QUEUE = sys.argv[1:3]
CONCURRENCY, JOBS, SECONDS = int(sys.argv[3]), int(sys.argv[4]), float(sys.argv[5])
WARM_UP_JOBS = 100
DATA = {"text": "x" * 100}
starts = []


async def handle(_job=None, **_data):
    starts.append(time.perf_counter())
    timed = len(starts) - 1 - WARM_UP_JOBS
    if timed > 0 and ((seconds := starts[-1] - starts[WARM_UP_JOBS]) >= SECONDS or len(starts) == JOBS):
        print(timed / seconds, flush=True)
        os._exit(0)


async def with_queencell():
    queen = AsyncQueen()
    await queen.declare(QUEUE, delivery="shared")
    await queen.send_many([Message(QUEUE, DATA) for _ in range(JOBS)])
    await queen.work(QUEUE, handle, concurrency=CONCURRENCY)


async def with_procrastinate():
    with psycopg.connect(dbname="postgres", autocommit=True) as admin:
        admin.execute("DROP DATABASE IF EXISTS bench_workers WITH (FORCE)")
        admin.execute("CREATE DATABASE bench_workers")
        admin.execute("ALTER DATABASE bench_workers SET synchronous_commit = on")
    app = procrastinate.App(connector=procrastinate.PsycopgConnector(conninfo="dbname=bench_workers"))
    task = app.task(name="handle", queue=QUEUE)(handle)
    async with app.open_async():
        await app.schema_manager.apply_schema_async()
        await task.batch_defer_async(*[DATA] * JOBS)
        await app.connector.execute_query_async("ANALYZE procrastinate_jobs")
        await app.run_worker_async(concurrency=CONCURRENCY, delete_jobs="successful")


asyncio.run(with_queencell() if SYSTEM == "queencell" else with_procrastinate())
