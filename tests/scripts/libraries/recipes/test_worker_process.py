"""Runs the page's worker processes and their additions with the handlers of this folder."""

import gzip
import json
import os
import signal
import subprocess
import sys
import threading
import unittest
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import page

from cell import PATIENCE_SECONDS, Tenant, eventually

RUNS, GO = Path("runs"), Path("go")
QUEUES = ("mails", "renders")


class Sentry(BaseHTTPRequestHandler):
    """Keeps the tags of each error that it is sent."""

    def do_POST(self):
        body = self.read_body()
        for line in (gzip.decompress(body) if self.headers["Content-Encoding"] == "gzip" else body).splitlines():
            if "exception" in (item := json.loads(line)):
                self.server.tags.append(item.get("tags", {}))
        self.send_response_only(200)
        self.end_headers()

    def read_body(self):
        if length := self.headers["Content-Length"]:
            return self.rfile.read(int(length))
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size + 2)[:-2]
        self.rfile.readline()
        return body


class WorkerProcess:
    def setUp(self):
        self.tenant = Tenant("pro")
        for queue in QUEUES:
            self.tenant.call("configure", {"queue": queue, "options": {"retryLimit": 0}})
        self.sentry = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Sentry))
        self.sentry.tags = []
        threading.Thread(target=self.sentry.serve_forever, daemon=True).start()
        self.addCleanup(self.sentry.shutdown)
        RUNS.write_text("")
        GO.unlink(missing_ok=True)

    def start(self, *additions, stop_timeout_seconds=900, max_jobs=None):
        """By default, the handlers' time to finish does not depend on the machine."""
        page.save("A worker process", *additions)
        program = self.command[1]
        page.change(program, "20, ", f"{stop_timeout_seconds}, ")
        if max_jobs:
            page.change(program, "1000", str(max_jobs))
        settings = {
            "KIND": self.kind,
            "QUEEN_KEY": self.tenant.new_key("produce", "consume"),
            "DJANGO_SETTINGS_MODULE": "settings",
            "SENTRY_DSN": f"http://key@127.0.0.1:{self.sentry.server_port}/1",
        }
        self.worker = subprocess.Popen(self.command, env=os.environ | settings, start_new_session=True)
        self.addCleanup(self.kill)

    def kill(self):
        with suppress(ProcessLookupError):
            os.killpg(self.worker.pid, signal.SIGKILL)
        self.worker.wait()

    def send(self, queue, name, **fields):
        self.tenant.call("push", {"items": [{"queue": queue, "payload": name, **fields}]})

    def await_runs(self, *lines):
        eventually(lambda: set(lines) <= set(RUNS.read_text().splitlines()), lines)

    def fail_job(self, queue, name):
        self.send(queue, name)
        eventually(lambda: name in self.dead(queue), f"{name} is a dead letter")

    def dead(self, queue):
        return [letter["data"] for letter in self.tenant.call(f"dlq?queue={queue}")["messages"]]

    def start_slow_jobs(self):
        self.send("mails", "slow mail")
        self.send("renders", "slow render", partition="ann")
        self.await_runs("slow mail", "slow render")

    def assert_ends_with_its_slow_jobs_finished(self):
        GO.touch()
        self.assertEqual(self.worker.wait(PATIENCE_SECONDS), 0)
        self.await_runs("slow mail done in Default", "slow render done in ann")

    def pending(self):
        return [self.tenant.call(f"resources/queues/{queue}/depth")["pending"] for queue in QUEUES]

    def reports(self):
        """The queue of each reported error, and the tags that handlers have set."""
        return [(tags["queue"], *(name for name in tags if tags[name] == "set")) for tags in self.sentry.tags]

    def test_jobs_run_and_fail_apart_and_sigterm_lets_them_finish(self):
        self.start()
        for queue in QUEUES:
            self.fail_job(queue, f"fail-{queue}")
            self.send(queue, queue)
            self.send(queue, queue, partition="bob")
            self.await_runs(f"{queue} done in Default", f"{queue} done in bob")
        self.send("mails", "postpone", partition="later")
        self.await_runs("postpone")
        self.start_slow_jobs()
        self.worker.terminate()
        self.assert_ends_with_its_slow_jobs_finished()
        self.assertEqual(self.pending(), [1, 0])
        self.assertCountEqual(self.reports(), [(queue, f"fail-{queue}") for queue in QUEUES])

    def test_a_child_dies_alone_and_max_jobs_ends_all_workers(self):
        self.start("Add child processes", max_jobs=3)
        self.start_slow_jobs()
        self.fail_job("renders", "crash")
        self.send("renders", "later")
        self.await_runs("later done in Default")
        self.assert_ends_with_its_slow_jobs_finished()
        self.assertEqual((self.pending(), self.dead("renders"), self.reports()), ([0, 0], ["crash"], [("renders",)]))


class Stops:
    """These don't depend on the kind of handler, so they run once for each language."""

    def test_sigterm_to_the_process_group_lets_a_child_finish(self):
        self.start("Add child processes")
        self.start_slow_jobs()
        os.killpg(self.worker.pid, signal.SIGTERM)
        self.assert_ends_with_its_slow_jobs_finished()
        self.assertEqual((self.pending(), self.dead("renders")), ([0, 0], []))

    def test_the_stop_timeout_ends_the_process_and_requeues_its_jobs(self):
        self.start("Add child processes", stop_timeout_seconds=1)
        self.start_slow_jobs()
        self.worker.terminate()
        self.assertEqual(self.worker.wait(PATIENCE_SECONDS), 0)
        self.assertEqual((self.pending(), self.dead("mails"), self.dead("renders")), ([1, 1], [], []))


class Python(WorkerProcess):
    command = (sys.executable, "worker.py")

    def test_django_replaces_a_dropped_connection_beside_the_children(self):
        self.start("Add Django", "Add child processes")
        for name in ("drop1", "drop2"):
            self.fail_job("mails", name)
        self.start_slow_jobs()
        self.worker.terminate()
        self.assert_ends_with_its_slow_jobs_finished()
        self.assertCountEqual(self.reports(), [("mails", "drop1"), ("mails", "drop2")])


class PlainPython(Python, Stops, unittest.TestCase):
    kind = "plain"


class AsyncPython(Python, unittest.TestCase):
    kind = "async"


class PlainNode(WorkerProcess, Stops, unittest.TestCase):
    command, kind = ("node", "worker.js"), "plain"


class AsyncNode(WorkerProcess, unittest.TestCase):
    command, kind = ("node", "worker.js"), "async"

    def test_a_job_that_gives_way_to_a_stop_is_not_reported(self):
        self.start()
        self.send("mails", "wait")
        self.await_runs("wait")
        self.worker.terminate()
        self.assertEqual(self.worker.wait(PATIENCE_SECONDS), 0)
        self.assertEqual((self.pending(), self.dead("mails"), self.reports()), ([1, 0], [], []))
