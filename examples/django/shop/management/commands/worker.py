# mypy: allow-subclassing-any
from functools import partial

from django.core.management import BaseCommand
from django.db import close_old_connections, transaction
from queencell import Job, Message, Queen
from shop.models import Order


def confirm(queen: Queen, job: Job[int]) -> None:
    with transaction.atomic(durable=True):  # refuses to run inside another transaction
        order = Order.objects.select_for_update().get(id=job.data)
        order.confirmed = True
        order.save()
    queen.complete(job, [Message("parcels", order.id)])


def run_job(queen: Queen, job: Job[int]) -> None:
    # Django does this only around web requests. Without it, a dropped connection fails every later job of its thread.
    close_old_connections()
    confirm(queen, job)


class Command(BaseCommand):
    help = "Confirms orders until SIGTERM."

    def handle(self, **_options: object) -> None:
        with Queen() as queen:
            queen.work("orders", partial(run_job, queen), concurrency=5, timeout_seconds=60, stop_timeout_seconds=20)
