"""The blocking and the async client."""

import asyncio
import os
import re
from collections.abc import Iterable
from datetime import datetime
from typing import Any, Self, Unpack

from ._calls import Calls, KvOperations
from ._greenlets import private_loop
from ._handler_calls import Handler
from ._io_loop import run, run_blocking
from ._job_state import JobState
from ._lease import Job
from ._messages import Encoder, Message, Receipt, SendOptions
from ._options import QueueOptions, ScheduleOptions, TargetOptions, TimerOptions, WorkOptions
from ._producer import prepare
from ._runner import work
from ._targets import Target
from ._timers import Timer
from ._transport import Transport


def _unquoted(value: str) -> str:
    """A secret file ends in a newline, and Docker keeps the quotes of an environment file."""
    return value.strip().strip("\"'").strip()


class _Client:
    def __init__(
        self,
        url: str | None = None,
        key: str | None = None,
        *,
        ca_file: str | None = None,
        retry_seconds: float = 60,
        encoder: Encoder | None = None,
    ) -> None:
        """
        Args:
            url: The cell's URL; `QUEEN_URL` by default.
            key: The API key; `QUEEN_KEY` by default.
            ca_file: A PEM file with the certificates to trust.
            retry_seconds: How long a call may wait and retry without progress. With 0 it makes one attempt.
            encoder: Converts a value that `json` can't encode, like `default` of `json.dumps`. `str` suits a UUID, a
                datetime and a Decimal.
        """
        url = re.sub(r"(?<!/)/(api/v1|console)/?$", "", _unquoted(url or os.environ.get("QUEEN_URL", "")))
        key = _unquoted(key or os.environ.get("QUEEN_KEY", "")).removeprefix("Bearer ")
        if not url.startswith(("http://", "https://")):
            raise ValueError("pass url or set QUEEN_URL, beginning with https:// or http://")
        if not (key and key.isascii() and key.isprintable()):
            raise ValueError("pass key or set QUEEN_KEY to an API key")
        self._encoder = encoder
        self._settings = (url, key, ca_file, float(retry_seconds), encoder)
        self._by_process = {os.getpid(): Calls(Transport(*self._settings))}

    @property
    def _calls(self) -> Calls:
        """A forked process must neither use nor close the connections of its parent."""
        pid = os.getpid()
        return self._by_process.get(pid) or self._by_process.setdefault(pid, Calls(Transport(*self._settings)))

    def is_healthy(self) -> bool:
        """For a liveness probe: false while all handlers of a worker hang beyond their time limit. Sends no request."""
        return self._calls.is_healthy()


