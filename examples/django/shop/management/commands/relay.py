# mypy: allow-subclassing-any
import asyncio
import logging
import time
from datetime import timedelta
from itertools import takewhile

from django.core.management import BaseCommand
from django.db import Error, close_old_connections, transaction
from django.db.models import Exists, OuterRef, Q
from django.db.models.functions import Now
from django.utils import timezone
from queencell import AsyncQueen, Message, QueenError
from shop.models import OutboxMessage


def message_of(row: OutboxMessage) -> Message:
    delay = row.run_at - timezone.now() if row.run_at else 0
    return Message(
        row.queue, row.data, partition=row.partition, delay_seconds=delay, transaction_id=str(row.transaction_id)
    )


async def send(queen: AsyncQueen, rows: list[OutboxMessage]) -> list[OutboxMessage]:
    """Sends rows in order, and returns the unsent ones. The first of those has the error."""
    try:
        await queen.send_many([message_of(row) for row in rows])
        return []
    except Exception as error:
        if isinstance(error, QueenError) and error.unsent:
            unsent_ids = {message.transaction_id for message in error.unsent}
            rows = [row for row in rows if str(row.transaction_id) in unsent_ids]
        if len(rows) == 1 or (isinstance(error, QueenError) and error.temporary):
            rows[0].error = str(error)
            return rows
    # One bad row can get a whole request refused, so search for it.
    half = len(rows) // 2
    unsent = await send(queen, rows[:half])
    return unsent + rows[half:] if unsent else await send(queen, rows[half:])


async def send_each(queen: AsyncQueen, batches: list[list[OutboxMessage]]) -> list[list[OutboxMessage]]:
    """Concurrent sends share a request, and each has its own outcome."""
    return await asyncio.gather(*(send(queen, rows) for rows in batches))


def lock_batch(first: OutboxMessage, size: int) -> list[OutboxMessage]:
    """A partition's first row, and those after it up to the first that is not due."""
    if first.partition is None:
        return [first]
    later = OutboxMessage.objects.filter(queue=first.queue, partition=first.partition, id__gt=first.id).order_by("id")
    rows = later.annotate(is_due=Q(due_at__lte=Now())).select_for_update()[: size - 1]
    return [first, *takewhile(lambda row: row.is_due, rows)]


def relay_queue(queen: AsyncQueen, queue: str) -> int:
    """The lock on a partition's first row keeps other relays out of it. A row that fails keeps its id."""
    waiting = OutboxMessage.objects.filter(queue=queue)
    earlier = waiting.filter(partition=OuterRef("partition"), id__lt=OuterRef("id"))
    due = waiting.filter(~Exists(earlier), due_at__lte=Now()).order_by("due_at", "id")
    with transaction.atomic():
        firsts = list(due.select_for_update(skip_locked=True)[:50])
        batches = [lock_batch(first, 100 // len(firsts)) for first in firsts]
        for rows, unsent in zip(batches, asyncio.run(send_each(queen, batches)), strict=True):
            for row in rows:
                if row not in unsent:
                    row.delete()
            if unsent:
                row = unsent[0]
                row.failures += 1
                row.due_at = Now() + timedelta(seconds=min(2**row.failures, 300))
                row.save()
                logging.warning("outbox row %d waits: %s", row.id, row.error)
    return sum(map(len, batches))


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
