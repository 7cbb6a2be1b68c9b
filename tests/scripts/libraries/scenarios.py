"""The scenarios that every job library must pass. `scenarios.py NAME VARIANT…` runs one with all libraries.

Each library has a tenant of its own, and a driver program with these commands on the queue `jobs`:

    send COUNT                       sends the jobs "0", "1" and so on
    each TIMEOUT NAME…               sends each job by a concurrent call; prints "sent NAME" or "unsent NAME CODE DOUBT"
    work CONCURRENCY LEASE_SECONDS   prints "start NAME" and "end NAME" for each job, and "stopping" after SIGTERM
         [TIMEOUT [STOP_TIMEOUT]]    the time limits in seconds; 0 for none
         [MAX_OVERDUE]               the library's default if it is omitted

A job is its name. "poison" always fails, "flaky" fails twice, "hold" runs until the file `release` exists, and "chain"
is completed in a transaction that pushes to `results`. An error that ends a driver is printed as "error CODE".
"hang" never ends, "later" asks once for a retry after a second, "busy" is postponed twice, and "huge" is too large to
send. A job whose name begins with "stuck" is like "hold", but its handler does not react to a time limit. A worker
with a time limit prints "unhealthy" when its health check fails. "crash" ends the process, and a job whose name begins
with "fast" takes no time.
"""

import os
import subprocess
import sys
import tempfile
import threading
import time
import traceback
import uuid
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from pathlib import Path

from cell import PATIENCE_SECONDS, URL, Relay, Tenant, control_plane, eventually, kill

APP = Path(os.environ["APP"])
DRIVERS = {
    "python": [sys.executable, APP / "driver.py", "plain"],
    "python-async": [sys.executable, APP / "driver.py", "async"],
    "typescript": ["node", APP / "driver.mjs"],
    "java": [
        os.environ["DRIVER_JAVA"],
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-Xmn8m",
        f"-XX:SharedArchiveFile={APP}/driver.jsa",
        "-cp",
        os.environ["DRIVER_CLASSPATH"],
        "dev.queencell.client.ScenarioDriver",
    ],
}
all_ready = threading.Barrier(len(DRIVERS), timeout=PATIENCE_SECONDS)


class Driver(subprocess.Popen):
    def __init__(self, command, url, key):
        self.folder = Path(tempfile.mkdtemp(dir=APP))
        # A real cell has a host name, and a library must resolve it.
        env = {**os.environ, "QUEEN_URL": url.replace("127.0.0.1", "localhost"), "QUEEN_KEY": key}
        with open(self.folder / "output", "a") as output:
            super().__init__(command, cwd=self.folder, env=env, stdout=output, stderr=output)

    def lines(self):
        return (self.folder / "output").read_text().splitlines()

    def jobs(self, event):
        return [line.split()[1] for line in self.lines() if line.startswith(f"{event} ")]

    def prints(self, line):
        eventually(lambda: line in self.lines() or self.poll() is not None, line)
        assert line in self.lines(), f"ended without: {line}"

    def logged(self, text):
        return sum(text in line for line in self.lines())

    def release(self):
        (self.folder / "release").touch()

    def ends(self):
        return self.wait(PATIENCE_SECONDS)


class Trial(Tenant):
    """One library in one scenario."""

    def __init__(self, library, plan):
        super().__init__(plan)
        self.library = library
        self.drivers = []

    def start(self, *arguments, url=URL):
        self.drivers.append(Driver([*DRIVERS[self.library], *map(str, arguments)], url, self.key))
        return self.drivers[-1]

    def work(self, concurrency=1, lease_seconds=600, url=URL):
        return self.start("work", concurrency, lease_seconds, url=url)

    def drains(self):
        eventually(self.is_drained, "all jobs are acknowledged")


def equal(actual, expected):
    assert actual == expected, f"expected {expected}, got {actual}"


def numbers(count):
    return [str(number) for number in range(count)]


