import os
import unittest
from contextlib import chdir
from tempfile import TemporaryDirectory

from counter import count, work
from fastapi.testclient import TestClient
from queencell import AsyncQueen, Job
from queencell.testing import AsyncRecordingQueen
from web import app


class CountsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(chdir(self.enterContext(TemporaryDirectory())))  # for an empty database
        app.state.queen = self.queen = AsyncRecordingQueen()
        self.client = TestClient(app)

    def submit(self, text: str) -> str:
        return f"/counts/{self.client.post('/counts', json={'text': text}).json()['id']}"

    def outcome(self, path: str) -> tuple[str, object]:
        task = self.client.get(path).json()
        return task["status"], task["result"]

    def test_the_handler_stores_its_result(self) -> None:
        path = self.submit("to be\n\nor not")
        self.assertEqual(self.outcome(path), ("queued", None))
        count(Job(self.queen.sent[0].data))
        self.assertEqual(self.outcome(path), ("done", {"words": 4}))

    def test_a_cancelled_job_counts_nothing(self) -> None:
        path = self.submit("to be")
        self.assertEqual(self.client.delete(path).status_code, 202)
        count(Job(self.queen.sent[0].data))
        self.assertEqual(self.outcome(path), ("cancelled", None))

    def test_an_unknown_id_is_not_found(self) -> None:
        self.assertEqual(self.client.get("/counts/42").status_code, 404)

    @unittest.skipUnless("QUEEN_URL" in os.environ, "needs a cell")
    def test_the_result_appears_once_the_worker_has_run(self) -> None:
        app.state.queen = AsyncQueen()
        path = self.submit("to be or not")
        work(until_empty=True)
        self.assertEqual(self.outcome(path), ("done", {"words": 4}))
