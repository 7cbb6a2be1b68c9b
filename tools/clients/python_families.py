"""Runs state, locks, timers, ephemeral queues, fetch and streams of a published Queen client library of Python.

Usage: python_families.py URL [--gated]

URL is a broker's, or a proxy's with a tenant's key in QUEEN_KEY. The library's streams send no Host header of
their own, so a proxy's URL names the cluster or a shared host. With --gated the tenant's plan lacks the
features, and every step that needs one must be refused. The steps run side by side. Prints one line per step;
the exit code is the number of steps that failed.
"""

import asyncio
import os
import sys
import time
import traceback

from queen import Queen
from queen.streams import Stream

URL = sys.argv[1]
GATED = "--gated" in sys.argv
KEY = os.environ.get("QUEEN_KEY")
RUN = "py%d" % time.time_ns()
DAY_MS = 86_400_000
HOUR = dict(ttl_seconds=3600)
STEP_SECONDS_MAX = 180


def same(got, wanted):
    assert got == wanted, "got %r, wanted %r" % (got, wanted)


def name_of(what):
    return "%s.%s" % (RUN, what)


async def push(queen, what, values, partition="p"):
    await queen.queue(name_of(what)).partition(partition).push([{"data": value} for value in values])


async def take(queen, what, count):
    """Waits for so many messages, and returns the payloads of all that came."""
    values = []
    while len(values) < count:
        messages = await queen.queue(name_of(what)).batch(100).timeout_millis(2000).pop()
        if messages:
            await queen.ack(messages)
        values += [message["data"] for message in messages]
    return values


async def keys(queen):
    kv = queen.kv
    first = await kv.put(RUN, "a/1", {"n": 1}, forever=True)
    assert await kv.put(RUN, "a/1", None, expect=first["version"], **HOUR)
    same((await kv.put(RUN, "a/1", 3, expect=first["version"], **HOUR))["reason"], "version")
    same((await kv.get(RUN, "a/1"))["value"], None)
    assert await kv.put_if_absent(RUN, "a/ü", "x", **HOUR)
    same([row["key"] for row in await kv.list_all(RUN, "a/", limit=1)], ["a/1", "a/ü"])
    assert await kv.delete(RUN, "a/1")
    assert not await kv.get(RUN, "a/1")
    same((await kv.get_many(RUN, ["a/1", "a/ü"]))["missing"], ["a/1"])


async def counters_and_once(queen):
    same((await queen.kv.incr(RUN, "half", delta=0.5, **HOUR))["value"], 0.5)
    admitted = await asyncio.gather(*[queen.kv.incr(RUN, "calls", max=5, **HOUR) for _ in range(8)])
    same(sorted(result["value"] for result in admitted if result), [1, 2, 3, 4, 5])
    same(sum(await asyncio.gather(*[queen.kv.once(RUN, "once", **HOUR) for _ in range(4)])), 1)


async def riders(queen):
    await push(queen, "orders", [{"order": 1}, {"order": 1}])
    committed = []
    for _ in range(2):
        [message] = await queen.queue(name_of("orders")).batch(1).pop()
        step = queen.transaction().ack(message).once(RUN, "order-1", **HOUR).kv.incr(RUN, "orders", **HOUR)
        step.timer(name_of("bills")).key("1").payload({"bill": 1}).after_ms(0).schedule()
        committed.append(bool(await step.commit()))
    same(committed, [True, False])
    same((await queen.kv.get(RUN, "orders"))["value"], 1)
    same(await take(queen, "bills", 1), [{"bill": 1}])


async def timers(queen):
    name, odd = name_of("reminders"), "trial:a/b ü%"
    for key in (odd, "soon"):
        same((await queen.timers.schedule(name, key, {"v": 1}, delay_ms=DAY_MS))["status"], "scheduled")
    same([row["timerKey"] for row in await queen.timers.list_all(name, limit=1)], ["soon", odd])
    assert await queen.timers.peek(name, odd)
    assert await queen.timers.cancel(name, odd)
    assert not await queen.timers.peek(name, odd)
    same((await queen.timers.reschedule(name, "soon", {"v": 2}, delay_ms=200))["status"], "rescheduled")
    same(await take(queen, "reminders", 1), [{"v": 2}])
    late = await queen.timers.cancel(name, "soon", txn="t")
    same((late["status"], late["txn"]), ("absent", "t"))


async def locks(queen):
    mine, other = queen.lock(RUN, **HOUR), queen.lock(RUN, **HOUR)
    assert await mine.acquire() and not await other.acquire()
    token = mine.token
    assert await mine.renew() and mine.token > token
    same((await queen.locks.get(RUN))["holders"][0]["owner"], mine.owner)
    assert await queen.transaction().guard(mine).queue(name_of("guarded")).push([{"data": 1}]).commit()
    assert await queen.locks.release(RUN, token=mine.token)
    assert await other.acquire() and other.token > mine.token
    assert not await queen.transaction().guard(mine).queue(name_of("guarded")).push([{"data": 2}]).commit()
    assert not mine.held and await other.release()
    same(await take(queen, "guarded", 1), [1])
    permits = [queen.semaphore(name_of("pool"), 3, **HOUR) for _ in range(5)]
    same(sum(await asyncio.gather(*[permit.acquire() for permit in permits])), 3)


