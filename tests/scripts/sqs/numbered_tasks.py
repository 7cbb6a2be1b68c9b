"""The Celery app of docs/developers/sqs.md with a task that notes its number in the file `done`.

As a program it sends the tasks from 1 to its argument.
"""

import sys

from tasks import app

# A task whose delivery was lost with the broker comes again within the test.
app.conf.broker_transport_options |= {"visibility_timeout": 60, "wait_time_seconds": 2}
app.conf.worker_prefetch_multiplier = 5
app.conf.task_acks_late = True


@app.task(name="note")
def note(number):
    with open("done", "a") as file:
        file.write(f"{number}\n")


if __name__ == "__main__":
    for number in range(1, int(sys.argv[1]) + 1):
        note.delay(number)
