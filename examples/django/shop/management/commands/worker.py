# mypy: allow-subclassing-any
from django.core.management import BaseCommand
from django.db import close_old_connections
from queencell import Job, Queen
from shop.models import Order


def confirm(job: Job[int]) -> None:
    # Django does this only around web requests. Without it, a dropped connection fails every later job of its thread.
    close_old_connections()
    Order.objects.filter(id=job.data).update(confirmed=True)


class Command(BaseCommand):
    help = "Confirms orders until SIGTERM."

    def handle(self, **_options: object) -> None:
        with Queen() as queen:
            queen.work("orders", confirm, concurrency=5, timeout_seconds=60, stop_timeout_seconds=20)
