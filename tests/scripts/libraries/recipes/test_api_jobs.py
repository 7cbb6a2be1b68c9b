"""Runs the patterns "Track a job" and "A rate-limited API" in real workers, whose handlers call an API of this test.

Both languages use the same table, so the test reads it with the page's Python module.
"""

import importlib
import os
import subprocess
import sys
import threading
import unittest
import uuid
from collections import Counter
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import page
from queencell import Job, Queen

from cell import PATIENCE_SECONDS, Tenant, eventually

page.save("Track a job", "Test the handler", "The table of tasks", "A rate-limited API")
books, tasks = map(importlib.import_module, ("books", "tasks"))
LARGE = "x" * 70_000


class Api(BaseHTTPRequestHandler):
    """Counts the calls of each path. Responds with the path, unless `responses` has a function for it."""

    def do_GET(self):
        path = self.path[1:]
        with self.server.lock:
            self.server.calls[path] += 1
        status, retry_after, text = self.server.responses.get(path, lambda: (200, None, path))()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(text)))
        if retry_after is not None:
            self.send_header("Retry-After", retry_after)
        self.end_headers()
        self.wfile.write(text.encode())


def refusal(status, retry_after=None):
    return lambda: (status, retry_after, "")


def run(*command, **settings):
    subprocess.run(command, env=os.environ | settings, check=True, timeout=5 * PATIENCE_SECONDS)


class ApiJobs:
    """Each test has jobs with and without a partition. The tests of a class share a tenant and a worker."""

    @classmethod
    def setUpClass(cls):
        cls.tenant = Tenant("pro")
        cls.queen = cls.enterClassContext(Queen(key=cls.tenant.key))
        for queue, retry_limit in (("books", 1), ("hurried", 0), ("calls", 0)):
            cls.queen.declare(queue, retry_limit=retry_limit, retry_delay=0)
        cls.api = cls.enterClassContext(ThreadingHTTPServer(("127.0.0.1", 0), Api))
        cls.api.lock, cls.api.calls, cls.api.responses = threading.Lock(), Counter(), {}
        cls.calls, cls.responses = cls.api.calls, cls.api.responses
        threading.Thread(target=cls.api.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.api.shutdown)
        cls.start_worker()

    @classmethod
    def start_worker(cls):
        key, url = cls.tenant.new_key("produce", "consume"), f"http://127.0.0.1:{cls.api.server_port}"
        cls.worker = subprocess.Popen(
            cls.command, env=os.environ | {"KIND": cls.kind, "QUEEN_KEY": key, "API_URL": url}
        )
        cls.addClassCleanup(cls.worker.wait)
        cls.addClassCleanup(cls.worker.kill)

    def cases(self, paths):
        """A partition or None, and so many new paths of the API."""
        for partition in (None, uuid.uuid4().hex):
            yield partition, *(uuid.uuid4().hex for _ in range(paths))

    def task_when(self, status, task_id):
        eventually(lambda: tasks.read(task_id)["status"] == status, f"the task is {status}")
        return tasks.read(task_id)

    def await_calls(self, path, count=1):
        eventually(lambda: self.calls[path] >= count, f"{count} calls")

    def letters(self, queue):
        return self.tenant.call(f"dlq?queue={queue}")["messages"]

    def replay(self, task_id):
        eventually(lambda: task_id in str(self.letters("books")), "the job is a dead letter")
        [letter] = (each for each in self.letters("books") if each["data"]["id"] == task_id)
        self.queen.request("POST", f"dlq/{letter['id']}/replay")

    def test_a_large_step_runs_once_through_a_retry_a_final_failure_and_a_replay(self):
        for partition, paid, failing in self.cases(2):
            self.responses.update({paid: lambda: (200, None, LARGE), failing: refusal(500)})
            task_id = books.submit(self.queen, [paid, failing], partition)
            task = self.task_when("failed", task_id)
            self.assertEqual((task["progress"], self.calls[failing]), (0.5, 2))
            self.assertIn("500", task["error"])
            del self.responses[failing]
            self.replay(task_id)
            task = self.task_when("done", task_id)
            self.assertEqual((task["result"], task["error"], self.calls[paid]), ([LARGE, failing], None, 1))
            self.assertFalse(tasks.cancel(task_id))

    def test_a_permanent_failure_and_a_time_limit_are_recorded(self):
        for partition, refused, after in self.cases(2):
            self.responses[refused] = refusal(400)
            self.assertIn("refused", self.task_when("failed", books.submit(self.queen, [refused], partition))["error"])
            task_id = tasks.create()
            self.queen.send("hurried", {"id": task_id, "pages": ["hang", after]}, partition=partition)
            self.task_when("failed", task_id)
            self.assertEqual((self.calls[refused], self.calls[after]), (1, 0))

    def test_a_job_that_is_postponed_on_its_last_attempt_can_be_cancelled(self):
        for partition, path in self.cases(1):
            self.responses[path] = lambda path=path: (500 if self.calls[path] == 1 else 429, "1", "")
            task_id = books.submit(self.queen, [path], partition)
            self.await_calls(path, 3)
            self.assertTrue(tasks.cancel(task_id))
            self.assertIsNone(self.task_when("cancelled", task_id)["error"])
            self.assertNotIn(task_id, str(self.letters("books")))

    def test_a_running_job_ends_at_the_step_after_its_cancellation(self):
        for partition, first, second in self.cases(2):
            task_id = tasks.create()
            self.responses[first] = lambda task_id=task_id: (200, None, str(tasks.cancel(task_id)))
            self.queen.send("books", {"id": task_id, "pages": [first, second]}, partition=partition)
            self.assertEqual((self.task_when("cancelled", task_id)["progress"], self.calls[second]), (0.5, 0))

    def test_a_backlog_waits_for_the_api_and_each_job_begins_once(self):
        for partition, *paths in self.cases(8):
            self.responses.update(dict.fromkeys(paths, refusal(429, "0")))
            for path in paths:
                self.queen.send("calls", path, partition=partition)
            self.await_calls(paths[0], 2)
            self.assertEqual(self.calls[paths[-1]], 0)
            self.responses.clear()
            eventually(lambda: self.tenant.call("resources/queues/calls/depth")["pending"] == 0, "all are done")
            self.assertEqual(([self.calls[f"began/{path}"] for path in paths], self.letters("calls")), ([1] * 8, []))

    def test_a_stop_or_a_long_wait_postpones_a_job_and_the_next_worker_goes_on(self):
        def is_postponed(receipt, partition):
            at = self.queen.get_job("calls", receipt.transaction_id, partition=partition).next_attempt_at
            return at and at > datetime.now(UTC) + timedelta(seconds=10)

        waiting, stepping = [], []
        self.addCleanup(self.tenant.call, "purge", {"queue": "calls"})
        for partition, long, short, first, second in self.cases(4):
            self.responses.update({long: refusal(429, "3600"), short: refusal(429, "200")})
            self.responses[first] = lambda: (200, None, "held")  # the step then lasts until the stop
            receipt = self.queen.send("calls", long)
            eventually(lambda receipt=receipt: is_postponed(receipt, None), "the long wait is a postponement")
            waiting.append((self.queen.send("calls", short, partition=partition), partition))
            stepping.append((books.submit(self.queen, [first, second], partition), first, second))
            self.await_calls(short)
            self.await_calls(first)
        self.worker.terminate()
        self.assertEqual(self.worker.wait(PATIENCE_SECONDS), 0)
        self.assertTrue(all(is_postponed(*each) for each in waiting))
        self.assertEqual([self.calls[second] for *_, second in stepping], [0, 0])
        self.start_worker()
        for task_id, first, second in stepping:
            self.assertEqual((self.task_when("done", task_id)["result"], self.calls[first]), (["held", second], 1))


