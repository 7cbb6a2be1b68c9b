"""What the Python library does beyond the shared scenarios."""

import asyncio
import os
import signal
import sys
import threading
import unittest
from datetime import timedelta
from decimal import Decimal

import certifi
import queencell
from opentelemetry import context, propagate
from queencell import AsyncQueen, Job, Message, Queen
from queencell.testing import RecordingQueen

from cell import URL, Relay, Tenant, eventually


class Calls(unittest.TestCase):
    def setUp(self):
        self.tenant = Tenant()
        self.queen = self.enterContext(Queen(key=self.tenant.key))

    def test_a_job_keeps_its_fields_and_a_delayed_job_waits(self):
        queue, jobs = "Grüße an/alle?#%", []
        self.queen.declare(queue, delivery="shared")
        self.queen.send(queue, "tomorrow", partition="ann", delay_seconds=timedelta(days=1))
        for status in ("queued", "duplicate"):
            receipt = self.queen.send(queue, ["ü"], partition="ann", headers={"a": "b"}, transaction_id="t")
            self.assertEqual(receipt.status, status)
        self.queen.work(queue, jobs.append, group="a b+c", max_jobs=1)
        fields = [(job.data, job.queue, job.partition, job.headers, job.transaction_id, job.attempt) for job in jobs]
        self.assertEqual(fields, [(["ü"], queue, "ann", {"a": "b"}, "t", 1)])

    def test_declare_changes_only_the_named_options(self):
        before = self.tenant.call("configure", {"queue": "jobs", "options": {"leaseTime": 7, "maxSize": 9}})
        self.queen.declare("jobs", retry_limit=8)
        after = self.tenant.call("configure", {"queue": "jobs", "options": {}})
        self.assertEqual(after["options"], before["options"] | {"retryLimit": 8})

    def test_declare_turns_encryption_on_and_off(self):
        for is_on in (True, False):
            self.queen.declare("jobs", encryption_enabled=is_on)
            described = self.tenant.call("configure", {"queue": "jobs", "options": {}})
            self.assertEqual(described["options"]["encryptionEnabled"], is_on)

    def test_the_cell_knows_every_typed_option(self):
        with self.assertNoLogs("queencell"):
            self.queen.declare("jobs", **dict.fromkeys(queencell.QueueOptions.__annotations__))

    def test_ignored_fields_are_logged_once(self):
        with self.assertLogs("queencell") as logs:
            for _ in range(2):
                self.queen.declare("jobs", retries=1)
                self.queen.request("POST", "push", {"items": [{"queue": "jobs", "payload": 1, "delayMs": 5}]})
        self.assertEqual([sum(name in line for line in logs.output) for name in ("retries", "delayMs")], [1, 1])

    def test_misspelt_options_are_rejected(self):
        self.assertRaises(TypeError, self.queen.send, "jobs", 1, delay=5)
        self.assertRaises(TypeError, self.queen.schedule, "jobs", "k", "0 3 * * *", 1, timezone="Asia/Tokyo")
        self.assertRaises(TypeError, self.queen.work, "jobs", print, threads=2)

    def test_a_failed_send_names_the_unsent_messages(self):
        with self.assertRaises(queencell.PayloadTooLarge) as raised:
            self.queen.send_many(Message("jobs", data) for data in ("a", "x" * 300_000, "b"))
        self.assertEqual(self.tenant.stored("jobs"), ["a"])
        for _ in range(2):
            self.queen.send_many(raised.exception.unsent[1:])
        self.assertEqual(self.tenant.stored("jobs"), ["a", "b"])

    def test_errors_have_the_type_of_their_code(self):
        self.assertRaises(queencell.InvalidRequest, self.queen.schedule, "jobs", "k", "never", 1)
        self.assertRaises(queencell.QuotaExceeded, self.queen.declare, "jobs", retention_seconds=10**9)
        self.assertRaises(queencell.NotFound, self.queen.request, "GET", "resources/queues/none")
        self.queen.declare("jobs", max_size=1, back_pressure=True)
        with Queen(key=self.tenant.key, retry_seconds=0) as queen:
            self.assertRaises(queencell.QueueFull, queen.send_many, [Message("jobs", 1)] * 2)

    def test_an_untrusted_certificate_ends_a_worker(self):
        with Queen(key=self.tenant.key, ca_file=certifi.where()) as queen:
            self.assertRaisesRegex(queencell.Unavailable, "CERTIFICATE", queen.work, "jobs", print)

    def test_a_raw_call_returns_plain_text(self):
        self.queen.send("jobs", 1)
        self.assertIn("# TYPE", self.queen.request("GET", "metrics"))

    def test_a_raw_call_in_doubt_is_not_retried(self):
        with Relay("push") as relay, Queen(relay.url, self.tenant.key) as queen:
            with self.assertRaises(queencell.Unavailable) as raised:
                queen.request("POST", "push", {"items": [{"queue": "jobs", "payload": 1}]})
            relay.shutdown()
        self.assertTrue(raised.exception.in_doubt)
        self.assertEqual(self.tenant.stored("jobs"), [1])

    def test_a_slow_response_counts_although_its_call_has_been_repeated(self):
        relay = Relay()
        relay.respond_late()
        with Queen(relay.url, self.tenant.key, retry_seconds=16) as queen:
            self.assertEqual(queen.schedule("jobs", "k", "0 3 * * *", 1).hour, 3)

    def test_any_exception_fails_only_its_job(self):
        errors = [SystemExit(), StopIteration(), asyncio.CancelledError(), queencell.PermanentFailure("\0\ud800")]

        def handle(job):
            raise errors[job.attempt - 1]

        self.queen.declare("jobs", delivery="shared", retry_limit=100, retry_delay=0)
        self.queen.send("jobs", 1)
        with self.assertLogs("queencell"):
            self.queen.work("jobs", handle, max_jobs=len(errors))
        [letter] = self.tenant.call("dlq?queue=jobs")["messages"]
        self.assertRegex(letter["errorMessage"], r"^PermanentFailure: \?\n  at handle \(.*python_calls.py:\d+\)$")

    def test_a_handler_knows_its_last_attempt(self):
        def handle(job):
            seen.append(job.last_attempt)
            raise RuntimeError

        seen = []
        self.queen.declare("jobs", retry_limit=1, retry_delay=0)
        self.tenant.push(1)
        with self.assertLogs("queencell"):
            self.queen.work("jobs", handle, max_jobs=2)
        self.assertEqual(seen, [False, True])

    def test_an_exception_group_postpones_only_if_all_its_leaves_do(self):
        async def throw(error):
            raise error

        async def handle_async(job):
            attempts.append(job.attempt)
            async with asyncio.TaskGroup() as tasks:
                for error in rounds[len(attempts) - 1]:
                    tasks.create_task(throw(error))

        postpone = queencell.Postpone()
        rounds = [[postpone, ExceptionGroup("nested", [postpone])], [postpone, ValueError()], []]
        self.queen.declare("jobs", delivery="shared")
        for handler in (handle_async, lambda job: asyncio.run(handle_async(job))):
            attempts = []
            self.queen.send("jobs", 1)
            with self.assertLogs("queencell"):
                self.queen.work("jobs", handler, max_jobs=len(rounds))
            self.assertEqual(attempts, [1, 1, 2])

    def test_a_dead_letter_names_the_causes_of_its_error_also_in_a_cycle(self):
        def handle(_):
            error, refused = queencell.PermanentFailure("no charge"), OSError("refused")
            refused.__cause__ = error
            raise error from ExceptionGroup("calls", [refused])

        self.tenant.push(1)
        with self.assertLogs("queencell"):
            self.queen.work("jobs", handle, max_jobs=1)
        [letter] = self.tenant.call("dlq?queue=jobs")["messages"]
        self.assertRegex(letter["errorMessage"], "\nCaused by: ExceptionGroup: calls.*\nCaused by: OSError: refused$")

    def test_a_generator_is_refused_as_a_handler_and_fails_its_job_as_a_result(self):
        def plain(job):
            yield job

        async def asynchronous(job):
            yield job

        async def wrapper(job):
            return asynchronous(job)

        for handler in (plain, asynchronous):
            self.assertRaisesRegex(TypeError, "generator", self.queen.work, "jobs", handler, until_empty=True)
            self.assertRaisesRegex(TypeError, "generator", queencell.Receiver, handler)
        self.queen.declare("jobs", retry_limit=0)
        self.tenant.push(1, 2)
        for handler in (lambda job: plain(job), wrapper):
            with self.assertLogs("queencell"):
                self.queen.work("jobs", handler, max_jobs=1)
        letters = self.tenant.call("dlq?queue=jobs")["messages"]
        self.assertEqual(["is a generator" in each["errorMessage"] for each in letters], [True, True])

    def test_a_cancelled_worker_finishes_its_job(self):
        async def main():
            async def handle(job):
                worker.cancel()
                await queen.send("results", job.data)

            async with AsyncQueen(key=self.tenant.key) as queen:
                worker = asyncio.create_task(queen.work("jobs", lambda job: handle(job), stop=asyncio.Event()))
                await worker

        self.queen.send("jobs", 1)
        self.assertRaises(asyncio.CancelledError, asyncio.run, main())
        self.assertEqual(self.tenant.stored("results"), [1])
        self.assertTrue(self.tenant.is_drained())

    def test_a_worker_on_a_thread_stops_at_its_event(self):
        stop = threading.Event()
        worker = threading.Thread(target=lambda: self.queen.work("jobs", lambda _: stop.set(), stop=stop), daemon=True)
        worker.start()
        self.queen.send("jobs", 1)
        eventually(lambda: not worker.is_alive(), "the worker has ended")
        self.assertTrue(self.tenant.is_drained())

    def test_pasted_settings_and_an_encoder(self):
        with Queen(f'"{URL}/api/v1/"\r\n', f" 'Bearer {self.tenant.key}'", encoder=str) as queen:
            queen.send("jobs", Decimal("1.10"))
            queen.work("jobs", lambda job: queen.complete(job, [Message("results", Decimal(job.data))]), max_jobs=1)
        self.assertEqual(self.tenant.stored("results"), ["1.10"])

    def test_a_recording_client_keeps_data_as_a_handler_would_get_it(self):
        with RecordingQueen(encoder=str) as queen:
            queen.send("jobs", (Decimal(1),))
            queen.complete(job := Job(2), [Message("results", job.data)], kv=[{"op": "put", "value": Decimal(3)}])
        self.assertEqual(([each.data for each in queen.sent], queen.completed), ([["1"], 2], [job]))
        self.assertEqual(queen.kv, [{"op": "put", "value": "3"}])

    def test_a_follow_up_that_is_stored_already_is_left_out(self):
        def handle(job):
            self.queen.complete(job, [Message("results", "unique", transaction_id="t"), Message("results", job.data)])

        self.tenant.push(1, 2)
        self.queen.work("jobs", handle, max_jobs=2)
        self.assertEqual(self.tenant.stored("results"), ["unique", 1, 2])
        self.assertTrue(self.tenant.is_drained())

    def test_until_empty_includes_the_jobs_that_handlers_send(self):
        self.queen.send("jobs", 2)
        self.queen.work("jobs", lambda job: job.data and self.queen.send("jobs", job.data - 1), until_empty=True)
        self.assertEqual(self.tenant.stored("jobs"), [2, 1, 0])
        self.assertTrue(self.tenant.is_drained())

    def test_a_schedules_warning_is_logged_once(self):
        with self.assertLogs("queencell") as logs:
            for _ in range(2):
                self.queen.schedule("reports", "k", "*/120 * * * *", 1)
        self.assertEqual(sum("every hour" in line for line in logs.output), 1)

    def test_a_delayed_job_that_would_block_its_queue_is_refused(self):
        self.queen.declare("later", delivery="span")
        with self.assertRaisesRegex(queencell.InvalidRequest, "name a partition"):
            self.queen.send("later", 1, delay_seconds=60)

    def test_a_full_queue_holds_back_no_other_and_a_cancelled_send_is_withdrawn(self):
        async def main():
            async with AsyncQueen(key=self.tenant.key) as queen:
                blocked = asyncio.create_task(queen.send("jobs", "cancelled"))
                await asyncio.create_task(queen.send("other", 1))
                self.assertTrue(blocked.cancel())
                await queen.send("other", 2)
                await queen.declare("jobs", max_size=9)
                await queen.send("jobs", "last")

        self.tenant.configure(maxSize=1, backPressure=True)
        self.tenant.push("first")
        asyncio.run(main())
        self.assertEqual(self.tenant.stored("jobs"), ["first", "last"])

    def test_the_progress_of_other_sends_restarts_only_the_default_time_limit(self):
        """The plan takes 100 messages at once and then 20 a second, so the line needs 15 s."""

        async def main():
            async with AsyncQueen(key=self.tenant.key, retry_seconds=12) as queen:
                line = [queen.send_many([Message("other", 1)] * 20) for _ in range(20)]
                sends = [queen.send("jobs", "stuck"), *line, queen.send("other", 2, timeout_seconds=1)]
                return await asyncio.gather(*sends, return_exceptions=True)

        self.tenant.configure(maxSize=1, backPressure=True)
        self.tenant.push("first")
        stuck, *line, strict = asyncio.run(main())
        self.assertEqual([each for each in line if isinstance(each, Exception)], [])
        self.assertIsInstance(stuck, queencell.QueenError)
        self.assertIsInstance(strict, queencell.QueenError)

    def test_a_send_that_waits_for_a_full_queue_is_not_overtaken_in_another(self):
        async def main():
            async with AsyncQueen(key=self.tenant.key) as queen:
                blocked = asyncio.create_task(queen.send("jobs", 1))
                await asyncio.create_task(queen.send("other", 1))
                both = asyncio.create_task(queen.send_many([Message("jobs", 2), Message("other", 2)]))
                await asyncio.create_task(queen.send("other", 3))
                await queen.declare("jobs", max_size=9)
                await asyncio.gather(blocked, both)

        self.tenant.configure(maxSize=1, backPressure=True)
        self.tenant.push(0)
        asyncio.run(main())
        self.assertEqual(self.tenant.stored("other"), [1, 2, 3])

    def test_sends_that_share_a_push_keep_their_own_traces(self):
        async def send(queen, parent):
            context.attach(propagate.extract({"traceparent": parent}))
            await queen.send("jobs", 1)

        async def main():
            async with AsyncQueen(key=self.tenant.key) as queen:
                await asyncio.gather(*(send(queen, parent) for parent in parents))

        parents, jobs = [f"00-{digit * 32}-{digit * 16}-01" for digit in "123"], []
        asyncio.run(main())
        self.queen.work("jobs", jobs.append, max_jobs=len(parents))
        self.assertEqual([job.headers.get("traceparent") for job in jobs], parents)

    def test_a_timer_and_the_results_of_complete_carry_their_callers_traces(self):
        def traced(parent, call, *arguments, **options):
            token = context.attach(propagate.extract({"traceparent": parent}))
            call(*arguments, **options)
            context.detach(token)

        def handle(job):
            jobs.append(job)
            if job.data == "timer":
                traced(parents[1], self.queen.complete, job, [Message("jobs", "result")])

        parents, jobs = [f"00-{digit * 32}-{digit * 16}-01" for digit in "12"], []
        traced(parents[0], self.queen.set_timer, "jobs", "k", "timer", delay_seconds=0)
        self.queen.work("jobs", handle, max_jobs=2)
        self.assertEqual([job.headers.get("traceparent") for job in jobs], parents)

    def work_without_awaiting_complete(self, relay, result_of, count):
        async def main():
            async def handle(job):
                asyncio.current_task().add_done_callback(lambda _: returned.set())
                returned.clear()
                calls.append(asyncio.create_task(queen.complete(job, [Message("results", result_of(job))])))

            async with AsyncQueen(relay.url, self.tenant.key) as queen:
                await queen.work("jobs", handle, concurrency=count, max_jobs=count)
                await asyncio.gather(*calls, return_exceptions=True)

        calls, returned = [], threading.Event()
        returned.set()
        relay.before_response = returned.wait
        self.queen.declare("jobs", delivery="shared", retry_limit=0)
        self.tenant.push(*range(count))
        asyncio.run(main())

    def test_a_complete_that_is_not_awaited_keeps_its_results_while_it_waits_for_its_turn(self):
        relay = Relay()
        relay.replaced_headers["ratelimit"] = '"requests";r=0;t=1'
        self.work_without_awaiting_complete(relay, lambda job: job.data, 2)
        self.assertCountEqual(self.tenant.stored("results"), [0, 1])

    def test_a_complete_that_is_not_awaited_and_is_refused_fails_its_job(self):
        with self.assertLogs("queencell"):
            self.work_without_awaiting_complete(Relay(), lambda _: "x" * 300_000, 1)
        [letter] = self.tenant.call("dlq?queue=jobs")["messages"]
        self.assertIn("PayloadTooLarge", letter["errorMessage"])

    def test_set_timer_ends_at_its_time_limit(self):
        relay = Relay()
        relay.before_response = threading.Event().wait
        queen = self.enterContext(Queen(relay.url, self.tenant.key, retry_seconds=3600))
        with self.assertRaises(queencell.Unavailable) as caught:
            queen.set_timer("jobs", "k", 1, delay_seconds=60, timeout_seconds=0.2)
        self.assertEqual((caught.exception.code, caught.exception.in_doubt), ("timeout", True))
        self.queen.set_timer("jobs", "k", 2, delay_seconds=60, timeout_seconds=600)

    def test_a_doubled_signal_stops_once_and_reaches_the_application_after_the_job(self):
        async def handle(_):
            signal.raise_signal(signal.SIGTERM)
            signal.raise_signal(signal.SIGTERM)
            received.append("job")

        received = []
        self.addCleanup(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, lambda *_: received.append(1)))
        self.queen.send("jobs", 1)
        self.queen.work("jobs", handle)
        self.assertEqual(received, ["job", 1])
        self.assertTrue(self.tenant.is_drained())

    def test_a_job_sees_the_stop_while_the_applications_signal_handler_waits(self):
        def handle(job):
            received.append(job.stopping.is_set())
            os.kill(os.getpid(), signal.SIGTERM)
            eventually(lambda: "SIGTERM handler waits" in str(logs.output), "the wait is logged")
            received.append(job.stopping.is_set())

        received = []
        self.addCleanup(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, lambda *_: received.append(1)))
        self.queen.send("jobs", 1)
        with self.assertLogs("queencell") as logs:
            self.queen.work("jobs", handle)
        self.assertEqual(received, [False, True, 1])

    def test_a_payload_that_python_refuses_fails_only_its_job(self):
        tricky = {"data": ['"data":', {"data": "\\"}], "},": "[ü"}
        digits = b"7" * 5000
        odd = (b"[" * 9000 + digits + b"]" * 9000, b'{"data":%b}' % digits)
        self.queen.declare("jobs", delivery="shared", retry_limit=0)
        self.queen.send("jobs", tricky, headers={"data": "data"})
        self.tenant.push_json(*odd, b"null")
        jobs = []
        with self.assertLogs("queencell") as logs:
            self.queen.work("jobs", jobs.append, concurrency=4, until_empty=True)
        self.assertCountEqual([(job.data, job.headers) for job in jobs], [(tricky, {"data": "data"}), (None, {})])
        self.assertEqual(sum("can't be decoded" in line for line in logs.output), len(odd))
        self.assertTrue(self.tenant.is_drained())

    def test_a_workers_key_goes_on_beside_other_options_unless_they_are_essential(self):
        self.tenant.configure(delivery="shared", retryLimit=20)
        with Queen(key=self.tenant.new_key("produce", "consume")) as queen:
            with self.assertLogs("queencell") as logs:
                queen.declare("jobs", delivery="shared", retry_limit=5, partition_concurrency=3)
            self.assertIn("changing retryLimit, partitionConcurrency needs", logs.output[0])
            self.assertRaises(queencell.Forbidden, queen.declare, "jobs", delivery="ordered", retry_limit=5)
        with Queen(key=self.tenant.new_key("read")) as queen:
            self.assertRaises(queencell.Forbidden, queen.declare, "jobs", retry_limit=5)

    def test_a_timer_is_moved_read_and_cancelled_and_fires_once(self):
        key, jobs = "trial/ü ?#%", []
        with Queen(key=self.tenant.new_key("produce", "consume", "read")) as real:
            for queen in (RecordingQueen(), real):
                first = queen.set_timer("jobs", key, 1, delay_seconds=timedelta(days=1))
                at = queen.set_timer(
                    "jobs", key, ["ü"], at=first + timedelta(days=1), partition="p", headers={"a": "b"}
                )
                self.assertEqual(round((at - first) / timedelta(days=1)), 1)
                self.assertEqual(queen.get_timer("jobs", key), queencell.Timer(at, ["ü"], "p", {"a": "b"}))
                self.assertEqual([queen.cancel_timer("jobs", key) for _ in range(2)], [True, False])
                self.assertIsNone(queen.get_timer("jobs", key))
                self.assertRaises(TypeError, queen.set_timer, "jobs", key, 1)
        self.queen.set_timer("jobs", key, "due", delay_seconds=0)
        self.queen.work("jobs", jobs.append, max_jobs=1)
        self.assertEqual((self.tenant.stored("jobs"), self.queen.cancel_timer("jobs", key)), (["due"], False))

    def test_a_job_is_looked_up_until_it_is_dead(self):
        def handle(job):
            seen.append(self.queen.get_job(queue, job.transaction_id, partition="a b+c", group="g&h"))
            raise queencell.PermanentFailure("no such address")

        queue, seen = "mails/ü ?#%", []
        self.queen.declare(queue, delivery="shared")
        later = self.queen.send(queue, 1, delay_seconds=3600).transaction_id
        scheduled = self.queen.get_job(queue, later)
        self.assertEqual(scheduled.state, "scheduled")
        self.assertEqual(scheduled.next_attempt_at - scheduled.created_at, timedelta(hours=1))
        self.queen.send(queue, 2, partition="a b+c", transaction_id="a/ü ?#%")
        self.queen.work(queue, handle, group="g&h", max_jobs=1)
        self.assertEqual([(each.state, each.attempts, each.group) for each in seen], [("running", 1, "g&h")])
        dead = self.queen.get_job(queue, "a/ü ?#%", partition="a b+c", sent_at=seen[0].created_at)
        self.assertEqual(dead.state, "dead")
        self.assertIn("no such address", dead.error)
        self.assertEqual(self.queen.get_job(queue, "a/ü ?#%"), queencell.JobState("unknown"))

    def test_a_recording_client_knows_the_jobs_that_it_has_sent_and_completed(self):
        queen = RecordingQueen()
        sent = queen.send("jobs", 1).transaction_id
        self.assertEqual([queen.get_job(queue, sent).state for queue in ("jobs", "other")], ["waiting", "unknown"])
        queen.complete(Job(1, transaction_id=sent))
        self.assertEqual(queen.get_job("jobs", sent).state, "finished")

    def test_a_schedule_is_read_and_removed_as_a_timer(self):
        self.queen.declare("jobs", encryption_enabled=True)
        at = self.queen.schedule("jobs", "k", "0 3 1 1 *", "secret", headers={"a": "b"})
        self.assertEqual(self.queen.get_timer("jobs", "k"), queencell.Timer(at, None, cron="0 3 1 1 *"))
        self.assertTrue(self.queen.cancel_timer("jobs", "k"))

    def test_a_large_import_leaves_in_pushes_that_suit_a_slow_line(self):
        relay = Relay()
        with Queen(relay.url, self.tenant.key) as queen:
            queen.send_many([Message("jobs", "x" * 100_000)] * 12)
        self.assertEqual([len(each.response.json()) for each in relay.requests if each.response.is_success], [6, 6])

    def test_a_process_that_a_handler_forks_can_be_terminated(self):
        def handle(_):
            if (child := os.fork()) == 0:
                os._exit(signal.getsignal(signal.SIGTERM) != signal.SIG_DFL)
            statuses.append(os.waitpid(child, 0)[1])

        statuses = []
        self.queen.send("jobs", 1)
        self.queen.work("jobs", handle, max_jobs=1)
        self.assertEqual(statuses, [0])

    def test_an_encoder_that_exits_or_calls_the_library_ends_only_its_own_call(self):
        for encoder, error in (
            (lambda _: sys.exit(), SystemExit),
            (lambda _: self.queen.send("jobs", 1), RuntimeError),
        ):
            with Queen(key=self.tenant.key, encoder=encoder) as queen:
                self.assertRaises(error, queen.set_timer, "jobs", "k", Decimal(1), delay_seconds=1)
                self.assertIsNone(queen.get_timer("jobs", "k"))

    def test_a_client_survives_a_fork(self):
        self.queen.send("jobs", "before")
        if (child := os.fork()) == 0:
            try:
                self.queen.send("jobs", "child")
            finally:
                os._exit(0)
        os.waitpid(child, 0)
        self.queen.send("jobs", "after")
        self.assertEqual(self.tenant.stored("jobs"), ["before", "child", "after"])


unittest.main()
