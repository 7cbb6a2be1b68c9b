# mypy: allow-subclassing-any
from collections.abc import Iterable

from django.db import Error, connection
from django.test import TransactionTestCase
from queencell import Job, Message, Receipt
from queencell.testing import RecordingQueen

from .management.commands.relay import relay
from .management.commands.worker import confirm


def drop_connection() -> None:
    """Ends this thread's session from the server's side, as a restart of PostgreSQL does."""
    with connection.get_new_connection(connection.get_connection_params()) as other:
        other.execute("SELECT pg_terminate_backend(%s, 60000)", [connection.connection.info.backend_pid])


class DropsAfterFirstSend(RecordingQueen):
    def send_many(self, messages: Iterable[Message], *, timeout_seconds: float | None = None) -> list[Receipt]:
        receipts = super().send_many(messages)
        if len(self.sent) == 1:
            drop_connection()
        return receipts


class OrdersTest(TransactionTestCase):
    def setUp(self) -> None:
        self.order = self.client.post("/orders", {"item": "tea"}).json()["id"]

    def test_a_job_succeeds_after_the_connection_was_dropped(self) -> None:
        drop_connection()
        confirm(Job(self.order))
        self.assertTrue(self.client.get(f"/orders/{self.order}").json()["confirmed"])

    def test_an_interrupted_relay_repeats_the_message_with_its_id(self) -> None:
        queen = DropsAfterFirstSend()
        self.assertRaises(Error, relay, queen)
        self.assertEqual([relay(queen), relay(queen)], [1, 0])
        first, second = queen.sent
        self.assertEqual((second.data, second.transaction_id), (self.order, first.transaction_id))