class PlainPython(ApiJobs, unittest.TestCase):
    command, kind = (sys.executable, "api_worker.py"), "plain"


class AsyncPython(ApiJobs, unittest.TestCase):
    command, kind = (sys.executable, "api_worker.py"), "async"


class Node(ApiJobs, unittest.TestCase):
    """Its handler of books is a plain function, and that of calls an async one."""

    command, kind = ("node", "api-worker.js"), ""


class Page(unittest.TestCase):
    def test_the_unit_tests_need_no_cell_and_the_types_hold(self):
        run(sys.executable, "-m", "unittest", "test_books", QUEEN_URL="")
        run("node", "--test", "books.test.ts", QUEEN_URL="")
        options = "--noEmit --strict --skipLibCheck --allowImportingTsExtensions --module nodenext --types node"
        run(os.environ["TSC"], *options.split(), "books.test.ts")

    def test_a_last_attempt_that_a_stop_timeout_requeues_has_not_failed(self):
        job = Job({"id": tasks.create()}, last_attempt=True)
        job.stopping.set()
        job.lease_lost.set()
        with self.assertRaises(TimeoutError), tasks.tracked(job) as task:
            task.needs("first")
        program = f"""
            import {{makeJob}} from 'queencell';
            import {{tracked}} from './tasks.ts';
            const signal = AbortSignal.abort();
            const job = makeJob({{id: '{task.id}'}}, {{lastAttempt: true, signal, stopping: signal}});
            await tracked(job, task => task.needs('first')).then(() => process.exit(1), () => {{}});"""
        self.assertEqual(tasks.read(task.id)["status"], "running")
        run("node", "-e", program)
        self.assertEqual(tasks.read(task.id)["status"], "running")

    def test_an_applications_key_declares_a_known_limit(self):
        for command, language, start in (
            ((sys.executable, "-c"), "py", "from queencell import Queen; queen = Queen()\n"),
            (("node", "-e"), "javascript", "import {Queen} from 'queencell'; const queen = new Queen();"),
        ):
            tenant = Tenant("pro")
            program = start + page.first_block("A rate-limited API", language)
            run(*command, program, QUEEN_KEY=tenant.new_key("produce", "consume"))
            for fields in ({}, {"partition": "ann"}):
                tenant.call("push", {"items": [{"queue": "geocoding", "payload": 1, **fields}] * 110})
            popped = tenant.call("pop/queue/geocoding?batch=300&partitions=10")["messages"]
            self.assertEqual(Counter(job["partition"] for job in popped), {"Default": 100, "ann": 100})
