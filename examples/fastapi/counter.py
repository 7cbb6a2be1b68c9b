"""The worker: counts the words of each text, a paragraph at a time."""

from queencell import Job, Queen
from tasks import tracked


def count(job: Job[dict[str, str]]) -> None:
    paragraphs = job.data["text"].split("\n\n")
    with tracked(job) as task:
        for number, paragraph in enumerate(paragraphs, 1):
            if task.needs(step := f"paragraph {number}"):
                task.save(step, len(paragraph.split()), progress=number / len(paragraphs))
        task.result = {"words": sum(task.checkpoints.values())}


def work(until_empty: bool = False) -> None:
    with Queen() as queen:
        queen.work("counts", count, concurrency=5, timeout_seconds=60, stop_timeout_seconds=20, until_empty=until_empty)


if __name__ == "__main__":
    work()