def poison_job(trial, mode):
    trial.configure(delivery=mode, retryLimit=2, retryDelay=0)
    trial.push("a", "b", "flaky", "poison", "c")
    worker = trial.work(concurrency=2)
    worker.prints("end c")
    trial.drains()
    in_order = sorted if mode == "shared" else list
    equal(in_order(worker.jobs("start")), in_order(["a", "b", *["flaky"] * 3, *["poison"] * 3, "c"]))
    [letter] = trial.call("dlq?queue=jobs")["messages"]
    equal(letter["data"], "poison")
    assert "card declined" in letter["errorMessage"]
    assert "driver." in letter["errorMessage"].lower(), "no frame of the handler"
    equal(worker.logged("becomes a dead letter"), 1)


def undeclared_queue(trial):
    """The first pop holds jobs with and without a partition. The last ones follow a pop that had only ordered jobs."""
    trial.push("hold", "after", partition="p")
    trial.push("hold", "hold")
    worker = trial.work(concurrency=5)
    eventually(lambda: worker.jobs("start") == ["hold"] * 3, "three jobs run at once")
    trial.push("ordered", partition="q")
    worker.prints("end ordered")
    trial.push("poison", "busy", *numbers(5))
    eventually(lambda: {"busy", *numbers(5)} <= {*worker.jobs("end")}, "the jobs pass a failing one")
    assert "after" not in worker.jobs("start")
    worker.release()
    worker.prints("end after")
    once = [name for name in worker.jobs("start") if name not in ("poison", "busy")]
    equal(sorted(once), [*numbers(5), "after", *["hold"] * 3, "ordered"])


def undeclared_span(trial):
    trial.push("first")
    trial.call("pop/queue/jobs?consumerGroup=workers&autoAck=true")
    worker = trial.work()
    for job in numbers(2):
        trial.push(job)
        worker.prints(f"end {job}")
    equal(worker.logged("the delivery mode span"), 1)


def mixed_queue(trial):
    """After a job of a partition, a pop for the rest of that partition would bring those without one."""
    trial.push("plain")
    relay = Relay()
    worker = trial.work(url=relay.url)
    worker.prints("end plain")
    trial.push("hold", partition="p")
    worker.prints("start hold")
    trial.push(*numbers(5))
    worker.release()
    trial.drains()
    pops = [each.response for each in relay.requests if "/pop/" in each.line and each.response.status_code == 200]
    equal(sum(len(response.json()["messages"]) for response in pops), 7)


def long_job(trial):
    trial.configure(delivery="shared")
    trial.push("hold", "quick")
    worker = trial.work(concurrency=2, lease_seconds=9)
    worker.prints("start hold")
    worker.prints("end quick")
    equal(trial.pop(wait_seconds=14), [])
    worker.release()
    trial.drains()
    equal(sorted(worker.jobs("start")), ["hold", "quick"])


def partition_order(trial, mode):
    trial.configure(delivery=mode)
    trial.push("hold", "after", partition="slow")
    for partition in "abc":
        trial.push(*(partition + number for number in numbers(12)), partition=partition)
    worker = trial.work(concurrency=3)
    for partition in "abc":
        worker.prints(f"end {partition}11")
        events = [f"{event} {partition}{number}" for number in numbers(12) for event in ("start", "end")]
        equal([line for line in worker.lines() if line in events], events)
    assert "after" not in worker.jobs("start")
    worker.release()
    worker.prints("end after")


def sigterm(trial, mode):
    trial.configure(delivery=mode, retryLimit=0, retryLimitCounts="deliveries")
    trial.push("a", "b", "hold", "c", "d")
    worker = trial.work()
    worker.prints("start hold")
    worker.terminate()
    worker.prints("stopping")
    worker.release()
    equal(worker.ends(), 143 if trial.library == "java" else 0)
    equal(worker.jobs("end"), ["a", "b", "hold"])
    equal([(job["data"], job["deliveryAttempt"]) for job in trial.pop()], [("c", 1), ("d", 1)])


