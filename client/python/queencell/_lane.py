"""Jobs that one handler runs in order."""

from ._ack_sender import AckSender
from ._acks import Ack, given_back
from ._lease import Delivery, Lease
from ._rules import Rules


class Lane:
    """A *run*, which is a pop's jobs of a partition that keeps order, or any other job alone. Not thread-safe.

    It ends at the first job that is not completed, or when it has lasted too long, and gives back the rest.

    A `span` queue gets a lane's acknowledgements in one request, because only then does the cell count each job's
    retries separately. In such a queue an acknowledgement covers the earlier jobs, and a failure the later ones.
    """

    def __init__(self, deliveries: list[Delivery], lease: Lease, acks: AckSender, rules: Rules, may_wait: bool) -> None:
        self.first = deliveries[0]
        self.waiting = deliveries[::-1]
        """The jobs that have not started, with the next one last."""
        self.may_wait = may_wait
        """The cell allows prefetching it."""
        self.has_ended = False
        self._size = len(deliveries)
        self._rules = rules
        self._lease = lease
        self._acks = acks
        self._unsettled: list[Delivery] = []
        self._unsent: list[Ack] = []

    def take(self, now: float) -> Delivery | None:
        """The next job, unless the rest has to go back."""
        if self.waiting and not self._may_go_on(now):
            self.give_back()
        return self.waiting.pop() if self.waiting else None

    def _may_go_on(self, now: float) -> bool:
        if self.waiting[-1].job.lease_lost.is_set() or not self._lease.is_valid():
            return False
        begun = self._size - len(self.waiting)
        return not (begun and self.may_wait) or self._rules.run_goes_on(begun, (now - self.first.started_at) * 1000)

    def give_back(self) -> None:
        if self.waiting:
            self._rules.returned()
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
        if self.waiting and not delivery.committed and ack["status"] != "completed":
            self._rules.returned()
            self._unsent += [] if is_span else map(given_back, reversed(self.waiting))
            self._unsettled += self.waiting
            self.waiting = []
        self.has_ended = not self.waiting
        if self.has_ended or not is_span:
            self._lease.release(self._unsettled)
            self._acks.add(self._unsent, None if delivery.mode == "shared" else self, self.has_ended)
            self._unsettled, self._unsent = [], []


def split(deliveries: list[Delivery]) -> list[list[Delivery]]:
    """The jobs of each lane of a pop, with suspects first."""
    lanes: dict[object, list[Delivery]] = {}
    for each in deliveries:
        lanes.setdefault(each if each.mode == "shared" else each.ids["partitionId"], []).append(each)
    return sorted(lanes.values(), key=lambda lane: not lane[0].suspect)
