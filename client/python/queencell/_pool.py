"""Decides which idle connection a request may use. Runs on the I/O loop."""

import math
import sys
import time
from collections.abc import Callable
from contextvars import ContextVar
from ssl import SSLContext
from typing import Any
from weakref import WeakKeyDictionary

import aiohttp
from aiohttp.connector import Connection

# Gateways and NATs drop idle connections without notice, so a connection that has been idle for longer is *stale*.
FRESH_SECONDS = 5
# Common load balancers drop a connection after 60 s.
IDLE_SECONDS_MAX = 50

on_stale_connection: ContextVar[Callable[[], None] | None] = ContextVar("on_stale_connection")
"""Set by a request that accepts a stale connection, and is called if it gets one. aiohttp passes no such argument."""


class Pool(aiohttp.TCPConnector):
    """aiohttp's pool, which gives a stale connection only to a request that accepts one."""

    def __init__(self, tls: SSLContext) -> None:
        super().__init__(
            ssl=tls,
            limit=0,  # A lease renewal must never wait for a connection that a long poll holds.
            keepalive_timeout=IDLE_SECONDS_MAX,
            resolver=aiohttp.ThreadedResolver(),  # aiodns, if it is installed, does not survive a fork.
            use_dns_cache=False,
        )
        self._idle_since: WeakKeyDictionary[Any, float] = WeakKeyDictionary()
        self._distrusted_at = -math.inf

    def __del__(self, _warnings: object = None) -> None:
        """A client need not be closed. At exit, aiohttp would warn, and after a fork close the parent's sockets."""

    @property
    def closed(self) -> bool:
        return sys.is_finalizing() or super().closed

    def distrust_idle(self) -> None:
        """The next request closes the connections that are idle now. What has cut one has hit the others too."""
        self._distrusted_at = time.monotonic()

    async def connect(self, *args: Any, **kwargs: Any) -> Connection:
        """aiohttp offers its oldest connection first. Of the stale ones that a request passes over, one is kept."""
        spare: Connection | None = None
        try:
            while True:
                connection = await super().connect(*args, **kwargs)
                now = time.monotonic()
                since = self._idle_since.get(connection.protocol, math.inf)
                if since <= max(self._distrusted_at, now - IDLE_SECONDS_MAX):
                    connection.close()
                elif since >= now - FRESH_SECONDS:
                    return self._watched(connection)
                elif on_stale := on_stale_connection.get(None):
                    on_stale()
                    return self._watched(connection)
                else:
                    if spare:
                        spare.close()
                    spare = connection
        finally:
            if spare:
                spare.release()

    def _watched(self, connection: Connection) -> Connection:
        protocol = connection.protocol
        connection.add_callback(lambda: self._idle_since.update({protocol: time.monotonic()}))
        return connection
