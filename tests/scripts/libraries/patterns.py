"""patterns.py PAGE: uses the functions of the patterns as the page has them, beyond the page's own examples."""

import asyncio
import re
import sys
import unittest
from pathlib import Path
from unittest.mock import patch

from queencell import AsyncQueen, Message, PermanentFailure, QueenError, RetryLater

from cell import Tenant, control_plane

FUNCTIONS = "".join(re.findall(r"^async def .*?(?=^\S)", Path(sys.argv.pop()).read_text(), re.M | re.S))
QUEUES = ["first", "second"]
IDS = ["order", "order #42", "order #43", "a/b", "..", "a/../order", "50% ü?"]
JOBS = [(queue, each) for queue in QUEUES for each in IDS]


class Patterns(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        tenant = Tenant()
        control_plane("PUT", f"clusters/{tenant.cluster_id}/overrides", {"max_req_per_sec": 500, "req_burst": 500})
        self.queen = await self.enterAsyncContext(AsyncQueen(key=tenant.key))
        self.printed = []
        self.page = {"queen": self.queen, "asyncio": asyncio, "Message": Message, "QueenError": QueenError}
        self.page["print"] = lambda *words: self.printed.append(" ".join(words))
        exec(FUNCTIONS, self.page)
        for queue in QUEUES:
            await self.queen.declare(queue, delivery="shared")

    async def send(self, data_of):
        return await self.queen.send_many(Message(queue, data_of(queue, each)) for queue, each in JOBS)

    async def work(self, handler):
        for queue in QUEUES:
            await self.queen.work(queue, handler, max_jobs=len(IDS))

    async def fail_and_replay(self, handler):
        async def fail(job):
            await handler(job)
            raise PermanentFailure

        with self.assertLogs("queencell"):
            await self.work(fail)
        for queue in QUEUES:
            for letter in (await self.queen.request("GET", f"dlq?queue={queue}"))["messages"]:
                await self.queen.request("POST", f"dlq/{letter['id']}/replay")

    async def test_a_fan_out_beyond_the_burst_ends_with_one_final_step(self):
        async def run_step(job):
            if job.data.get("number") == 7 and job.attempt == 1:
                raise RetryLater(0)
            if job.data["step"] == "join":
                frames_at_join[job.data["film"]] = sorted(frames[job.data["film"]])
            elif job.data["step"] == "frame":
                frames[job.data["film"]].append(job.data["number"])
            await self.page["run_step"](job)

        totals = {"empty": 0, "still": 1, "long": 101}
        frames, frames_at_join = {film: [] for film in totals}, {}
        for film, total in totals.items():
            await self.queen.send("first", {"step": "split", "film": film, "first": 0, "total": total})
        with self.assertLogs("queencell"):
            await self.queen.work("first", run_step, concurrency=5, until_empty=True)
        self.assertCountEqual(self.printed, [f"joining {film}" for film in totals])
        self.assertEqual(frames_at_join, {film: list(range(total)) for film, total in totals.items()})

    async def test_a_document_is_not_indexed_twice_at_once(self):
        for version in (1, 2):
            with patch.object(self.queen, "set_timer", wraps=self.queen.set_timer) as set_timer:
                await self.page["document_changed"](42, version)
            await self.queen.set_timer(*set_timer.call_args.args, **{**set_timer.call_args.kwargs, "delay_seconds": 0})
            while await self.queen.get_timer("indexing", "document/42"):  # noqa: ASYNC110 - the cell fires it
                await asyncio.sleep(0.1)
        popped = [await self.queen.request("GET", "pop/queue/indexing?batch=1&defaultDelivery=jobs") for _ in range(2)]
        self.assertEqual([job["data"]["version"] for each in popped if each for job in each["messages"]], [1])

    async def test_an_order_is_billed_once(self):
        await self.send(lambda _, each: each)
        await self.fail_and_replay(lambda _: asyncio.sleep(0))
        await self.work(self.page["bill"])
        self.assertEqual(self.printed, ["billed"] * len(IDS) + ["skipped"] * len(IDS))


unittest.main()
