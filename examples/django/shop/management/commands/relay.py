# mypy: allow-subclassing-any
import asyncio
import logging
import time
from datetime import timedelta

from django.core.management import BaseCommand
from django.db import Error, close_old_connections, transaction
from django.db.models import Exists, OuterRef
from django.db.models.functions import Now
from django.utils import timezone
from queencell import AsyncQueen, Receipt
from shop.models import OutboxMessage


async def send(queen: AsyncQueen, row: OutboxMessage) -> Receipt:
    delay = row.run_at - timezone.now() if row.run_at else 0
    return await queen.send(
        row.queue, row.data, partition=row.partition, delay_seconds=delay, transaction_id=str(row.transaction_id)
    )


async def send_each(queen: AsyncQueen, rows: list[OutboxMessage]) -> list[Receipt | BaseException]:
    """Concurrent sends share a request, and each has its own outcome."""
    return await asyncio.gather(*(send(queen, row) for row in rows), return_exceptions=True)


def relay_queue(queen: AsyncQueen, queue: str) -> int:
    """A partition's row is sent only once those before it are gone. A row that fails keeps its id."""
    waiting = OutboxMessage.objects.filter(queue=queue)
    earlier = waiting.filter(partition=OuterRef("partition"), id__lt=OuterRef("id"))
    due = waiting.filter(~Exists(earlier), due_at__lte=Now()).order_by("due_at", "id")
    with transaction.atomic():
        rows = list(due.select_for_update(skip_locked=True)[:50])
        for row, outcome in zip(rows, asyncio.run(send_each(queen, rows)), strict=True):
            if isinstance(outcome, Receipt):
                row.delete()
            else:
                row.failures, row.error = row.failures + 1, str(outcome)
                row.due_at = Now() + timedelta(seconds=min(2**row.failures, 300))
                row.save()
                logging.warning("outbox row %d waits: %s", row.id, outcome)
    return len(rows)


def relay(queen: AsyncQueen) -> int:
    """Gives each queue a turn, and returns the number of rows."""
    close_old_connections()
    queues = OutboxMessage.objects.values_list("queue", flat=True).distinct()
    return sum(relay_queue(queen, queue) for queue in queues)


class Command(BaseCommand):
    help = "Moves messages from the outbox to the cell. It can be killed at any time."

    def handle(self, **_options: object) -> None:
        # A full queue holds up the next rows for this long.
        queen = AsyncQueen(retry_seconds=5)
        while True:
            try:
                if relay(queen):
                    continue
            except Error as error:
                logging.warning("the outbox waits: %s", error)
            time.sleep(0.5)