class Queen(_Client):
    """A client whose calls block. Threads may share it, and it survives a fork. A failed call raises `QueenError`."""

    def send(
        self, queue: str, data: Any, *, timeout_seconds: float | None = None, **options: Unpack[SendOptions]
    ) -> Receipt:
        """Sends one message, and returns when it is durable. `timeout_seconds` replaces `retry_seconds`.

        A message without a `transaction_id` gets a UUIDv7, so retries create no duplicates unless the queue's
        deduplication is off. The time limit covers waiting and retries. `retry_seconds` restarts whenever the sends
        ahead are stored, and `timeout_seconds` only when part of the call's own batch is.

        Concurrent sends share one request, in the order of their calls. A rejected message fails only its own send, and
        a full queue delays no other queue. Sends of more than 50 messages or 1 MiB go separately, so smaller ones can
        overtake them. Near the rate limit, pushes are spaced by up to a second.

        A message carries its caller's OpenTelemetry context. With another tracer, put `traceparent` in `headers`.
        In a `span` queue, a delayed message needs a `partition`.
        """
        return self.send_many([Message(queue, data, **options)], timeout_seconds=timeout_seconds)[0]

    def send_many(self, messages: Iterable[Message], *, timeout_seconds: float | None = None) -> list[Receipt]:
        """Sends messages in order, in batches that fit the plan. It is not atomic: see `QueenError.unsent`."""
        return run_blocking(self._calls.send(prepare(messages, self._encoder), timeout_seconds))

    def get_job(
        self,
        queue: str,
        transaction_id: str,
        *,
        partition: str | None = None,
        group: str | None = None,
        sent_at: datetime | None = None,
    ) -> JobState:
        """Returns what has become of a job; its state is `unknown` if it is not stored. Any scope allows this.

        Pass the `partition` that the job was sent to. Without `group`, the result describes the group that is worst
        off. A generated id tells the cell where to search. With an id of your own, pass `sent_at` to find an old job.
        """
        return run_blocking(self._calls.get_job(queue, transaction_id, partition, group, sent_at))

    def declare(self, queue: str, **options: Unpack[QueueOptions]) -> None:
        """Creates a missing queue, and changes only the named options.

        Changing options that someone has chosen needs the scope `admin`. Without it, the call logs a warning and the
        queue stays as it is. It raises if `delivery` or `encryption_enabled` differs.
        """
        run_blocking(self._calls.declare(queue, options))

    def schedule(self, queue: str, key: str, cron: str, data: Any, **options: Unpack[ScheduleOptions]) -> datetime:
        """Creates or updates the schedule that queue and key name, and returns the time of its next run.

        A schedule is a recurring timer, so `get_timer` reads it and `cancel_timer` removes it.
        """
        return run_blocking(self._calls.schedule(queue, key, cron, data, options))

    def set_timer(self, queue: str, key: str, data: Any, **options: Unpack[TimerOptions]) -> datetime:
        """Has a message sent after `delay_seconds`, or `at` a time, and returns that time.

        It replaces the pending timer or the schedule of the same queue and key, so setting a timer again moves it.
        The message carries the caller's trace context, as with `send`. In a web request, set `timeout_seconds`.
        """
        return run_blocking(self._calls.set_timer(queue, key, data, options))

    def get_timer(self, queue: str, key: str) -> Timer | None:
        """Returns a pending timer or a schedule; None if it has fired, was cancelled, or never was set."""
        return run_blocking(self._calls.get_timer(queue, key))

    def cancel_timer(self, queue: str, key: str) -> bool:
        """Removes a pending timer or a schedule, and returns whether there was one. A sent message stays.

        The result is also false if a response was lost, and the retry found the timer removed.
        """
        return run_blocking(self._calls.cancel_timer(queue, key))

    def set_target(self, queue: str, url: str, **options: Unpack[TargetOptions]) -> None:
        """Has the cell POST the queue's jobs to a `Receiver` at this URL. Creates a missing queue.

        Needs the scope `admin`. Repeating the call changes nothing, but resumes a stopped target.
        """
        run_blocking(self._calls.set_target(queue, url, options))

    def get_target(self, queue: str) -> Target | None:
        """Returns the queue's target with its state, or None if it has none. Needs the scope `read`."""
        return run_blocking(self._calls.get_target(queue))

    def remove_target(self, queue: str) -> None:
        """Removes the queue's target, if it has one. The jobs stay. Needs the scope `admin`."""
        run_blocking(self._calls.remove_target(queue))

    def work(self, queue: str, handler: Handler, **options: Unpack[WorkOptions]) -> None:
        """Runs a plain or async handler for each job, until SIGTERM or SIGINT.

        A handler that returns completes its job, and one that raises fails it. At a stop, running handlers finish and
        other jobs are given back. Raises if the API key is revoked, or if the first pop gets a permanent error.

        A new group gets the mode `jobs`, unless its queue has one: the jobs of a named partition run in order, and
        all others side by side.

        For each idle handler, a pop takes one partition that keeps order, or one other job. From a backlog of quick
        jobs, the worker also prefetches about 20 ms of work for each handler, and gives back what has waited 100 ms.
        After a crash, those jobs wait for their lease, and the last few that had ended run again.

        In a `span` queue a partition's batch is acknowledged at once, so up to `batch` jobs run again after a crash;
        `attempt` counts deliveries of the batch, and jobs that use `complete` share its retry count.

        A job whose lease has expired twice in a row may have crashed its workers, and runs alone: the worker waits up
        to one lease time for running jobs, and pops no others for up to five. A process runs one such job at a time.

        When a lease is lost, `job.lease_lost` is set for every job of its pop. The handler should then raise, which
        uses up no retry. If it returns, the job is completed provided its lease is still valid.

        A handler that outlasts its time limit is overdue. Up to `max_overdue` of them don't count towards
        `concurrency`; each further one counts until it ends (see `is_healthy`). For one more time limit, the worker
        starts no other job of its partition, if that keeps order. Another worker can. A stop does not wait for such a
        handler. Without a limit, a job is logged after five lease times.

        During an outage, pops are retried indefinitely, and acknowledgements for `lease_seconds`, even at a stop. Jobs
        that are on the network when a stop closes the long poll wait for their lease to expire. The application's own
        signal handler runs when the workers have ended, so a job that is to end early watches `job.stopping`. A second
        signal more than a second later ends the process.

        Plain handlers run on threads, async ones on the caller's event loop, and renewals on a separate thread. To
        consume several queues, pass several `AsyncQueen.work` calls to `asyncio.gather`.
        """
        # With a factory, the runner leaves the thread's current event loop as it is.
        with private_loop(), asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner:
            runner.run(work(self._calls, queue, handler, options))

    def complete(self, job: Job[Any], results: Iterable[Message] = (), *, kv: KvOperations = ()) -> None:
        """In a handler: completes the job, pushes its results and writes keys, all in one transaction.

        Needs the scope `produce`. The request is never split, and is retried if its response is lost. The outcome can
        remain `in_doubt` if the library generated none of the results' ids, or if a key-value operation is conditional.
        Let that error propagate: either the transaction has committed, or the job will run again.

        A refusal that each retry would get too, as for more results than the plan's burst, makes the job a dead letter
        at once, unless the handler catches it.

        As with `send`, the results carry the caller's trace context, and one whose id is stored already is left out.

        Near the rate limit, a client's calls take turns, at most a second apart. The wait does not count towards the
        job's time limit, the lease is renewed meanwhile, and a stop ends the wait.
        """
        run_blocking(self._calls.complete(job, list(results), kv))

    def request(self, method: str, path: str, body: Any = None, *, idempotent: bool = False) -> Any:
        """Calls any route, and returns its JSON. A path without a leading slash is below `/api/v1/`.

        A request that the cell may have carried out is retried only if it is a GET or `idempotent`. Such a call
        ends within `retry_seconds`, except that a pop or a fetch waits up to 65 s for each response.
        """
        return run_blocking(self._calls.request(method, path, body, idempotent))

    def close(self) -> None:
        """Closes the connections. A later call opens new ones."""
        run_blocking(self._calls.close())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class AsyncQueen(_Client):
    """The calls of `Queen` as coroutines, for any asyncio event loop."""

    async def send(
        self, queue: str, data: Any, *, timeout_seconds: float | None = None, **options: Unpack[SendOptions]
    ) -> Receipt:
        """See `Queen.send`. Cancelling the task withdraws the message, unless it is already on its way."""
        return (await self.send_many([Message(queue, data, **options)], timeout_seconds=timeout_seconds))[0]

    async def send_many(self, messages: Iterable[Message], *, timeout_seconds: float | None = None) -> list[Receipt]:
        """See `Queen.send_many`."""
        return await run(self._calls.send(prepare(messages, self._encoder), timeout_seconds))

    async def get_job(
        self,
        queue: str,
        transaction_id: str,
        *,
        partition: str | None = None,
        group: str | None = None,
        sent_at: datetime | None = None,
    ) -> JobState:
        """See `Queen.get_job`."""
        return await run(self._calls.get_job(queue, transaction_id, partition, group, sent_at))

    async def declare(self, queue: str, **options: Unpack[QueueOptions]) -> None:
        """See `Queen.declare`."""
        await run(self._calls.declare(queue, options))

    async def schedule(
        self, queue: str, key: str, cron: str, data: Any, **options: Unpack[ScheduleOptions]
    ) -> datetime:
        """See `Queen.schedule`."""
        return await run(self._calls.schedule(queue, key, cron, data, options))

    async def set_timer(self, queue: str, key: str, data: Any, **options: Unpack[TimerOptions]) -> datetime:
        """See `Queen.set_timer`."""
        return await run(self._calls.set_timer(queue, key, data, options))

    async def get_timer(self, queue: str, key: str) -> Timer | None:
        """See `Queen.get_timer`."""
        return await run(self._calls.get_timer(queue, key))

    async def cancel_timer(self, queue: str, key: str) -> bool:
        """See `Queen.cancel_timer`."""
        return await run(self._calls.cancel_timer(queue, key))

    async def set_target(self, queue: str, url: str, **options: Unpack[TargetOptions]) -> None:
        """See `Queen.set_target`."""
        await run(self._calls.set_target(queue, url, options))

    async def get_target(self, queue: str) -> Target | None:
        """See `Queen.get_target`."""
        return await run(self._calls.get_target(queue))

    async def remove_target(self, queue: str) -> None:
        """See `Queen.remove_target`."""
        await run(self._calls.remove_target(queue))

    async def work(self, queue: str, handler: Handler, **options: Unpack[WorkOptions]) -> None:
        """See `Queen.work`. Cancelling the task also stops the worker, after its running handlers."""
        await work(self._calls, queue, handler, options)

    async def complete(self, job: Job[Any], results: Iterable[Message] = (), *, kv: KvOperations = ()) -> None:
        """See `Queen.complete`."""
        await run(self._calls.complete(job, list(results), kv))

    async def request(self, method: str, path: str, body: Any = None, *, idempotent: bool = False) -> Any:
        """See `Queen.request`."""
        return await run(self._calls.request(method, path, body, idempotent))

    async def aclose(self) -> None:
        """Closes the connections. A later call opens new ones."""
        await run(self._calls.close())

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()
