# mypy: allow-subclassing-any
import os
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from typing import cast
from unittest import skipUnless
from unittest.mock import patch
from uuid import uuid4

from django.db import Error, connection
from django.test import TransactionTestCase
from django.utils import timezone
from queencell import AsyncQueen, Job, Message, Queen, Receipt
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
        self.assertEqual(relay(queen), 2)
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


def relay_in_own_session(queen: AsyncQueen) -> int:
    try:
        return relay(queen)
    finally:
        connection.close()


class PartitionsTest(TransactionTestCase):
    def setUp(self) -> None:
        self.use("notes")

    def use(self, queue: str) -> None:
        """The cell keeps the messages of earlier runs, so the partitions are new."""
        self.queue, self.ann, self.bob = queue, f"ann-{uuid4()}", f"bob-{uuid4()}"

    def add(self, partition: str | None, data: Iterable[object]) -> None:
        OutboxMessage.objects.bulk_create(OutboxMessage(queue=self.queue, partition=partition, data=x) for x in data)

    def left(self) -> list[tuple[object, int]]:
        return list(OutboxMessage.objects.order_by("id").values_list("data", "failures"))

    def test_a_partition_takes_one_send_up_to_the_first_row_that_is_not_due(self) -> None:
        self.add(self.ann, range(20))
        self.add(self.bob, range(20, 40))
        OutboxMessage.objects.filter(data=38).update(due_at=timezone.now() + timedelta(days=1))
        queen = AsyncRecordingQueen()
        with patch.object(queen, "send_many", wraps=queen.send_many) as send_many:
            self.assertEqual([relay(queen), relay(queen)], [38, 0])
        self.assertEqual(([each.data for each in queen.sent], send_many.call_count), (list(range(38)), 2))

    def test_a_backlog_holds_up_no_other_partition(self) -> None:
        self.add(self.ann, range(500))
        self.add(self.bob, ["reset"])
        self.add(None, ["note"])
        queen = AsyncRecordingQueen()
        self.assertLessEqual(relay(queen), 100)
        self.assertEqual({each.partition for each in queen.sent}, {self.ann, self.bob, None})

    def test_a_second_relay_leaves_a_partition_to_the_first(self) -> None:
        async def send_while_the_second_runs(messages: Iterable[Message]) -> list[Receipt]:
            other_thread.submit(self.add, self.ann, ["later"]).result()
            other_thread.submit(self.add, self.bob, ["free"]).result()
            other_thread.submit(relay_in_own_session, second).result()
            return await AsyncRecordingQueen.send_many(first, messages)

        self.add(self.ann, range(3))
        first, second = AsyncRecordingQueen(), AsyncRecordingQueen()
        with ThreadPoolExecutor(1) as other_thread, patch.object(first, "send_many", send_while_the_second_runs):
            relay(first)
        self.assertEqual([[each.data for each in queen.sent] for queen in (first, second)], [[0, 1, 2], ["free"]])
        self.assertEqual(self.left(), [("later", 0)])

    def stored(self, partition: str) -> list[object]:
        with Queen() as queen:
            entry = {"queue": self.queue, "partition": partition, "offset": 0}
            [found] = queen.request("POST", "fetch", {"entries": [entry]})["entries"]
        return [record["payload"] for record in found["records"]]

    @skipUnless("QUEEN_URL" in os.environ, "needs a cell")
    def test_a_refused_row_holds_up_only_the_later_rows_of_its_partition(self) -> None:
        # The cell refuses a whole request for either row, and names no message.
        for refused in ({"data": "x" * 5_000_000}, {"run_at": timezone.now() + timedelta(days=9000)}):
            self.use("notes")
            self.add(self.ann, range(5))
            self.add(self.bob, [5])
            OutboxMessage.objects.filter(data=3).update(**refused)
            queen = AsyncQueen()
            with self.assertLogs():
                self.assertEqual([relay(queen), self.stored(self.ann), self.stored(self.bob)], [6, [0, 1, 2], [5]])
            self.assertEqual(self.left(), [(refused.get("data", 3), 1), (4, 0)])
            OutboxMessage.objects.filter(failures=1).delete()
            self.assertEqual([relay(queen), self.stored(self.ann)], [1, [0, 1, 2, 4]])

    @skipUnless("QUEEN_URL" in os.environ, "needs a cell")
    def test_two_relays_keep_the_order_in_every_mode(self) -> None:
        def empty_the_outbox() -> None:
            while relay_in_own_session(AsyncQueen()):
                pass

        for mode in ("jobs", "shared", "ordered", "span"):
            self.use(f"notes-{mode}")
            with Queen() as queen:
                queen.declare(self.queue, delivery=mode, dedup_window_seconds=0)
            relays = []
            with ThreadPoolExecutor(2) as threads:
                for number in range(0, 12, 3):
                    self.add(self.ann, range(number, number + 3))
                    self.add(self.bob, range(number, number + 3))
                    relays.append(threads.submit(empty_the_outbox))
            self.assertEqual([each.exception() for each in relays], [None] * 4)
            self.assertEqual([self.stored(self.ann), self.stored(self.bob)], [list(range(12))] * 2)
