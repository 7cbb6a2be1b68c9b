# mypy: allow-subclassing-any
import uuid

from django.db import models


class Order(models.Model):
    item = models.TextField()
    confirmed = models.BooleanField(default=False)


class OutboxMessage(models.Model):
    """A message that is committed here, and may not have reached the cell yet."""

    queue = models.TextField()
    data = models.JSONField()
    transaction_id = models.UUIDField(default=uuid.uuid4)
