"""The two ends of a benchmark of targets: tenants that call a cell, and an HTTPS endpoint on loopback that it calls."""

import asyncio
import base64
import contextlib
import json
import os
import ssl
import time
import uuid
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterable
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from bench_cell import RATES, BenchError, Cell, Client, run

BATCH_TENANTS = 100
AT_ONCE = 16
PATIENCE_SECONDS = 120
NO_CONTENT = b"HTTP/1.1 204 No Content\r\n\r\n"


async def read_message(reader: asyncio.StreamReader) -> tuple[list[str], bytes]:
    """The words of a request's or response's first line, and its body."""
    first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
    headers = {name.lower(): value for name, _, value in (line.partition(": ") for line in lines)}
    if headers.get("transfer-encoding") != "chunked":
        return first.split(), await reader.readexactly(int(headers.get("content-length", 0)))
    body = b""
    while size := int(await reader.readline(), 16):
        body += (await reader.readexactly(size + 2))[:-2]
    await reader.readline()
    return first.split(), body


class Endpoint:
    """Serves `/BEHAVIOUR/NAME`, and notes under the path when each payload has come."""

    def __init__(self, folder: Path) -> None:
        self.certificate, self.key = folder / "endpoint.pem", folder / "endpoint.key"
        options = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=endpoint"
        names = ("-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1")
        if not self.key.exists():
            run("openssl", *options.split(), *names, "-keyout", self.key, "-out", self.certificate)
            # The proxy serves this throwaway certificate too, and may run as another user.
            self.certificate.chmod(0o644)
            self.key.chmod(0o644)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(self.certificate, self.key)
        self.port = 0
        self.arrivals: dict[str, list[tuple[float, Any]]] = defaultdict(list)

    async def start(self) -> None:
        server = await asyncio.start_server(self.serve, "127.0.0.1", 0, ssl=self.tls, backlog=1024)
        self.port = server.sockets[0].getsockname()[1]

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError, asyncio.CancelledError):
            while True:
                (_, path, _), body = await read_message(reader)
                self.arrivals[path].append((time.time(), json.loads(body)))
                await self.respond(path.split("/")[1], reader, writer)

    @staticmethod
    async def respond(behaviour: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if behaviour == "hang":
            await reader.read()
            raise EOFError
        if behaviour in ("drip", "endless"):
            writer.write(b"HTTP/1.1 500 X\r\n" + (b"X: " if behaviour == "drip" else b"\r\n"))
            while not writer.is_closing():
                writer.write(b"x" * (1 if behaviour == "drip" else 16_000))
                await writer.drain()
                await asyncio.sleep(0.5 if behaviour == "drip" else 0.001)
            raise EOFError
        if behaviour == "closes":
            writer.write(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")
            raise EOFError
        await asyncio.sleep({"slow": 0.5, "brief": 0.02}.get(behaviour, 0))
        writer.write(NO_CONTENT)


class Tenant:
    """Calls the proxy on kept connections, and repeats a request that was throttled or broke off."""

    def __init__(self, port: int, key: str, tls: ssl.SSLContext) -> None:
        self.port, self.key, self.tls = port, key, tls
        self.idle: list[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = []

    async def once(self, method: str, path: str, body: bytes) -> tuple[int, bytes]:
        if not self.idle:
            self.idle.append(await asyncio.open_connection("127.0.0.1", self.port, ssl=self.tls))
        reader, writer = self.idle.pop()
        head = f"{method} /api/v1/{path} HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {self.key}\r\n"
        writer.write(f"{head}Content-Length: {len(body)}\r\n\r\n".encode() + body)
        words, text = await read_message(reader)
        self.idle.append((reader, writer))
        return int(words[1]), text

    async def call(self, method: str, path: str, body: object = None) -> Any:
        async with asyncio.timeout(PATIENCE_SECONDS):
            while True:
                with contextlib.suppress(OSError, EOFError):
                    status, text = await self.once(method, path, b"" if body is None else json.dumps(body).encode())
                    if status < 300:
                        return json.loads(text or "{}")
                    if status not in (429, 502, 503, 504):
                        raise BenchError(f"{path}: {status} {text[:300]!r}")
                await asyncio.sleep(0.05)

    async def push(self, queue: str, payloads: Iterable[object], partitions: int = 1) -> None:
        items = [
            {"queue": queue, "partition": f"p{n % partitions}", "payload": payload, "transactionId": uuid.uuid4().hex}
            for n, payload in enumerate(payloads)
        ]
        await self.call("POST", "push", {"items": items})

    def disconnect(self) -> None:
        while self.idle:
            self.idle.pop()[1].close()


class Rig:
    def __init__(self, cell: Cell, endpoint: Endpoint) -> None:
        self.cell, self.endpoint = cell, endpoint
        self.tls = ssl.create_default_context(cafile=endpoint.certificate)
        token = Path(cell.settings["QUEENCELL_ADMIN_TOKEN_FILE"]).read_text().strip()
        self.control = Client(cell.settings["QUEENCELL_STATE_URL"] + "/api/cp", {"x-queen-cp-token": token})
        self.control.call("plans/unpaced", {"like": "pro", **dict.fromkeys(RATES)}, "PUT")

    def tenants(self, plan: str, count: int = 1) -> list[Tenant]:
        port = urlsplit(self.cell.settings["QUEENCELL_PROXY_URL"]).port or 0
        slugs = ["t" + uuid.uuid4().hex[:12] for _ in range(count)]
        terms = {"plan": plan, "cell": self.cell.settings["QUEENCELL_CELL_SLUG"], "key_name": "bench"}
        return [
            Tenant(port, tenant["api_key"], self.tls)
            for at in range(0, count, BATCH_TENANTS)
            for tenant in self.control.call(
                "bootstrap/batch", {"tenant_slugs": slugs[at : at + BATCH_TENANTS], **terms}
            )["tenants"]
        ]

    async def target(self, tenant: Tenant, queue: str, path: str, **options: int) -> list[tuple[float, Any]]:
        """Sets a target, and returns the list that its arrivals will go to."""
        secrets = ["whsec_" + base64.b64encode(os.urandom(32)).decode()]
        url = f"https://localhost:{self.endpoint.port}{path}"
        await tenant.call("PUT", f"resources/queues/{queue}/target", {"url": url, "secrets": secrets, **options})
        return self.endpoint.arrivals[path]


async def for_each(tenants: list[Tenant], work: Callable[[Tenant], Awaitable[None]]) -> None:
    turns = asyncio.Semaphore(AT_ONCE)

    async def one(tenant: Tenant) -> None:
        async with turns:
            await work(tenant)
            tenant.disconnect()

    await asyncio.gather(*map(one, tenants))


async def until(condition: Callable[[], bool]) -> None:
    async with asyncio.timeout(PATIENCE_SECONDS):
        while not condition():  # noqa: ASYNC110 - the conditions are counts, which no single event completes
            await asyncio.sleep(0.02)
