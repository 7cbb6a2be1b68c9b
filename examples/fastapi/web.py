# mypy: allow-untyped-decorators
"""The web server: takes texts, and serves the status of their jobs."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Annotated, Any

import tasks
from fastapi import Body, FastAPI, HTTPException, Request
from fastapi.responses import JSONResponse
from queencell import AsyncQueen, QueenError


@asynccontextmanager
async def connected(app: FastAPI) -> AsyncIterator[None]:
    # No request waits longer than this for the cell.
    async with AsyncQueen(retry_seconds=5) as app.state.queen:
        yield


app = FastAPI(lifespan=connected)


@app.exception_handler(QueenError)
async def unavailable(_request: Request, error: QueenError) -> JSONResponse:
    return JSONResponse({"error": error.code}, 503)


@app.post("/counts", status_code=202)
async def submit(text: Annotated[str, Body(embed=True, max_length=10_000)]) -> dict[str, str]:
    task_id = await asyncio.to_thread(tasks.create)
    try:
        # The id is part of the data, because a replayed dead letter has another transaction id.
        await app.state.queen.send("counts", {"id": task_id, "text": text})
    except QueenError:
        # The cell may have stored the job despite the error.
        await asyncio.to_thread(tasks.cancel, task_id)
        raise
    return {"id": task_id}


@app.get("/counts/{task_id}")
def status(task_id: str) -> dict[str, Any]:
    if (task := tasks.read(task_id)) is None:
        raise HTTPException(404, "there is no such count")
    return task


@app.delete("/counts/{task_id}", status_code=202)
def cancel(task_id: str) -> None:
    if not tasks.cancel(task_id):
        raise HTTPException(404, "there is no such unfinished count")
