"""Jobs that one handler runs in order."""

from ._acks import Ack, Acks, given_back
from ._lease import Delivery, Lease


class Lane:
    """A pop's jobs of a partition that keeps order, or any other job alone. Not thread-safe.

    It ends at the first job that is not completed, and gives back the rest.

    A `span` queue gets a lane's acknowledgements in one request, because only then does the cell count each job's
    retries separately. In such a queue an acknowledgement covers the earlier jobs, and a failure the later ones.
    """

    def __init__(self, deliveries: list[Delivery], lease: Lease, acks: Acks) -> None:
        self.first = deliveries[0]
        self.waiting = deliveries[::-1]
        """The jobs that have not started, with the next one last."""
        self._lease = lease
        self._acks = acks
        self._unsettled: list[Delivery] = []
        self._unsent: list[Ack] = []

    def take(self) -> Delivery | None:
        """The next job, unless its lease is lost."""
        if self.waiting and (self.waiting[-1].job.lease_lost.is_set() or not self._lease.is_valid()):
            self.give_back()
        return self.waiting.pop() if self.waiting else None

    def give_back(self) -> None:
        if self.waiting:
            delivery = self.waiting.pop()
            self.record(delivery, given_back(delivery))

    def record(self, delivery: Delivery, ack: Ack) -> None:
        """Takes the outcome of the job that was taken last."""
        is_span = delivery.mode == "span"
        self._unsettled.append(delivery)
        self._unsent = [] if delivery.committed else [*self._unsent, ack]
        if delivery.committed and delivery.job.lease_lost.is_set():
            for later in self.waiting:  # The handler may still run, so the next job must not start.
                later.job.lease_lost.set()
        if not delivery.committed and ack["status"] != "completed":
            self._unsent += [] if is_span else map(given_back, reversed(self.waiting))
            self._unsettled += self.waiting
            self.waiting = []
        if not (is_span and self.waiting):
            self._lease.release(self._unsettled)
            self._acks.add(self._unsent, frees_backlog=delivery is not self.first and not self.waiting)
            self._unsettled, self._unsent = [], []


def split(deliveries: list[Delivery], lease: Lease, acks: Acks) -> list[Lane]:
    """The lanes of a pop, with suspects first."""
    lanes: dict[object, list[Delivery]] = {}
    for each in deliveries:
        lanes.setdefault(each if each.mode == "shared" else each.ids["partitionId"], []).append(each)
    return [Lane(each, lease, acks) for each in sorted(lanes.values(), key=lambda lane: not lane[0].suspect)]
