"""A client's HTTP connections, with the proxy and the certificates that the environment names. Runs on the I/O loop."""

import asyncio
import io
import ipaddress
import math
import os
import ssl
import string
import urllib.request
import weakref
from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import NamedTuple
from urllib.parse import quote

import aiohttp
import certifi
from yarl import URL

from ._errors import error_of
from ._pool import Pool, on_stale_connection

CONNECT_SECONDS = 10
# The limit for connecting ends first, because it shows that the request was not sent.
CONNECT_LEAD_SECONDS = 0.1
# aiohttp warns of a larger body unless it can send it in chunks.
WHOLE_BODY_BYTES_MAX = 1 << 20
NOT_SENT = (aiohttp.ClientConnectorError, aiohttp.ConnectionTimeoutError, aiohttp.ClientHttpProxyError)


class Response(NamedTuple):
    status: int
    headers: Mapping[str, str]
    body: bytes


class Connections:
    """aiohttp's `trust_env` is off: it costs two thread switches a request, and lets `.netrc` conflict with the key."""

    def __init__(self, url: str, key: str, ca_file: str | None) -> None:
        """Runs on the caller's thread."""
        self._url = str(URL(url)).rstrip("/")
        # As headers of the session, these would also go to a proxy.
        self._headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}
        self._tls = _tls_context(ca_file)
        self._proxy, self._proxy_headers = _proxy_for(URL(url))
        self._session: aiohttp.ClientSession | None = None

    async def close(self) -> None:
        """The next request opens connections again."""
        if session := self._session:
            self._session = None
            self._closer.detach()
            await session.close()

    def distrust_idle(self) -> None:
        if self._session:
            self._pool.distrust_idle()

    async def request(
        self,
        method: str,
        path: str,
        body: bytes | None,
        seconds: float,
        on_headers: Callable[[], None],
        on_stale: Callable[[], None] | None,
    ) -> Response:
        """Makes one attempt, in which the cell may be silent for `seconds`. Raises `Unavailable` without a response."""
        token = on_stale_connection.set(on_stale)
        try:
            # aiohttp has no limit for a stalled upload, and its limit for reads sets a timer for each.
            async with asyncio.timeout(seconds + CONNECT_LEAD_SECONDS) as limit:
                response = await self._open().request(
                    method,
                    _url_of(self._url, path),
                    data=io.BytesIO(body) if body and len(body) > WHOLE_BODY_BYTES_MAX else body,
                    headers=self._headers,
                    allow_redirects=False,
                    proxy=self._proxy,
                    proxy_headers=self._proxy_headers,
                    timeout=_connect_limit(min(seconds, CONNECT_SECONDS)),
                    middlewares=() if method == "POST" else (_without_retry,),
                )
                on_headers()
                return Response(response.status, response.headers, await _read_body(response, limit, seconds))
        except (aiohttp.ClientError, OSError) as cause:
            self.distrust_idle()
            text = f"no response from {self._url}: {type(cause).__name__}: {cause}"
            error = error_of(0, {"code": "connection_failed", "error": text})
            error.in_doubt = not isinstance(cause, NOT_SENT)
            error.temporary = "CERTIFICATE_VERIFY_FAILED" not in text
        finally:
            on_stale_connection.reset(token)  # It refers to this task, and a cycle would wait for the collector.
        # Error trackers upload the variables of a cause's frames, and those of aiohttp hold the API key.
        raise error

    def _open(self) -> aiohttp.ClientSession:
        if self._session is None:
            self._pool = Pool(self._tls)
            self._session = session = aiohttp.ClientSession(connector=self._pool, cookie_jar=aiohttp.DummyCookieJar())
            loop = asyncio.get_running_loop()
            self._closer = weakref.finalize(self, loop.call_soon_threadsafe, lambda: loop.create_task(session.close()))
            self._closer.atexit = False  # The application's exit handlers may still send.
        return self._session


@lru_cache
def _url_of(base: str, path: str) -> URL:
    """yarl would decode some escapes, such as that of a semicolon in a queue's name."""
    return URL(base + quote(path, safe=string.punctuation), encoded=True)


@lru_cache
def _connect_limit(seconds: float) -> aiohttp.ClientTimeout:
    return aiohttp.ClientTimeout(connect=seconds, ceil_threshold=math.inf)


async def _read_body(response: aiohttp.ClientResponse, limit: asyncio.Timeout, silence_seconds: float) -> bytes:
    chunks = []
    try:
        while not response.content.at_eof():
            if not (response.content.is_eof() or limit.expired()):
                limit.reschedule(asyncio.get_running_loop().time() + silence_seconds)
            chunks.append(await response.content.readany())
    finally:
        response.release()  # Closes a connection with unread data.
    return b"".join(chunks)


async def _without_retry(request: aiohttp.ClientRequest, send: aiohttp.ClientHandlerType) -> aiohttp.ClientResponse:
    """After these errors aiohttp would repeat a GET, PUT or DELETE, and hide that it may have been carried out."""
    try:
        return await send(request)
    except aiohttp.ClientConnectorError:
        raise
    except (aiohttp.ClientOSError, aiohttp.ServerDisconnectedError) as cause:
        raise aiohttp.ClientConnectionError(str(cause)) from cause


def _tls_context(ca_file: str | None) -> ssl.SSLContext:
    """certifi's certificates are also there on a host that has none of its own."""
    ca_file = ca_file or os.environ.get("SSL_CERT_FILE")
    if not ca_file and (folder := os.environ.get("SSL_CERT_DIR")):
        return ssl.create_default_context(capath=folder)
    return ssl.create_default_context(cafile=ca_file or certifi.where())


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host.rstrip(".").rpartition(".")[2] == "localhost"


def _proxy_for(url: URL) -> tuple[URL | None, dict[str, str] | None]:
    """The proxy, and its credentials as a header, since errors name its URL."""
    if _is_loopback(url.host or ""):
        return None, None
    proxies = urllib.request.getproxies()
    named = proxies.get(url.scheme) or proxies.get("all")
    if not named or any(map(urllib.request.proxy_bypass, (f"{url.host}", f"{url.host_subcomponent}:{url.port}"))):
        return None, None
    proxy = URL(named if "://" in named else f"http://{named}")
    if proxy.scheme not in ("http", "https"):
        raise ValueError(f"the environment names a {proxy.scheme} proxy; set an HTTP proxy, or NO_PROXY={url.host}")
    if proxy.user is None:
        return proxy, None
    # aiohttp renames the header to Proxy-Authorization.
    return proxy.origin(), {"Authorization": aiohttp.encode_basic_auth(proxy.user, proxy.password or "")}
