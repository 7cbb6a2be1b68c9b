"""Clients for unit tests. They record messages, and need no cell."""

import json
from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

from ._calls import Calls, KvOperations
from ._client import AsyncQueen, Queen, _Client
from ._job_state import JobState
from ._lease import Job
from ._messages import Encoder, Message, Receipt, encode
from ._options import QueueOptions, ScheduleOptions, TargetOptions, TimerOptions, check_names
from ._producer import prepare
from ._push_queue import Entry
from ._targets import Target
from ._timers import Timer, one_off_fields

__all__ = ["AsyncRecordingQueen", "RecordingQueen"]


class _RecordedCalls(Calls):
    def __init__(self, client: _Recording) -> None:
        self._client = client

    def __getattr__(self, name: str) -> Any:
        raise AttributeError(f"a recording client has no {name}: work and request need a cell")

    def is_healthy(self) -> bool:
        return True

    async def send(self, entries: list[Entry], timeout_seconds: float | None) -> list[Receipt]:
        self._client.sent += [replace(each.message, data=json.loads(each.json)["payload"]) for each in entries]
        return [Receipt(str(each.message.transaction_id), "queued") for each in entries]

    async def complete(self, job: Job[Any], results: Sequence[Message], kv: KvOperations) -> None:
        if job in self._client.completed:
            raise ValueError("a job can be completed once")
        operations = json.loads(encode(list(kv), self._client._encoder))
        await self.send(prepare(results, self._client._encoder), None)
        self._client.kv += operations
        self._client.completed.append(job)

    async def get_job(
        self, queue: str, transaction_id: str, partition: str | None, group: str | None, sent_at: datetime | None
    ) -> JobState:
        wanted = (queue, partition or "Default", transaction_id)
        # A test often builds its job without a queue.
        if any((job.queue or queue, job.partition, job.transaction_id) == wanted for job in self._client.completed):
            return JobState("finished")
        sent = ((each.queue, each.partition or "Default", each.transaction_id) for each in self._client.sent)
        return JobState("waiting" if wanted in sent else "unknown")

    async def declare(self, queue: str, options: QueueOptions) -> None:
        pass

    async def schedule(self, queue: str, key: str, cron: str, data: Any, options: ScheduleOptions) -> datetime:
        check_names(options, ScheduleOptions)
        return datetime.now(UTC)

    async def set_timer(self, queue: str, key: str, data: Any, options: TimerOptions) -> datetime:
        fields = one_off_fields(options)
        at = options.get("at") or datetime.now(UTC) + timedelta(milliseconds=fields["delayMs"])
        data = json.loads(encode(data, self._client._encoder))
        self._client._timers[queue, key] = Timer(
            at, data, fields.get("partition", "Default"), fields.get("headers", {})
        )
        return at

    async def get_timer(self, queue: str, key: str) -> Timer | None:
        return self._client._timers.get((queue, key))

    async def cancel_timer(self, queue: str, key: str) -> bool:
        return self._client._timers.pop((queue, key), None) is not None

    async def set_target(self, queue: str, url: str, options: TargetOptions) -> None:
        check_names(options, TargetOptions)

    async def get_target(self, queue: str) -> Target | None:
        return None

    async def remove_target(self, queue: str) -> None:
        pass

    async def close(self) -> None:
        pass


class _Recording(_Client):
    def __init__(self, *, encoder: Encoder | None = None) -> None:
        self._encoder = encoder
        self._timers: dict[tuple[str, str], Timer] = {}
        self.sent: list[Message] = []
        """The messages of `send`, `send_many` and `complete`, with their data as a handler would get it."""
        self.completed: list[Job[Any]] = []
        """The jobs that were passed to `complete`."""
        self.kv: list[dict[str, Any]] = []
        """The key-value operations of `complete`, as the cell would get them. None is carried out."""

    @property
    def _calls(self) -> Calls:
        return _RecordedCalls(self)


class RecordingQueen(_Recording, Queen):
    """A `Queen` that records what is sent, and keeps timers that never fire.

    `get_job` returns `waiting` for what was sent, and `finished` for a job that was passed to `complete`.
    `declare`, `schedule` and the calls for targets do nothing; `work` and `request` raise.
    """


class AsyncRecordingQueen(_Recording, AsyncQueen):
    """The `RecordingQueen` for code that uses `AsyncQueen`."""