def stop_during_pop(trial):
    """The body of a pop's response arrives later than a stopping worker waits for a long poll."""

    def stop_and_stall(response):
        if "/pop/" in response.url.path and response.status_code == 200:
            worker.terminate()
            time.sleep(2)

    trial.configure(delivery="shared")
    relay = Relay()
    relay.before_body = stop_and_stall
    worker = trial.work(url=relay.url)
    trial.push("a")
    worker.ends()
    equal([(job["data"], job["deliveryAttempt"]) for job in trial.pop()], [("a", 1)])


def killed_worker(trial):
    trial.configure(delivery="shared")
    trial.push("done", "hold")
    first = trial.work(lease_seconds=6)
    first.prints("start hold")
    first.kill()
    second = trial.work()
    second.release()
    second.prints("end hold")
    second.terminate()
    second.ends()
    assert trial.is_drained()
    equal(second.jobs("start"), ["hold"])


def killed_busy_worker(trial):
    """The jobs of a worker that was killed once run side by side again, and so do new ones."""
    trial.configure(delivery="shared", retryLimit=5)
    trial.push("hold", "hold")
    first = trial.work(concurrency=2, lease_seconds=6)
    eventually(lambda: len(first.jobs("start")) >= 2, "both jobs run")
    first.kill()
    second = trial.work(concurrency=3)
    eventually(lambda: len(second.jobs("start")) == 2, "both jobs run again")
    trial.push("new")
    second.prints("end new")


def killed_service(trial, unit):
    """A job ends, and a producer starts, while the service is down."""
    trial.configure(delivery="shared")
    trial.push("hold")
    worker = trial.work(concurrency=3)
    worker.prints("start hold")
    if all_ready.wait() == 0:
        kill(unit)
    all_ready.wait()
    worker.release()
    equal(trial.start("send", 10).ends(), 0)
    trial.drains()
    equal(sorted(worker.jobs("start")), [*numbers(10), "hold"])


def rate_limit(trial):
    """The plan takes 100 messages at once, and then 20 a second."""
    trial.configure(delivery="shared")
    relay = Relay()
    equal(trial.start("send", 180, url=relay.url).ends(), 0)
    for request, retry in pairwise(relay.requests):
        assert retry.came - request.came >= int(request.response.headers.get("retry-after", 0)), "retried too soon"
    worker = trial.work(concurrency=20)
    eventually(lambda: len(worker.jobs("end")) >= 180, "all jobs have run")
    trial.drains()
    equal(sorted(worker.jobs("start"), key=int), numbers(180))
    equal(trial.stored("jobs"), numbers(180))


def revoked_key(trial):
    trial.push("hold")
    worker = trial.start("work", 1, 600, 600)
    worker.prints("start hold")
    control_plane("DELETE", f"keys/{trial.key_id}")
    worker.release()
    if trial.library == "java":  # Its worker runs in the background, where an exception would reach nobody.
        eventually(lambda: worker.logged("refused unauthorized") >= 3, "the worker goes on trying")
        worker.prints("unhealthy")
        equal(worker.poll(), None)
    else:
        worker.prints("error unauthorized")
        equal(worker.ends(), 1)
    trial.start("send", 1).prints("error unauthorized")


def lost_push_response(trial):
    relay = Relay("push")
    equal(trial.start("send", 3, url=relay.url).ends(), 0)
    equal(relay.drop, set())
    equal(trial.stored("jobs"), numbers(3))
    equal({uuid.UUID(item["transaction_id"]).version for item in relay.requests[-1].response.json()}, {7})


def acknowledges_with_pop(trial):
    trial.configure(delivery="shared")
    trial.push("a", "b", "c", "hold")
    relay = Relay()
    trial.work(url=relay.url).prints("start hold")
    assert any(request.line.startswith("POST /api/v1/pop/") for request in relay.requests)


