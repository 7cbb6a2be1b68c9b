"""patterns.py PAGE: uses the functions of the patterns as the page has them, beyond the page's own examples."""

import asyncio
import re
import sys
import unittest
from collections import defaultdict
from pathlib import Path
from unittest.mock import patch

from queencell import AsyncQueen, Message, PermanentFailure, Queen, QueenError, RetryLater

from cell import Tenant, control_plane

PAGE = Path(sys.argv.pop()).read_text()
EXAMPLES = "".join(re.findall(r"^```python\n.*?^```\n", PAGE, re.M | re.S))
FUNCTIONS = "".join(re.findall(r"^(?:async )?def .*?(?=^\S)", EXAMPLES, re.M | re.S))
QUEUES = ["first", "second"]
IDS = ["order", "order #42", "order #43", "a/b", "..", "a/../order", "50% ü?"]
JOBS = [(queue, each) for queue in QUEUES for each in IDS]


class Patterns(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.tenant = Tenant()
        rates = {"max_req_per_sec": 500, "req_burst": 500, "max_msgs_per_sec": 500}
        control_plane("PUT", f"clusters/{self.tenant.cluster_id}/overrides", rates)
        self.queen = await self.enterAsyncContext(AsyncQueen(key=self.tenant.key))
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

    async def assert_fan_outs_join_once(self, run_step):
        """Only the films of the second queue have partitions."""

        def handle(job):
            film = job.queue, job.data["film"]
            partitions[film].add(job.partition)
            if job.data.get("number") == 7 and job.attempt == 1:
                raise RetryLater(0)
            if job.data["step"] == "join":
                frames_at_join[film] = sorted(frames[film])
            elif job.data["step"] == "frame":
                frames[film].append(job.data["number"])
            return run_step(job)

        totals = {("first", "empty"): 0, ("first", "long"): 101, ("second", "still"): 1, ("second", "long"): 51}
        customers = {(queue, film): "Default" if queue == "first" else f"owner of {film}" for queue, film in totals}
        frames, partitions, frames_at_join = defaultdict(list), defaultdict(set), {}
        for (queue, film), total in totals.items():
            data = {"step": "split", "film": film, "first": 0, "total": total}
            await self.queen.send(queue, data, partition=None if queue == "first" else customers[queue, film])
        with self.assertLogs("queencell"):
            for queue in QUEUES:
                await self.queen.work(queue, handle, concurrency=5, until_empty=True)
        self.assertCountEqual(self.printed, [f"joining {film}" for _, film in totals])
        self.assertEqual(frames_at_join, {film: list(range(total)) for film, total in totals.items()})
        self.assertEqual(partitions, {film: {customer} for film, customer in customers.items()})

    async def test_a_fan_out_beyond_the_burst_keeps_its_partition_and_ends_with_one_final_step(self):
        await self.assert_fan_outs_join_once(self.page["run_step"])

    async def test_a_fan_out_works_in_plain_handlers(self):
        self.page["queen"] = self.enterContext(Queen(key=self.tenant.key))
        exec(re.sub(r"async |await ", "", FUNCTIONS), self.page)
        await self.assert_fan_outs_join_once(self.page["run_step"])

    async def test_a_fan_out_in_node_keeps_its_partition(self):
        program = re.search(r"^```js\n(const followUp = .*?)^await queen.send", PAGE, re.M | re.S)[1]
        program += """
            const partitions = {};
            for (const [film, partition] of [['own', 'ann'], ['plain']]) {
              await queen.send('films', {step: 'split', film, first: 0, total: 51}, {partition});
            }
            await queen.send('films', {step: 'split', film: 'empty', first: 0, total: 0}, {partition: 'bob'});
            await queen.work('films', job => {
              (partitions[job.data.film] ??= new Set()).add(job.partition);
              return steps[job.data.step](job);
            }, {concurrency: 5, untilEmpty: true});
            for (const film in partitions) console.log(film, ...partitions[film]);"""
        start = f"import {{Queen}} from 'queencell'; const queen = new Queen({{key: '{self.tenant.key}'}});"
        node = await asyncio.create_subprocess_exec("node", "-e", start + program, stdout=asyncio.subprocess.PIPE)
        printed = (await node.communicate())[0].decode().splitlines()
        joins = [f"joining {film}" for film in ("own", "plain", "empty")]
        self.assertCountEqual(printed, [*joins, "own ann", "plain Default", "empty bob"])
        self.assertEqual([group["delivery"] for group in self.tenant.call("consumer-groups")], ["shared"])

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