async def ephemeral(queen):
    queues, name = queen.ephemeral, name_of("replies/a")
    await queues.configure(name, max_length=2, policy="dropOldest", lease_seconds=3600)
    waiting = asyncio.create_task(queues.pop(name, batch=9, wait=True, timeout=60_000))
    same(await queues.push(name, [1, {"n": 2}, "3"]), {"pushed": 3})
    messages = (await waiting)["messages"]
    same([message["payload"] for message in messages], [{"n": 2}, "3"])
    same((await queues.ack(name, messages[0]))["results"][0]["outcome"], "acked")
    await queues.ack(name, messages[1], status=False, error="no")
    same((await queues.pop(name))["messages"][0]["attempts"], 2)
    same((await queues.depth(name))["pending"], 1)
    assert name in [row["queue"] for row in (await queues.queues())["queues"]]
    same((await queues.reset(name))["dropped"], 1)
    assert (await queues.delete(name))["deleted"]


async def fetch(queen):
    log = queen.queue(name_of("log"))
    await push(queen, "log", [1, 2, 3], "a")
    safe = (await log.changed_since())["safeTime"]
    await push(queen, "log", [4], "b")
    same([row["name"] for row in (await log.changed_since(safe))["partitions"]], ["b"])
    read = await log.fetch(["a", "b", "none"], offsets={"a": 1}, max_bytes=1)
    same([[record["payload"] for record in each["records"]] for each in read.values()], [[2, 3], [4], []])


def source(queen, what):
    return Stream.from_(queen.queue(name_of(what)))


async def results(queen, what, stream, count, **options):
    """Runs a stream until its sink has so many messages, and returns them."""
    runner = await stream.to(queen.queue(name_of(what + ".out"))).run(
        name_of(what), URL, bearer_token=KEY, subscription_mode="all", max_wait_millis=500, **options
    )
    try:
        return await take(queen, what + ".out", count)
    finally:
        await runner.stop()


def events(*pairs):
    return [{"at": 1_700_000_000_000 + 1000 * second, "n": n} for second, n in pairs]


BY_EVENT = dict(event_time=lambda message: message["data"]["at"])
SUM = {"sum": lambda value: value["n"]}


async def stream_over_partitions(queen):
    for partition in range(6):
        await push(queen, "plain", [{"n": 2 * partition}, {"n": 2 * partition + 1}], str(partition))
    even = source(queen, "plain").filter(lambda m: m["data"]["n"] % 2 == 0).map(lambda m: {"n": m["data"]["n"] // 2})
    same(sorted(value["n"] for value in await results(queen, "plain", even, 6)), list(range(6)))


async def stream_window_across_a_restart(queen):
    def sums(seconds):
        return source(queen, "sums").window_tumbling(seconds=seconds, **BY_EVENT).aggregate(SUM)

    await push(queen, "sums", events((0, 1), (1, 2), (10, 4)))
    same(await results(queen, "sums", sums(10), 1), [{"sum": 3}])
    await push(queen, "sums", events((11, 8), (20, 16)))
    same(await results(queen, "sums", sums(10), 1), [{"sum": 12}])
    [changed] = await asyncio.gather(results(queen, "sums", sums(5), 0), return_exceptions=True)
    assert "config_hash mismatch" in str(changed), changed
    # The watermark of before the reset would drop these events as late.
    await push(queen, "sums", events((0, 32), (5, 64)))
    same(await results(queen, "sums", sums(5), 1, reset=True), [{"sum": 32}])


async def stream_sliding_and_session_windows(queen):
    for what in ("sliding", "session"):
        await push(queen, what, events((1, 1), (6, 2), (100, 4)))
    sliding = source(queen, "sliding").window_sliding(size=10, slide=5, **BY_EVENT).aggregate(SUM)
    same(sorted(value["sum"] for value in await results(queen, "sliding", sliding, 3)), [1, 2, 3])
    session = source(queen, "session").window_session(gap=30, **BY_EVENT).aggregate(SUM)
    same(await results(queen, "session", session, 1), [{"sum": 3}])


async def stream_flushes_an_idle_window(queen):
    await push(queen, "idle", [{"n": 1}, {"n": 2}])
    idle = source(queen, "idle").window_tumbling(seconds=1, idle_flush_ms=300).aggregate(SUM)
    same(await results(queen, "idle", idle, 1), [{"sum": 3}])


async def stream_gate(queen):
    denied = []

    def all_but_once(value, context):
        if value["n"] == 2 and not denied:
            denied.append(value)
            return False
        context.state["passed"] = value["passed"] = context.state.get("passed", 0) + 1
        return True

    await queen.queue(name_of("gate")).config({"leaseTime": 3}).create()
    await push(queen, "gate", [{"n": n} for n in range(4)])
    passed = await results(queen, "gate", source(queen, "gate").gate(all_but_once), 4)
    same(passed, [{"n": n, "passed": n + 1} for n in range(4)])


STEPS = [
    keys,
    counters_and_once,
    riders,
    timers,
    ephemeral,
    stream_over_partitions,
    stream_window_across_a_restart,
    stream_sliding_and_session_windows,
    stream_flushes_an_idle_window,
    stream_gate,
]
# Version 1 of the library has neither.
if hasattr(Queen, "lock"):
    STEPS += [locks, fetch]


async def fails(queen, step):
    [error] = await asyncio.gather(asyncio.wait_for(step(queen), STEP_SECONDS_MAX), return_exceptions=True)
    refused = GATED and step is not fetch
    good = "does not include" in str(error) if refused else error is None
    print("%-5s %s%s" % ("ok" if good else "FAIL", step.__name__, " is refused" if refused else ""))
    if error and not good:
        traceback.print_exception(error)
    return not good


async def main():
    async with Queen(URL, bearer_token=KEY) as queen:
        return sum(await asyncio.gather(*[fails(queen, step) for step in STEPS]))


if __name__ == "__main__":
    sys.exit(asyncio.run(main()))