def lost_transaction_response(trial, mode):
    trial.configure(delivery=mode)
    trial.push("a", "b", "chain", "c")
    relay = Relay("transaction")
    worker = trial.work(url=relay.url)
    worker.prints("end c")
    trial.drains()
    equal(relay.drop, set())
    equal(worker.jobs("start"), ["a", "b", "chain", "c"])
    equal(worker.jobs("end"), ["a", "b", "chain", "c"])
    equal(trial.stored("results"), ["chain"])


def lost_lease(trial, mode):
    trial.configure(delivery=mode)
    trial.push("a", "hold", "purged")
    worker = trial.work(lease_seconds=6)
    worker.prints("start hold")
    trial.call("purge", {"queue": "jobs"})
    worker.prints("lost hold")
    trial.push("next")
    worker.prints("end next")
    assert "purged" not in worker.jobs("start")


def silent_connection(trial):
    """No response comes for the first send. The second loses only its first connection."""
    relay = Relay()
    relay.before_response = threading.Event().wait
    impatient = trial.start("each", 1, "a", url=relay.url)
    impatient.prints("unsent a timeout true")
    impatient.ends()
    relay, first = Relay(), threading.Lock()
    relay.before_response = lambda: first.acquire(blocking=False) and threading.Event().wait()
    trial.start("each", 60, "b", url=relay.url).prints("sent b")
    equal(trial.stored("jobs").count("b"), 1)


def slow_response(trial):
    relay = Relay()
    relay.respond_late()
    trial.start("each", 60, "a", url=relay.url).prints("sent a")
    equal(trial.stored("jobs"), ["a"])


def waiting_sends(trial):
    relay, names = Relay(), numbers(60)
    sender = trial.start("each", 60, *names[:30], "huge", *names[30:], url=relay.url)
    sender.ends()
    sender.prints("unsent huge payload_too_large false")
    equal(sorted(sender.jobs("sent"), key=int), names)
    equal(trial.stored("jobs"), names)
    assert len(relay.requests) < 30, f"{len(relay.requests)} pushes"


def spare_requests(trial):
    """Pushed messages entitle a worker to overdraw the rate limit, which would stall its producers."""
    trial.configure(delivery="shared")
    trial.push(*numbers(35))
    relay = Relay()
    worker = trial.work(url=relay.url)
    worker.prints("end 34")
    equal([each.line for each in relay.requests if '"requests";r=0' in each.response.headers["ratelimit"]], [])


def completes_take_turns(trial):
    """The relay shows an empty bucket, so a call starts each second: for longer than the time limits and the lease."""
    trial.configure(delivery="shared")
    trial.push(*["chain"] * 32)
    relay = Relay()
    relay.replaced_headers["ratelimit"] = '"requests";r=0;t=1'
    worker = trial.start("work", 32, 15, 15, 12, url=relay.url)
    eventually(lambda: len(worker.jobs("end")) >= 17, "seventeen jobs have had their turns")
    seventeenth = [each for each in relay.requests if "transaction" in each.line][16]
    assert seventeenth.came - relay.requests[0].came >= 15.9, "the calls took no turns"
    worker.terminate()
    worker.ends()
    equal((len(worker.jobs("start")), worker.logged("exceeded"), trial.stored("results")), (32, 0, ["chain"] * 32))


def time_limit(trial):
    trial.configure(delivery="ordered", retryLimit=0)
    trial.push("hang", "next")
    worker = trial.start("work", 1, 600, 2)
    worker.prints("start next")
    letters = {each["data"]: each["errorMessage"] for each in trial.call("dlq?queue=jobs")["messages"]}
    assert "time limit" in letters["hang"]
    worker.terminate()
    worker.ends()


def overdue_handlers(trial):
    """The first overdue handler costs no place, and the second does."""
    trial.configure(delivery="span", retryLimit=0)
    trial.push("stuck1", "stuck2", "next")
    worker = trial.start("work", 1, 600, 1)
    worker.prints("unhealthy")
    equal(worker.jobs("start"), ["stuck1", "stuck2"])
    worker.release()
    worker.prints("start next")


