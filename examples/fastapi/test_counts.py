import os
import unittest

from counter import count, work
from fastapi.testclient import TestClient
from queencell import AsyncQueen, Job
from queencell.testing import AsyncRecordingQueen, RecordingQueen
from web import app


class CountsTest(unittest.TestCase):
    def test_a_text_becomes_a_job(self) -> None:
        app.state.queen = queen = AsyncRecordingQueen()
        response = TestClient(app).post("/counts", json={"text": "to be"})
        [sent] = queen.sent
        self.assertEqual((sent.data, sent.transaction_id), ("to be", response.json()["id"]))

    def test_the_handler_completes_its_job(self) -> None:
        queen, job = RecordingQueen(), Job("to be")
        count(queen, job)
        self.assertEqual(queen.completed, [job])

    @unittest.skipUnless("QUEEN_URL" in os.environ, "needs a cell")
    def test_the_result_appears_once_the_worker_has_run(self) -> None:
        app.state.queen = AsyncQueen()
        client = TestClient(app)
        path = "/counts/" + client.post("/counts", json={"text": "to be or not"}).json()["id"]
        self.assertEqual(client.get(path).status_code, 404)
        work(until_empty=True)
        self.assertEqual(client.get(path).json(), {"words": 4})
