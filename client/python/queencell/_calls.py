"""The calls that `Queen` and `AsyncQueen` share. Runs on the I/O loop, with the caller's context variables."""

import asyncio
import re
from collections.abc import Coroutine, Mapping, Sequence
from datetime import datetime
from typing import Any

from ._acks import completed
from ._errors import Forbidden, InvalidRequest, LeaseLost, NotFound, PayloadTooLarge, QueenError, error_of
from ._job_state import JobState, job_path, job_state_of
from ._lease import Delivery, Job
from ._messages import Message, Receipt, encode, push_item
from ._options import QueueOptions, ScheduleOptions, TargetOptions, TimerOptions, camel_case, check_names
from ._producer import Producer, trace_context, uuid7
from ._push_queue import Entry
from ._targets import Target, target_body, target_of, target_path
from ._timers import Timer, one_off_fields, timer_of, timer_operation, timer_path
from ._transport import Backoff, Transport
from ._turns import Turns
from ._worker import Worker

KvOperations = Sequence[Mapping[str, Any]]
# A program that runs without these would break its order, or store its secrets in the clear.
ESSENTIAL_OPTIONS = frozenset({"delivery", "encryptionEnabled"})
LONG_POLL_PATH = re.compile(r"(/api/v1/)?(pop|ephemeral/pop|fetch)\b")
CURES: Mapping[type[QueenError], str] = {
    InvalidRequest: "correct its follow-ups or key-value operations",
    PayloadTooLarge: "shrink its follow-ups, or send them in pages with send_many, with fixed transaction ids",
}