def stuck_handlers(trial, mode):
    def letters():
        return len(trial.call("dlq?queue=jobs")["messages"])

    trial.configure(delivery=mode, retryLimit=0)
    trial.push("stuck1", "next", partition="a")
    worker = trial.start("work", 2, 600, 2, 0, 0)
    eventually(lambda: letters() == 1, "the first job has failed")
    trial.push("stuck2", partition="b")
    worker.prints("unhealthy")
    eventually(lambda: worker.logged("hang beyond their time limit"), "the standstill is logged")
    eventually(lambda: letters() == 2, "the second job has failed")
    equal(worker.jobs("start"), ["stuck1", "stuck2"])
    worker.release()
    worker.prints("start next")
    assert worker.lines().index("end stuck1") < worker.lines().index("start next")


def stuck_after_completing(trial, mode):
    trial.configure(delivery=mode)
    trial.push("stuck-complete", "next", partition="a")
    worker = trial.start("work", 1, 600, 2, 0, 0)
    worker.prints("unhealthy")
    worker.release()
    worker.prints("start next")
    assert worker.lines().index("end stuck-complete") < worker.lines().index("start next")


def stop_limit(trial):
    trial.configure(delivery="shared", retryLimit=0)
    trial.push("hang")
    worker = trial.start("work", 1, 600, 0, 1)
    worker.prints("start hang")
    worker.terminate()
    worker.ends()
    equal([job["data"] for job in trial.pop(wait_seconds=20)], ["hang"])


def suspects(trial, mode):
    """Each job's lease expires twice, as after two crashes."""
    trial.configure(delivery=mode, retryLimitCounts="deliveries")
    for name in ("hold", "a", "b"):
        trial.push(name, partition=name)
    query = "consumerGroup=workers&subscriptionMode=all&leaseSeconds=1&wait=true"
    for name in ("hold", "a", "b") * 2:
        equal(len(trial.call(f"pop/queue/jobs/partition/{name}?{query}")["messages"]), 1)
    worker = trial.work(concurrency=5)
    worker.prints("start hold")
    assert worker.logged("runs alone")
    trial.push("new")
    assert "new" in [job["data"] for _ in range(3) for job in trial.pop()], "the worker pops beside a suspect"
    equal(worker.jobs("start"), [*worker.jobs("end"), "hold"])
    worker.release()
    trial.push("last", partition="last")
    worker.prints("end last")


def fast_jobs(trial, event):
    """Thousands of jobs, half of them in partitions, and among them one at which the first worker meets an event."""
    trial.configure(retryLimit=1)
    partitions = [f"p{number}" for number in range(30)]
    ordered = {partition: [f"fast-{partition}-{number}" for number in range(50)] for partition in partitions}
    unordered = [f"fast-{number}" for number in range(1_500)]
    for partition, names in ordered.items():
        trial.push(*names, partition=partition)
    trial.push(*unordered[:1_000], "crash" if event == "crash" else "hold", *unordered[1_000:])
    healthy = {*unordered, *(name for names in ordered.values() for name in names)}

    def ended():
        return [name for worker in trial.drivers for name in worker.jobs("end") if name in healthy]

    def is_drained_by_restarts():
        if trial.drivers[-1].poll() is not None:
            trial.work(lease_seconds=6)
        return trial.is_drained()

    has_crashes = event in ("crash", "kill")
    first = trial.work(lease_seconds=6 if has_crashes else 600)
    if event != "crash":
        first.prints("start hold")
    if event == "slow":
        trial.work()
        eventually(lambda: len(ended()) == len(healthy), "another worker runs the jobs behind the slow one")
    elif event == "stop":
        first.terminate()
        first.prints("stopping")
        first.release()
        first.ends()
        trial.work()
    elif event == "kill":
        first.kill()
        trial.work().release()
    first.release()
    eventually(is_drained_by_restarts if event == "crash" else trial.is_drained, "all jobs have ended", patience=3)

    runs = ended()
    equal(set(runs), healthy)
    assert has_crashes or len(runs) == len(healthy), "a job has run twice"
    equal([each["data"] for each in trial.call("dlq?queue=jobs")["messages"]], ["crash"] * (event == "crash"))
    for partition, names in ordered.items():
        positions = [names.index(name) for name in runs if name.startswith(f"fast-{partition}-")]
        # A crash can go back to an earlier job, but the jobs after that one then run again too.
        assert all(later <= earlier + 1 for earlier, later in pairwise([-1, *positions])), positions
        equal(positions[-1], len(names) - 1)


