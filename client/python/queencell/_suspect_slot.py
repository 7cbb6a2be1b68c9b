"""Lets a process run one job at a time that may have crashed a worker. Runs on the I/O loop."""

import asyncio
import os


class SuspectSlot:
    """If the suspects of two queues ran side by side, the healthy one would die with the other at each attempt."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self._free = asyncio.Event()
        self._free.set()

    def try_take(self) -> bool:
        was_free = self._free.is_set()
        self._free.clear()
        return was_free

    def release(self) -> None:
        self._free.set()

    async def until_free(self) -> None:
        await self._free.wait()


suspect_slot = SuspectSlot()

if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=suspect_slot.reset)
