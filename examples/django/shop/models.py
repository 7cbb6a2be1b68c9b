# mypy: allow-subclassing-any
import uuid

from django.db import models
from django.db.models.functions import Now


class Order(models.Model):
    item = models.TextField()
    confirmed = models.BooleanField(default=False)


class OutboxMessage(models.Model):
    """A message that is committed here, and may not have reached the cell yet.

    `run_at` delays the job, and `due_at` is the relay's next attempt.
    """

    queue = models.TextField()
    partition = models.TextField(null=True)
    data = models.JSONField()
    run_at = models.DateTimeField(null=True)
    transaction_id = models.UUIDField(default=uuid.uuid4)
    due_at = models.DateTimeField(db_default=Now())
    failures = models.IntegerField(db_default=0)
    error = models.TextField(db_default="")

    class Meta:
        indexes = (models.Index(fields=["queue", "due_at", "id"]), models.Index(fields=["queue", "partition", "id"]))