def long_run(trial):
    """With 15 idle handlers, the first pop takes the whole partition."""
    names = [*numbers(9), "hold", "a", "b"]
    trial.push(*names, partition="p")
    relay = Relay()
    worker = trial.work(concurrency=15, url=relay.url)
    worker.prints("start hold")
    time.sleep(0.6)  # The longest wait limit.
    worker.release()
    trial.drains()
    equal(worker.jobs("start"), names)
    pops = [each.response for each in relay.requests if "/pop/" in each.line and each.response.status_code == 200]
    delivered = [(job["data"], job["deliveryAttempt"]) for pop in pops for job in pop.json()["messages"]]
    equal(delivered, [(name, 1) for name in (*names, "a", "b")])


def acknowledges_in_order(trial):
    """The worker can't know that the first acknowledgement of a run has arrived, since its response stalls."""

    def stall(response):
        if "/ack/" in response.url.path:
            stalled.set()
            confirmed.wait()

    trial.push("a", "hold", partition="p")
    relay, stalled, confirmed = Relay(), threading.Event(), threading.Event()
    relay.before_body = stall
    worker = trial.work(concurrency=3, url=relay.url)
    assert stalled.wait(PATIENCE_SECONDS)
    worker.release()
    worker.prints("end hold")
    time.sleep(0.6)  # The longest that an acknowledgement waits for a pop.
    assert not trial.is_drained(), "the second acknowledgement has left"
    confirmed.set()
    trial.drains()


def chosen_retry_time(trial, mode):
    trial.configure(delivery=mode, retryDelay=3_600_000)
    trial.push("later")
    trial.work().prints("end later")


def postponed_job(trial, mode):
    trial.configure(delivery=mode, retryLimit=0, retryLimitCounts="deliveries", retryDelay=3_600_000)
    trial.push("a", "busy", "b")
    worker = trial.work()
    worker.prints("end busy")
    trial.drains()
    in_order = sorted if mode == "shared" else list
    equal(in_order(worker.jobs("start")), in_order(["a", *["busy"] * 3, "b"]))
    equal(trial.call("dlq?queue=jobs")["messages"], [])
    equal(worker.logged("failed"), 0)


# A handler of the Java library has no notice of a lost lease. A stopping Java worker half-closes its long poll
# instead, and waits 2 s for the response.
WITHOUT_JAVA = (lost_lease, stop_during_pop)


def passes(scenario, library, arguments):
    trial = Trial(library, "bench" if scenario is fast_jobs else "free")
    try:
        scenario(trial, *arguments)
        equal([line for driver in trial.drivers for line in driver.lines() if " ignore" in line], [])
        return True
    except Exception:
        all_ready.abort()
        outputs = [line for driver in trial.drivers for line in driver.lines()[-40:]]
        print("\n".join([f"{library} {arguments}: {traceback.format_exc()}", *outputs]))
        return False
    finally:
        for driver in trial.drivers:
            driver.kill()
            driver.wait()


def main(name, *variants):
    scenario = globals()[name]
    libraries = [each for each in DRIVERS if each != "java" or scenario not in WITHOUT_JAVA]
    with ThreadPoolExecutor(len(libraries)) as pool:
        for arguments in [[each] for each in variants] or [[]]:
            trials = [pool.submit(passes, scenario, library, arguments) for library in libraries]
            if not all(trial.result() for trial in trials):
                sys.exit(1)


main(*sys.argv[1:])
