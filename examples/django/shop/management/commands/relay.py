# mypy: allow-subclassing-any
import asyncio
import logging
import time
from datetime import timedelta

from django.core.management import BaseCommand
from django.db import Error, close_old_connections, transaction
from django.db.models.functions import Now
from queencell import AsyncQueen, Receipt
from shop.models import OutboxMessage


async def send_each(queen: AsyncQueen, rows: list[OutboxMessage]) -> list[Receipt | BaseException]:
    """Concurrent sends share a request, and each has its own outcome."""
    sends = (queen.send(row.queue, row.data, transaction_id=str(row.transaction_id)) for row in rows)
    return await asyncio.gather(*sends, return_exceptions=True)


def relay(queen: AsyncQueen) -> int:
    """Sends the next rows, and returns their number. A row that fails waits behind the others, and keeps its id."""
    close_old_connections()
    with transaction.atomic():
        due = OutboxMessage.objects.filter(due_at__lte=Now()).order_by("failures", "id")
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
