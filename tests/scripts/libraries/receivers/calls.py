"""Calls the receivers of app.py and app.mjs: as the Standard Webhooks library signs, and through a queue's target.

They listen from the port PORT on, and print to the file `printed`.
"""

import asyncio
import json
import os
import unittest
import uuid
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from pathlib import Path

import flask
import quart
from queencell import Postpone, Queen, Receiver
from standardwebhooks import Webhook
from werkzeug.exceptions import HTTPException, NotFound
from werkzeug.routing import RequestRedirect

from cell import URL, Tenant, eventually, http

SECRETS = os.environ["QUEEN_TARGET_SECRET"].split(",")
OTHER_SECRET = "whsec_" + "A" * 32
FASTAPI, DJANGO, HONO, EXPRESS = (f"http://127.0.0.1:{int(os.environ['PORT']) + number}" for number in range(4))
ENDPOINTS = [f"{FASTAPI}/async", f"{DJANGO}/async", *(f"{each}/plain" for each in (FASTAPI, DJANGO, HONO, EXPRESS))]


def printed():
    return [json.loads(line) for line in Path("printed").read_text().split("\n")[:-1]]


def signed(body, secrets=SECRETS[:1], age_seconds=0):
    call_id, time = str(uuid.uuid4()), datetime.now(UTC) - timedelta(seconds=age_seconds)
    return {
        "webhook-id": call_id,
        "webhook-timestamp": str(int(time.timestamp())),
        "webhook-signature": " ".join(Webhook(secret).sign(call_id, time, body) for secret in secrets),
        "queen-attempt": "1",
    }


def post(url, body, headers=None):
    headers = signed(body) if headers is None else headers
    return http.post(url, content=body, headers={"content-type": "application/json", **headers})


def reply_to(result):
    return Receiver(lambda _: result).receive(signed("1"), b"1")


def status_in_flask(result):
    async def handle(_):
        return result

    app = flask.Flask(__name__)
    app.get("/")(lambda: Receiver(handle).receive(signed("1"), b"1"))
    return app.test_client().get("/").status_code


def status_in_quart(result):
    app = quart.Quart(__name__)
    app.get("/")(lambda: reply_to(result))
    return asyncio.run(app.test_client().get("/")).status_code


class SignedCalls(unittest.TestCase):
    def test_only_a_fresh_call_with_the_signature_of_its_bytes_reaches_the_handler(self):
        body = '{ "price": 1.10, "to": "Jürgen" }'
        refused = [
            {},
            signed(body, [OTHER_SECRET]),
            signed(body.replace(" ", "")),
            signed(body, age_seconds=3600),
            signed(body, age_seconds=-3600),
            signed(body) | {"webhook-id": "other"},
            signed(body) | {"webhook-signature": b"v1,\xfc"},
            signed(body) | {"webhook-timestamp": "9" * 5000},
        ]
        for url in ENDPOINTS:
            with self.subTest(url):
                before = len(printed())
                self.assertEqual([post(url, body, each).status_code for each in refused], [401] * len(refused))
                for secrets in ([SECRETS[0]], [OTHER_SECRET, SECRETS[1]]):
                    self.assertEqual(post(url, body, signed(body, secrets)).status_code, 204)
                self.assertEqual([job[0] for job in printed()[before:]], [json.loads(body)] * 2)

    def test_only_a_signed_challenge_is_answered_and_it_is_no_job(self):
        before = printed()
        for url in ENDPOINTS:
            for secret, answer in ((SECRETS[0], (204, "c0ffee")), (OTHER_SECRET, (401, None))):
                response = post(url, "{}", signed("{}", [secret]) | {"queen-challenge": "c0ffee"})
                self.assertEqual((response.status_code, response.headers.get("queen-challenge")), answer, url)
        self.assertEqual(printed(), before)

    def test_the_response_tells_how_a_job_has_failed(self):
        outcomes = {
            '"poison"': (500, None, None, r"Error: card declined\n  at .*app\."),
            '"later"': (500, "1", None, "RetryLater"),
            '"invalid"': (422, None, "abort-message", "PermanentFailure: no such user"),
            "{": (500, None, None, "UndecodablePayload|SyntaxError"),
            "[" * 100_000: (500, None, None, "UndecodablePayload|SyntaxError"),
        }
        for url in ENDPOINTS:
            for body, (*expected, text) in outcomes.items():
                response = post(url, body)
                headers = map(response.headers.get, ("queen-retry-after", "webhook-delivery"))
                self.assertEqual([response.status_code, *headers], expected, url)
                self.assertRegex(response.text, text, url)

    def test_only_an_error_response_that_the_handler_has_built_fails_its_job(self):
        completing = [{"built": 200}, {"json": 399}, {"returned": {"status": 500}}, {"fetched": f"{URL}/api/v1/dlq"}]
        for url in ENDPOINTS:
            for kind, status in (("built", 400), ("built", 429), ("json", 503)):
                response = post(url, json.dumps({kind: status}))
                self.assertEqual(response.status_code, 500, url)
                self.assertIn(f"the handler returned the status {status}", response.text, url)
            for data in completing:
                self.assertEqual(post(url, json.dumps(data)).status_code, 204, (url, data))

    def test_a_tuple_fails_its_job_only_if_flask_would_send_it_as_an_error(self):
        failing = [("down", 500), ({}, HTTPStatus.NOT_FOUND, {}), (b"", "503 BUSY")]
        completing = [("sent", 200), ("sent", {}), (450, 500), ("rows", 4000), ("a", 500, {}, 1), ["down", 500], 500]
        for status in (status_in_flask, status_in_quart):
            with self.assertLogs("queencell"):
                self.assertEqual([status(each) for each in failing], [500] * len(failing))
            self.assertEqual([status(each) for each in completing], [204] * len(completing))

    def test_outside_a_request_of_flask_a_tuple_completes_its_job_with_one_warning(self):
        with self.assertNoLogs("queencell"):
            self.assertEqual(reply_to(("orders.csv", 120)).status, 204)
        with self.assertLogs("queencell") as logs:
            self.assertEqual([reply_to(("orders.csv", rows)).status for rows in (450, 512)], [204, 204])
        self.assertEqual(len(logs.output), 1)

    def test_a_returned_http_exception_of_flask_fails_its_job_from_400_on(self):
        failing = [NotFound(), HTTPException(response=flask.Response(status=503)), (NotFound(), {})]
        completing = [RequestRedirect("/next"), HTTPException(), HTTPException(response=flask.Response())]
        with self.assertLogs("queencell"):
            self.assertEqual([status_in_flask(each) for each in failing], [500] * len(failing))
        self.assertEqual([status_in_flask(each) for each in completing], [204] * len(completing))

    def test_a_postponement_is_a_500_with_its_own_header(self):
        for url in ENDPOINTS:
            response = post(url, '"busy"')
            headers = map(response.headers.get, ("queen-postpone", "queen-retry-after"))
            self.assertEqual([response.status_code, *headers], [500, "2", None], url)

    def test_an_exception_group_of_postponements_postpones_by_the_longest(self):
        def headers(*errors):
            def handle(_):
                raise ExceptionGroup("tasks", errors)

            async def handle_async(job):
                handle(job)

            replies = [Receiver(each).receive(signed("1"), b"1") for each in (handle, handle_async)]
            return [reply.headers.get("queen-postpone") for reply in replies]

        self.assertEqual(headers(Postpone(2), ExceptionGroup("nested", [Postpone(7), Postpone()])), ["7", "7"])
        with self.assertLogs("queencell"):
            self.assertEqual(headers(Postpone(2), ExceptionGroup("nested", [Postpone(), ValueError()])), [None, None])

    def test_a_failed_job_rolls_back_the_transaction_of_a_django_request(self):
        for body in ('"poison"', '"good"'):
            post(f"{DJANGO}/atomic", body)
        self.assertEqual([line for line in printed() if line[0] == "committed"], [["committed", "good"]])

    def test_a_receiver_needs_no_framework_but_a_secret(self):
        jobs = []
        reply = Receiver(jobs.append, secrets=OTHER_SECRET).receive(signed("1", [OTHER_SECRET]), b"1")
        self.assertEqual((reply, [job.data for job in jobs]), (("", 204, {}), [1]))
        for secrets in ([], "", "whsec_", "password"):
            self.assertRaises(ValueError, Receiver, print, secrets=secrets)


