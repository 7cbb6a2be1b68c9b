# mypy: allow-subclassing-any
import time

from django.core.management import BaseCommand
from django.db import Error, close_old_connections, transaction
from queencell import Message, Queen, QueenError
from shop.models import OutboxMessage


def relay(queen: Queen) -> int:
    """Sends the oldest rows, and returns their number. After a failure they are sent again, under the same ids."""
    close_old_connections()
    with transaction.atomic():
        rows = list(OutboxMessage.objects.select_for_update(skip_locked=True).order_by("id")[:50])
        queen.send_many([Message(row.queue, row.data, transaction_id=str(row.transaction_id)) for row in rows])
        OutboxMessage.objects.filter(id__in=[row.id for row in rows]).delete()
    return len(rows)


class Command(BaseCommand):
    help = "Moves messages from the outbox to the cell. It can be killed at any time."

    def handle(self, **_options: object) -> None:
        with Queen() as queen:
            while True:
                try:
                    if relay(queen):
                        continue
                except (Error, QueenError) as error:
                    self.stderr.write(f"the outbox waits: {error}")
                time.sleep(0.5)