class Calls:
    def __init__(self, transport: Transport) -> None:
        self.transport = transport
        self.workers: set[Worker] = set()
        self._producer = Producer(transport)
        self._turns = Turns(transport)

    def is_healthy(self) -> bool:
        """Any thread may call this."""
        return not any(worker.handlers.overdue.all_hang for worker in self.workers.copy())

    async def send(self, entries: list[Entry], timeout_seconds: float | None) -> list[Receipt]:
        return await self._producer.send(entries, timeout_seconds)

    async def close(self) -> None:
        await self.transport.close()

    async def request(self, method: str, path: str, body: Any, idempotent: bool) -> Any:
        idempotent = idempotent or method.upper() == "GET"
        may_wait = bool(LONG_POLL_PATH.match(path))
        return await self.transport.request(method, path, body, idempotent=idempotent, may_wait=may_wait)

    async def declare(self, queue: str, options: QueueOptions) -> None:
        if options.get("encryption_enabled") is False:
            # The cell takes only null for "off", since Queen MQ's clients send false unasked.
            options = {**options, "encryption_enabled": None}
        try:
            result = await self.transport.request("POST", "configure", {"queue": queue, "options": camel_case(options)})
        except Forbidden as error:
            if not error.differing_options or ESSENTIAL_OPTIONS.intersection(error.differing_options):
                raise
            names, result = ", ".join(error.differing_options), {}
            self.transport.warn_once(f"queue {queue} keeps its options, because changing {names} needs the scope admin")
        if ignored := result.get("ignoredOptions"):
            self.transport.warn_once(f"the cell ignores these queue options: {', '.join(ignored)}")

    async def schedule(self, queue: str, key: str, cron: str, data: Any, options: ScheduleOptions) -> datetime:
        check_names(options, ScheduleOptions)
        return await self._put_timer(queue, key, data, {"cron": cron, **camel_case(options)})

    async def set_timer(self, queue: str, key: str, data: Any, options: TimerOptions) -> datetime:
        fields = one_off_fields(options) | trace_context()
        return await self._put_timer(queue, key, data, fields, options.get("timeout_seconds"))

    async def _put_timer(
        self, queue: str, key: str, data: Any, fields: dict[str, Any], timeout_seconds: float | None = None
    ) -> datetime:
        operation = timer_operation(queue, key, data, self.transport.encoder) | fields
        result = await self.transport.request_within(timeout_seconds, "POST", "timers", {"operations": [operation]})
        if warning := result["results"][0].get("warning"):
            self.transport.warn_once(f"schedule {key} of queue {queue}: {warning}")
        return datetime.fromisoformat(result["results"][0]["deliverAt"])

    async def get_job(
        self, queue: str, transaction_id: str, partition: str | None, group: str | None, sent_at: datetime | None
    ) -> JobState:
        path = job_path(queue, transaction_id, partition, group, sent_at)
        return job_state_of(await self.transport.request("GET", path))

    async def get_timer(self, queue: str, key: str) -> Timer | None:
        result = await self.transport.request("GET", timer_path(queue, key))
        return timer_of(result) if result["found"] else None

    async def cancel_timer(self, queue: str, key: str) -> bool:
        return bool((await self.transport.request("DELETE", timer_path(queue, key)))["ok"])

    async def set_target(self, queue: str, url: str, options: TargetOptions) -> None:
        await self.transport.request("PUT", target_path(queue), target_body(url, options))

    async def get_target(self, queue: str) -> Target | None:
        try:
            return target_of(await self.transport.request("GET", target_path(queue)))
        except NotFound as error:
            if error.code != "target_not_found":
                raise
            return None

    async def remove_target(self, queue: str) -> None:
        await self.transport.request("DELETE", target_path(queue))

    def complete(self, job: Job[Any], results: Sequence[Message], kv: KvOperations) -> Coroutine[Any, Any, None]:
        """Runs on the caller's thread, so that the worker knows of the call even if the handler returns at once."""
        if job._delivery:
            job._delivery.is_completing = True
        return self._complete(job._delivery, results, kv)

    async def _complete(self, delivery: Delivery | None, results: Sequence[Message], kv: KvOperations) -> None:
        if delivery is None or delivery.settling:
            raise ValueError("a job can be completed once, and only while a worker's handler runs it")
        ack = {"type": "ack", "consumerGroup": delivery.group, **completed(delivery)}
        trace = trace_context()
        pushes = [_follow_up(each) | trace for each in results]
        body = {"operations": [ack, *pushes], **({"kv": list(kv)} if kv else {})}
        delivery.transaction = asyncio.create_task(self._commit(delivery, body))
        try:
            await delivery.transaction
        except QueenError as error:
            _note_if_incurable(delivery, error)
            raise
        finally:
            delivery.transaction = None

    async def _commit(self, delivery: Delivery, body: Mapping[str, Any]) -> None:
        # Encoded before the wait for the turn, during which the caller may change its data.
        content = encode(body, self.transport.encoder)
        async with self._turns.take(delivery):
            backoff = Backoff(self.transport.retry_seconds)
            # Only one transaction can commit for a delivery, so a retry is safe.
            result = await self.transport.request("POST", "transaction", content, backoff=backoff)
        if _has_committed(result, backoff.in_doubt):
            delivery.committed = True
            return
        if backoff.in_doubt:
            result["error"] = f"an earlier attempt may have committed; the retry got: {result.get('error')}"
        error = error_of(200, result)
        error.in_doubt = backoff.in_doubt
        if isinstance(error, LeaseLost):
            delivery.job.lease_lost.set()
        raise error


def _note_if_incurable(delivery: Delivery, error: QueenError) -> None:
    if (cure := CURES.get(type(error))) and not error.in_doubt:
        error.args = (f"{error}; no retry can complete this job: {cure}",)
        delivery.incurable = error


def _follow_up(message: Message) -> dict[str, Any]:
    identity = {"skipDuplicate": True} if message.transaction_id else {"transactionId": uuid7()}
    return {"type": "push", **push_item(message), **identity}


def _has_committed(response: Mapping[str, Any], in_doubt: bool) -> bool:
    if response.get("reason") == "duplicate":
        # Only a generated id is refused as a duplicate, and only this transaction can have stored it.
        return True
    code = response.get("code")
    return bool(response["success"]) or code == "already_committed" or (code == "maybe_committed" and in_doubt)
