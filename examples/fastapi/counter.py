"""The worker: counts the words of each text."""

from functools import partial

from queencell import Job, Queen


def count(queen: Queen, job: Job[dict[str, str]]) -> None:
    words = len(job.data["text"].split())
    result = {"op": "put", "ns": "counts", "key": job.data["id"], "value": words, "ttlSeconds": 3600}
    queen.complete(job, kv=[result])


def work(until_empty: bool = False) -> None:
    with Queen() as queen:
        queen.work(
            "counts",
            partial(count, queen),
            concurrency=5,
            timeout_seconds=60,
            stop_timeout_seconds=20,
            until_empty=until_empty,
        )


if __name__ == "__main__":
    work()