class Targets(unittest.TestCase):
    def setUp(self):
        self.tenant = Tenant()
        self.queen = self.enterContext(Queen(key=self.tenant.key))

    def test_a_target_is_set_twice_read_and_removed(self):
        self.assertIsNone(self.queen.get_target("jobs"))
        targets = []
        for _ in range(2):
            self.queen.set_target("jobs", f"{HONO}/plain?token=1", timeout_seconds=30, from_="all", resume=True)
            targets.append(self.queen.get_target("jobs"))
        self.assertEqual(targets[0], targets[1])
        self.assertEqual((targets[0].url, targets[0].state, targets[0].last_error), (f"{HONO}/plain", "healthy", None))
        for _ in range(2):
            self.queen.remove_target("jobs")
        self.assertIsNone(self.queen.get_target("jobs"))

    def test_a_receiver_gets_the_job_that_a_worker_gets(self):
        headers = {"replyTo": "a+b %2B", "Grüße--_-": "ü\n", "empty": ""}
        for url in (f"{FASTAPI}/plain", f"{DJANGO}/plain", f"{HONO}/judged"):
            queue = f"ü an/{uuid.uuid4()}?%"
            self.queen.set_target(queue, url)
            self.queen.send(queue, {"to": "Jürgen"}, partition="a ü", headers=headers, transaction_id="t+ü")
            job = [{"to": "Jürgen"}, queue, "a ü", headers, "t+ü", 1]
            eventually(lambda job=job: job in printed(), f"{url} gets its job")

    def test_a_receiver_knows_its_last_attempt(self):
        for queue, url in (("python", f"{FASTAPI}/plain"), ("typescript", f"{HONO}/plain")):
            self.queen.declare(queue, retry_limit=0)
            self.queen.set_target(queue, url)
            job = queue, self.queen.send(queue, "poison").transaction_id
            eventually(lambda job=job: self.queen.get_job(*job).state == "dead", "the dead letter")
            self.assertIn("given up", self.queen.get_job(*job).error)

    def test_a_job_is_retried_when_its_handler_says_or_buried_at_once(self):
        def letters():
            return self.tenant.call("dlq?queue=jobs")["messages"]

        self.queen.declare("jobs", retry_limit=5, retry_delay=3_600_000)
        self.queen.set_target("jobs", f"{FASTAPI}/async")
        later = self.queen.send("jobs", "later").transaction_id
        self.queen.send("jobs", "invalid")
        eventually(lambda: ["later", "jobs", "Default", {}, later, 2] in printed(), "the retry")
        eventually(letters, "the dead letter")
        self.assertEqual([each["data"] for each in letters()], ["invalid"])
        self.assertIn("no such user", letters()[0]["errorMessage"])
        self.assertIsNotNone(self.queen.get_target("jobs").last_error_at)


unittest.main()
