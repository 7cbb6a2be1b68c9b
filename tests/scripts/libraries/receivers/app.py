"""Serves the Python receivers for calls.py: FastAPI on the first port, and Django through WSGI on the second.

A handler prints its job as JSON. "poison" always fails, "later" asks once for a retry, "busy" is always postponed,
and "invalid" fails for good.
The field of an object chooses what the handler returns: a response that it builds, one that it fetches, or a value.
"""

import json
import os
import sys
import threading
from wsgiref.simple_server import make_server

import httpx
import uvicorn
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import transaction
from django.http import JsonResponse
from django.urls import path
from fastapi import FastAPI, Response
from queencell import PermanentFailure, Postpone, Receiver, RetryLater


def say(value):
    os.write(1, f"{json.dumps(value)}\n".encode())


def handle(job):
    say([job.data, job.queue, job.partition, job.headers, job.transaction_id, job.attempt])
    if job.data == "poison":
        raise RuntimeError("given up" if job.last_attempt else "card declined")
    if job.data == "later" and job.attempt == 1:
        raise RetryLater(0.5)
    if job.data == "busy":
        raise Postpone(1.5)
    if job.data == "invalid":
        raise PermanentFailure("no such user")
    match job.data:
        case {"built": status}:
            return Response("busy", status)
        case {"json": status}:
            return JsonResponse({}, status=status)
        case {"fetched": url}:
            return httpx.get(url)
        case {"returned": value}:
            return value
    return None


async def handle_async(job):
    return handle(job)


def handle_in_transaction(job):
    transaction.on_commit(lambda: say(["committed", job.data]))
    if job.data == "poison":
        raise RuntimeError("card declined")


settings.configure(
    ROOT_URLCONF=__name__,
    SECRET_KEY=os.urandom(16).hex(),
    ALLOWED_HOSTS=["127.0.0.1"],
    MIDDLEWARE=["django.middleware.csrf.CsrfViewMiddleware"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:", "ATOMIC_REQUESTS": True}},
)
urlpatterns = [
    path("plain", Receiver(handle).django),
    path("async", Receiver(handle_async).django),
    path("atomic", Receiver(handle_in_transaction).django),
]
django_server = make_server("127.0.0.1", int(sys.argv[2]), get_wsgi_application())
threading.Thread(target=django_server.serve_forever, daemon=True).start()

app = FastAPI()
app.add_route("/plain", Receiver(handle).fastapi, methods=["POST"])
app.add_route("/async", Receiver(handle_async).fastapi, methods=["POST"])
uvicorn.run(app, port=int(sys.argv[1]), access_log=False)
