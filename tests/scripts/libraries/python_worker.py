"""The Python worker beyond the shared scenarios: prefetching, its threads, suspects and dead letters."""

import asyncio
import contextvars
import threading
import unittest

from queencell import AsyncQueen, InvalidRequest, Message, PayloadTooLarge, PermanentFailure, Queen

from cell import Relay, Tenant, eventually


class Work(unittest.TestCase):
    def setUp(self):
        self.tenant, self.relay = Tenant(), Relay()
        self.queen = self.enterContext(Queen(self.relay.url, self.tenant.key))

    def pops(self):
        responses = (each.response for each in self.relay.requests if "/pop/" in each.line)
        return [[job["data"] for job in each.json()["messages"]] for each in responses if each.status_code == 200]

    def test_nothing_is_prefetched_beyond_max_jobs_or_with_a_batch_of_one(self):
        self.tenant.push(*range(30))
        self.queen.work("jobs", id, max_jobs=5, batch=1)
        self.assertEqual(self.pops(), [[each] for each in range(5)])
        self.queen.work("jobs", id, max_jobs=10)
        self.assertEqual({job for pop in self.pops() for job in pop}, set(range(15)))

    def test_prefetched_jobs_leave_a_worker_whose_handler_is_held_up(self):
        def handle(job):
            if not taken and any(job.data in pop[:-1] for pop in self.pops()):
                eventually(lambda: take_over() or job.data + 1 in taken, "the next job is given back")
                attempts.append(taken[job.data + 1])

        def take_over():
            jobs = self.tenant.call("pop/queue/jobs?batch=100&autoAck=true")["messages"]
            taken.update({job["data"]: job["deliveryAttempt"] for job in jobs})

        taken, attempts = {}, []
        self.tenant.push(*range(60))
        self.queen.work("jobs", handle, until_empty=True)
        self.assertEqual(attempts, [1])
        self.assertTrue(self.tenant.is_drained())

    def test_one_handler_keeps_its_thread_and_each_job_gets_a_copy_of_the_context(self):
        def handle(job):
            seen.append((threading.current_thread(), user.get()))
            user.set(job.data)

        async def handle_async(job):
            handle(job)

        user = contextvars.ContextVar("user")
        user.set("caller")
        for handler, options in ((handle, {}), (handle, {"timeout_seconds": 600}), (handle_async, {})):
            seen = []
            self.tenant.push(*range(12))
            self.queen.work("jobs", handler, max_jobs=12, **options)
            self.assertEqual(seen, [(seen[0][0], "caller")] * 12)

    def test_a_process_runs_one_suspect_at_a_time_while_other_queues_go_on(self):
        async def handle(job):
            events.append(job.data)
            if len(events) == 1:
                await asyncio.to_thread(eventually, is_other_given_back, "the second suspect is given back")
                await asyncio.to_thread(self.queen.send, "healthy", "healthy")
                await asyncio.to_thread(eventually, lambda: "healthy" in events, "the healthy job has run")
                events.append("end")

        def is_other_given_back():
            return any(b"giveBack" in each.response.request.content for each in self.relay.requests)

        async def main():
            async with AsyncQueen(self.relay.url, self.tenant.key) as queen:
                await asyncio.gather(*(queen.work(queue, handle, max_jobs=1) for queue in ("a", "b", "healthy")))

        events = []
        for queue in "ab":
            self.queen.declare(queue, delivery="shared")
            self.queen.send(queue, "suspect")
        for queue in "abab":
            self.assertEqual(len(self.tenant.call(f"pop/queue/{queue}?leaseSeconds=1&wait=true")["messages"]), 1)
        with self.assertLogs("queencell"):
            asyncio.run(main())
        self.assertEqual(events, ["suspect", "healthy", "end", "suspect"])

    def test_only_the_failure_that_makes_a_dead_letter_is_logged_as_an_error(self):
        async def handle(job):
            if job.data == "hangs":
                await asyncio.Event().wait()
            raise PermanentFailure if job.data == "invalid" else KeyError

        self.queen.declare("jobs", retry_limit=1, retry_delay=0)
        for name, levels in ("fails", ["WARNING", "ERROR"]), ("invalid", ["ERROR"]), ("hangs", ["WARNING", "ERROR"]):
            self.queen.send("jobs", name)
            with self.assertLogs("queencell") as logs:
                self.queen.work("jobs", handle, max_jobs=len(levels), timeout_seconds=0.1 if name == "hangs" else None)
            self.assertEqual([each.levelname for each in logs.records if each.msg.startswith("job")], levels)
            self.assertEqual(sum("becomes a dead letter" in line for line in logs.output), 1)
        self.assertEqual(len(self.tenant.call("dlq?queue=jobs")["messages"]), 3)

    def test_a_cancellation_during_a_stop_waits_for_the_running_job(self):
        async def main():
            began, stop, ended = asyncio.Event(), threading.Event(), []

            async def handle(job):
                began.set()
                await asyncio.to_thread(job.stopping.wait)
                await asyncio.sleep(1)  # The worker's task notices the stop.
                worker.cancel()
                await asyncio.sleep(0.1)
                ended.append(worker.done())

            async with AsyncQueen(self.relay.url, self.tenant.key) as queen:
                worker = asyncio.create_task(queen.work("jobs", handle, stop=stop))
                await began.wait()
                stop.set()
                await asyncio.wait([worker])
                self.assertEqual((ended, worker.cancelled()), ([False], True))

        self.tenant.push("a")
        asyncio.run(main())

    def test_a_complete_that_no_retry_can_cure_fails_once_unless_it_is_caught(self):
        def handle(job):
            try:
                self.queen.complete(job, results[job.data])
            except InvalidRequest, PayloadTooLarge:
                if job.data != "caught":
                    raise

        many = [Message("parts", 1)] * 101
        results = {"many": many, "caught": many, "invalid": [Message("later", 1, delay_seconds=60)]}
        self.queen.declare("later", delivery="span")
        self.tenant.push(*results)
        with self.assertLogs("queencell", "ERROR"):
            self.queen.work("jobs", handle, max_jobs=3)
        letters = {each["data"]: each["errorMessage"] for each in self.tenant.call("dlq?queue=jobs")["messages"]}
        self.assertEqual(letters.keys(), {"many", "invalid"})
        self.assertRegex(letters["many"], "^PayloadTooLarge.* in pages")
        self.assertRegex(letters["invalid"], "^InvalidRequest.*correct its follow-ups")


unittest.main()
