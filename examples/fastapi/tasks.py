"""A row for each job, in the application's own database."""

import json
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from typing import Any
from uuid import uuid4

from queencell import Job, PermanentFailure, Postpone

TABLE = """CREATE TABLE IF NOT EXISTS tasks (
    id TEXT PRIMARY KEY, status TEXT DEFAULT 'queued', progress REAL DEFAULT 0, result TEXT, error TEXT,
    checkpoints TEXT DEFAULT '{}', cancelled BOOLEAN DEFAULT FALSE, updated_at TEXT DEFAULT CURRENT_TIMESTAMP)"""


def sql(statement: str, *values: object) -> Any:
    with closing(sqlite3.connect("tasks.db", autocommit=True)) as database:
        database.row_factory = sqlite3.Row
        database.execute(TABLE)
        return next(map(dict, database.execute(statement, values).fetchall()), None)


def create() -> str:
    return str(sql("INSERT INTO tasks (id) VALUES (?) RETURNING id", str(uuid4()))["id"])


def read(task_id: str) -> dict[str, Any] | None:
    row = sql("SELECT status, progress, result, error, cancelled, updated_at FROM tasks WHERE id = ?", task_id)
    return {**row, "result": json.loads(row["result"] or "null"), "cancelled": bool(row["cancelled"])} if row else None


def update(task_id: str, changes: str, *values: object) -> bool:
    """A task that is done stays as it is, even if its job is delivered again."""
    where = "WHERE id = ? AND status <> 'done' RETURNING id"
    return bool(sql(f"UPDATE tasks SET {changes}, updated_at = CURRENT_TIMESTAMP {where}", *values, task_id))


def cancel(task_id: str) -> bool:
    return update(task_id, "cancelled = TRUE")


class Cancelled(Exception):
    pass


class Task:
    def __init__(self, job: Job[Any]) -> None:
        self.job, self.id = job, job.data["id"]
        saved = json.loads(sql("SELECT checkpoints FROM tasks WHERE id = ?", self.id)["checkpoints"])
        self.checkpoints = {step: json.loads(value) for step, value in saved.items()}
        self.result: Any = None

    def needs(self, step: str) -> bool:
        """Whether the step has yet to run. Raises if the job must not go on."""
        if sql("SELECT cancelled FROM tasks WHERE id = ?", self.id)["cancelled"]:
            raise Cancelled
        if self.job.lease_lost.is_set():
            raise TimeoutError("the job has exceeded its time limit, or lost its lease")
        if self.job.stopping.is_set():
            raise Postpone
        return step not in self.checkpoints

    def save(self, step: str, value: Any, progress: float) -> None:
        changes = "checkpoints = json_patch(checkpoints, json_object(?, ?)), progress = ?"
        update(self.id, changes, step, json.dumps(value), progress)
        self.checkpoints[step] = value


@contextmanager
def tracked(job: Job[Any]) -> Iterator[Task]:
    task = Task(job)
    update(task.id, "status = 'running', error = NULL")
    try:
        yield task
        update(task.id, "status = 'done', progress = 1, result = ?", json.dumps(task.result))
    except Cancelled:
        update(task.id, "status = 'cancelled'")
    except Postpone:
        raise
    except BaseException as error:  # a time limit cancels an async handler, which is no Exception
        is_requeued = job.stopping.is_set() and job.lease_lost.is_set()  # by the stop timeout
        if not is_requeued and (job.last_attempt or isinstance(error, PermanentFailure)):
            update(task.id, "status = 'failed', error = ?", repr(error))
        raise
