"""Produces and consumes with a published Queen client library while somebody restarts the cell under it.

Usage: consume_through_restarts.py URL KEY HOST FOLDER

Some consumers run, each with a queue of its own. FOLDER/NUMBER-PARTITION holds the number of messages that the
consumer was given so far, so that whoever breaks the cell sees who goes on. A consume() that ends is an error.
At SIGTERM nothing more is produced, and the program waits for what is under way. It prints one line: the exit
code is 0 when every message came and each partition's first deliveries were in order.
"""

import asyncio
import signal
import sys
import time
from importlib.metadata import version
from pathlib import Path

from queen import Queen

CONSUMERS = 3
PARTITIONS = ("a", "b")
PAUSE_S = 0.2
LEASE_S = 15
REST_S_MAX = 90

URL, KEY, HOST, FOLDER = sys.argv[1:5]
RUN = "restarts%d" % time.time_ns()


class Account:
    """The messages of one partition: how many were pushed, and which came, in the order of their first delivery."""

    def __init__(self, queue, partition):
        self.queue = queue
        self.partition = partition
        self.pushed = 0
        self.came = []
        self.seen = set()
        self.repeated = 0
        self.progress = Path(FOLDER, "%s-%s" % (queue.rsplit(".", 1)[1], partition))

    def take(self, number):
        if number in self.seen:
            self.repeated += 1
        else:
            self.seen.add(number)
            self.came.append(number)
        # Whoever reads it finds a whole number.
        draft = self.progress.with_suffix(".draft")
        draft.write_text("%d\n" % len(self.came))
        draft.replace(self.progress)

    def faults(self):
        missing = [n for n in range(self.pushed) if n not in self.seen]
        if missing:
            yield "%s/%s lost %s" % (self.queue, self.partition, missing[:5])
        if self.came != sorted(self.came):
            yield "%s/%s came out of order" % (self.queue, self.partition)


async def produce(queen, account, stopping):
    """One message at a time, each again and again until it is stored, as a careful program does."""
    while not stopping.is_set():
        item = {"transactionId": "%s-%d" % (account.partition, account.pushed), "data": {"n": account.pushed}}
        try:
            await queen.queue(account.queue).partition(account.partition).push([item])
        except Exception as error:  # noqa: BLE001 - whatever the library throws, the message is still to be stored
            print("push again:", type(error).__name__, error, flush=True)
            continue
        account.pushed += 1
        await asyncio.sleep(PAUSE_S)


async def consume(queen, queue, accounts):
    async def handler(messages):
        for message in messages if isinstance(messages, list) else [messages]:
            accounts[message["partition"]].take(message["data"]["n"])

    await queen.queue(queue).batch(10).consume(handler)
    raise RuntimeError("consume() of %s came back" % queue)


async def main():
    queen = Queen(URL, bearer_token=KEY, headers={"Host": HOST})
    stopping = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopping.set)
    accounts, producers, consumers = [], [], []
    for number in range(CONSUMERS):
        queue = "%s.%d" % (RUN, number)
        await queen.queue(queue).config({"leaseTime": LEASE_S}).create()
        of_queue = {partition: Account(queue, partition) for partition in PARTITIONS}
        accounts += of_queue.values()
        producers += [asyncio.create_task(produce(queen, account, stopping)) for account in of_queue.values()]
        consumers.append(asyncio.create_task(consume(queen, queue, of_queue)))
    stopped = asyncio.create_task(stopping.wait())
    await asyncio.wait([stopped, *consumers], return_when=asyncio.FIRST_COMPLETED)
    stopping.set()
    await asyncio.gather(*producers)
    deadline = time.monotonic() + REST_S_MAX
    while time.monotonic() < deadline and any(len(account.came) < account.pushed for account in accounts):
        await asyncio.sleep(0.1)
    faults = [str(task.exception()) for task in consumers if task.done()]
    faults = ["consume() ended: %s" % fault for fault in faults]
    faults += [fault for account in accounts for fault in account.faults()]
    pushed, repeated = sum(account.pushed for account in accounts), sum(account.repeated for account in accounts)
    print(
        "queen-mq %s: %d messages, %d came again; %s"
        % (version("queen-mq"), pushed, repeated, "; ".join(faults) or "none lost, all in order"),
        flush=True,
    )
    for task in consumers:
        task.cancel()
    return 1 if faults else 0


sys.exit(asyncio.run(main()))
