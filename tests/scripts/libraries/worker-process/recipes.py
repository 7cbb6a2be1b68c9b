"""recipes.py PAGE: runs the page's worker processes with the jobs of this folder."""

import gzip
import json
import os
import re
import signal
import subprocess
import sys
import threading
import unittest
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from cell import PATIENCE_SECONDS, Tenant, eventually

FILES = re.findall(r"^```\w+\n(?:#|//) (\w+\.(?:py|js))\n(.*?)^```", Path(sys.argv.pop()).read_text(), re.M | re.S)
RUNS, GO = Path("runs"), Path("go")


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


class Recipe:
    def setUp(self):
        self.tenant = Tenant()
        for queue in ("mails", "renders"):
            self.tenant.call("configure", {"queue": queue, "options": {"retryLimit": 0}})
        self.sentry = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Sentry))
        self.sentry.tags = []
        threading.Thread(target=self.sentry.serve_forever, daemon=True).start()
        self.addCleanup(self.sentry.shutdown)
        RUNS.write_text("")
        GO.unlink(missing_ok=True)

    def start(self, max_jobs):
        for name, code in FILES:
            # The handlers' time to finish must not depend on the machine.
            patient = re.sub(r"(stop_?timeout_?seconds\W+)20", r"\g<1>900", code, flags=re.I)
            Path(name).write_text(re.sub(r"(max_?jobs\W+)1000", rf"\g<1>{max_jobs}", patient, flags=re.I))
        settings = {
            "QUEEN_KEY": self.tenant.key,
            "DJANGO_SETTINGS_MODULE": "settings",
            "SENTRY_DSN": f"http://key@127.0.0.1:{self.sentry.server_port}/1",
        }
        self.worker = subprocess.Popen(self.command, env=os.environ | settings, start_new_session=True)
        self.addCleanup(self.kill)

    def kill(self):
        with suppress(ProcessLookupError):
            os.killpg(self.worker.pid, signal.SIGKILL)
        self.worker.wait()

    def send(self, queue, name):
        self.tenant.call("push", {"items": [{"queue": queue, "payload": name}]})

    def await_runs(self, *lines):
        eventually(lambda: set(lines) <= set(RUNS.read_text().splitlines()), lines)

    def dead(self, queue):
        return [letter["data"] for letter in self.tenant.call(f"dlq?queue={queue}")["messages"]]

    def assert_ends_with_its_jobs_finished(self):
        GO.touch()
        self.assertEqual(self.worker.wait(PATIENCE_SECONDS), 0)
        self.await_runs("slow mail done", "slow render done")
        for queue in ("mails", "renders"):
            self.assertEqual(self.tenant.call(f"resources/queues/{queue}/depth")["pending"], 0)

    def test_a_failure_stays_with_its_job_and_max_jobs_ends_all_workers(self):
        self.start(max_jobs=3)
        for count, name in enumerate(("drop1", "drop2"), 1):
            self.send("mails", name)
            eventually(lambda count=count: len(self.dead("mails")) == count, "the mail has failed")
        self.send("mails", "slow mail")
        self.send("renders", "slow render")
        self.await_runs("slow mail", "slow render")
        self.send("renders", "crash")
        eventually(lambda: self.dead("renders"), "the child has died")
        self.send("renders", "later")
        self.await_runs("later done")
        self.assert_ends_with_its_jobs_finished()
        self.assertEqual(self.dead("renders"), ["crash"])
        reports = [(tags["queue"], *tags.keys() & {"drop1", "drop2"}) for tags in self.sentry.tags if "queue" in tags]
        self.assertCountEqual(reports, [("mails", "drop1"), ("mails", "drop2"), ("renders",)])

    def test_sigterm_to_the_process_group_lets_running_jobs_finish(self):
        self.start(max_jobs=1000)
        self.send("mails", "slow mail")
        self.send("renders", "slow render")
        self.await_runs("slow mail", "slow render")
        os.killpg(self.worker.pid, signal.SIGTERM)
        self.assert_ends_with_its_jobs_finished()
        self.assertEqual(self.dead("renders"), [])


class Python(Recipe, unittest.TestCase):
    command = (sys.executable, "worker.py")


class Node(Recipe, unittest.TestCase):
    command = ("node", "worker.js")


unittest.main()
