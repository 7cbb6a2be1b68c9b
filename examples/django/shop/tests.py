# mypy: allow-subclassing-any
import os
from datetime import timedelta
from typing import cast
from unittest import skipUnless
from unittest.mock import patch

from django.db import Error, connection
from django.test import TransactionTestCase
from django.utils import timezone
from queencell import AsyncQueen, Job
from queencell.testing import AsyncRecordingQueen, RecordingQueen

from .management.commands.relay import relay
from .management.commands.worker import run_job
from .models import OutboxMessage


def drop_connection() -> None:
    """Ends this thread's session from the server's side, as a restart of PostgreSQL does."""
    with connection.get_new_connection(connection.get_connection_params()) as other:
        other.execute("SELECT pg_terminate_backend(%s, 60000)", [connection.connection.info.backend_pid])


class OrdersTest(TransactionTestCase):
    def setUp(self) -> None:
        self.order = self.client.post("/orders", {"item": "tea"}).json()["id"]

    def test_a_job_succeeds_after_the_connection_was_dropped(self) -> None:
        drop_connection()
        queen = RecordingQueen()
        run_job(queen, Job(self.order))
        self.assertEqual([parcel.data for parcel in queen.sent], [self.order])
        self.assertTrue(self.client.get(f"/orders/{self.order}").json()["confirmed"])

    def test_a_failed_commit_ships_nothing(self) -> None:
        queen = RecordingQueen()
        with patch.object(connection, "commit", side_effect=Error):
            self.assertRaises(Error, run_job, queen, Job(self.order))
        self.assertEqual((queen.sent, queen.completed), ([], []))

    def test_a_backlog_holds_up_no_other_queue(self) -> None:
        OutboxMessage.objects.bulk_create(OutboxMessage(queue="newsletter", data=reader) for reader in range(200))
        OutboxMessage.objects.create(queue="reset", data="ann")
        queen = AsyncRecordingQueen()
        relay(queen)
        self.assertEqual({message.queue for message in queen.sent}, {"orders", "newsletter", "reset"})

    def test_a_row_keeps_its_delay_and_its_place_in_its_partition(self) -> None:
        later = timezone.now() + timedelta(days=1)
        OutboxMessage.objects.update(partition="ann", run_at=later, due_at=later)
        for customer in ("ann", "bob"):
            OutboxMessage.objects.create(queue="orders", partition=customer, data=customer)
        queen = AsyncRecordingQueen()
        self.assertEqual(relay(queen), 1)
        OutboxMessage.objects.update(due_at=later - timedelta(days=2))
        self.assertEqual([relay(queen), relay(queen)], [1, 1])
        self.assertEqual(
            [(each.partition, each.data) for each in queen.sent], [("bob", "bob"), ("ann", self.order), ("ann", "ann")]
        )
        self.assertGreater(cast("timedelta", queen.sent[1].delay_seconds), timedelta(hours=23))

    def test_an_interrupted_relay_repeats_the_message_with_its_id(self) -> None:
        queen = AsyncRecordingQueen()
        with patch.object(OutboxMessage, "delete", side_effect=drop_connection):
            self.assertRaises(Error, relay, queen)
        self.assertEqual([relay(queen), relay(queen)], [1, 0])
        first, second = queen.sent
        self.assertEqual((second.data, second.transaction_id), (self.order, first.transaction_id))

    @skipUnless("QUEEN_URL" in os.environ, "needs a cell")
    def test_refused_rows_neither_repeat_nor_block_the_others(self) -> None:
        OutboxMessage.objects.update(queue="no\tqueue")
        for data in ("before", "x" * 5_000_000, "after"):
            OutboxMessage.objects.create(queue="notes", data=data)
        queen = AsyncQueen()
        with self.assertLogs():
            self.assertEqual(relay(queen), 4)
        misnamed, oversized = OutboxMessage.objects.order_by("id")
        self.assertIn("control character", misnamed.error)
        self.assertIn("too_large", oversized.error)
