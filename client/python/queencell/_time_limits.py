"""The time limits of a worker's jobs. Runs on the I/O loop."""

import asyncio
from typing import NoReturn

from ._acks import log_failure
from ._handlers import Handlers
from ._lease import Delivery
from ._transport import log

# The time of a job can stand still just before its limit.
CHECK_SECONDS_MIN = 0.01


async def watch(handlers: Handlers, timeout_seconds: float | None, long_job_seconds: int) -> NoReturn:
    """Fails the jobs that exceed their time limit. Without a limit, it logs the long ones.

    No job needs a timer of its own: one that starts during a sleep can't reach the limit before that sleep ends.
    """
    limit = timeout_seconds or long_job_seconds
    exceeded: set[Delivery] = set()
    while True:
        seconds_left = {each: limit - each.seconds_run() for each in handlers.running()}
        known, exceeded = exceeded, {each for each, seconds in seconds_left.items() if seconds <= 0}
        for each in exceeded - known:
            if timeout_seconds:
                error = TimeoutError(f"the job exceeded its time limit of {limit:g} s")
                is_dead = each.job.last_attempt and not (each.committed or each.job.lease_lost.is_set())
                if handlers.give_up(each, error):
                    log_failure(each.job, error, is_dead)
            else:
                text = "job %s of queue %s is still running after %d s; timeout_seconds sets a time limit"
                log.warning(text, each.job.transaction_id, each.job.queue, limit)
        soonest = min((seconds for seconds in seconds_left.values() if seconds > 0), default=limit)
        await asyncio.sleep(max(soonest, CHECK_SECONDS_MIN))


def abandon(handlers: Handlers) -> None:
    """Gives back the running jobs."""
    for each in handlers.running():
        if handlers.give_up(each, None):
            text = "job %s of queue %s exceeded the time limit of the stop"
            log.warning(text, each.job.transaction_id, each.job.queue)
