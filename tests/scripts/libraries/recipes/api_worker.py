"""Works on the jobs of test_api_jobs.py with the page's functions, in handlers of the kind that KIND names."""

import asyncio
import os
from pathlib import Path

import books
import httpx
from limited import call_api, call_api_async
from queencell import AsyncQueen, PermanentFailure

SETTINGS = {"base_url": os.environ["API_URL"], "timeout": None, "verify": False}
client, async_client = httpx.Client(**SETTINGS), httpx.AsyncClient(**SETTINGS)


def text_of(response):
    if response.status_code == 400:
        raise PermanentFailure("refused")
    return response.raise_for_status().text


def translate_book(job):
    def translate(page):
        if page == "hang":
            return job.lease_lost.wait()
        text = text_of(call_api(job, lambda: client.get(page), wait_seconds_max=0))
        if text == "held":
            job.stopping.wait()
        return text

    books.translate_book(job, translate)


async def translate_book_async(job):
    async def translate(page):
        if page == "hang":
            await asyncio.Event().wait()
        text = text_of(await call_api_async(job, lambda: async_client.get(page), wait_seconds_max=0))
        if text == "held":
            await asyncio.to_thread(job.stopping.wait)
        return text

    await books.translate_book(job, translate)


def call(job):
    client.get(f"began/{job.data}")
    text_of(call_api(job, lambda: client.get(job.data)))


async def call_async(job):
    await async_client.get(f"began/{job.data}")
    text_of(await call_api_async(job, lambda: async_client.get(job.data)))


async def main(book_handler, call_handler):
    async with AsyncQueen() as queen:
        await asyncio.gather(
            queen.work("books", book_handler, concurrency=3),
            queen.work("hurried", book_handler, timeout_seconds=2),
            queen.work("calls", call_handler, concurrency=3),
        )


if os.environ["KIND"] == "async":
    code = Path(books.__file__).read_text()
    exec(
        code.replace("def translate_", "async def translate_").replace("translate(p", "await translate(p"), vars(books)
    )
    asyncio.run(main(translate_book_async, call_async))
else:
    asyncio.run(main(translate_book, call))
