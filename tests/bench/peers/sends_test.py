"""How sends.py turns the loader's record into a point, and points into ratios."""

# The older modules of this folder have no types.
# mypy: allow-untyped-calls

import unittest

import host
import sends
from sends import Point, Reading

RECORD: Point = {
    "verdict": "PASS",
    "errors": {},
    "steadyStartEpochMs": 2_000,
    "steadyEndEpochMs": 4_000,
    "steadySeconds": 2,
    "steadyTotals": {"accepted": 3_000, "delivered": 2_000, "pushRequests": 100},
    "latencyMs": {"p50": 1, "p99": 9},
    "loaderCores": 0.25,
}
# Half a core within the window, and two outside of it.
READINGS = [Reading(0, 0, 0), Reading(2_000, 4, 4), Reading(4_000, 5, 6), Reading(5_000, 7, 8)]


def point(row: str, turn: int, rate: int) -> Point:
    figures = sends.point_of(RECORD, READINGS)
    if row == "RabbitMQ":
        del figures["messagesPerRequest"]
    return figures | {"row": row, "round": turn, "layout": "one", "inFlight": 128, "deliveredPerSec": rate}


class SendsTest(unittest.TestCase):
    def test_a_point_counts_the_deliveries_and_the_cpu_of_the_steady_window(self) -> None:
        found = sends.point_of(RECORD, READINGS)
        keys = ("deliveredPerSec", "cpuMicrosPerMessage", "otherCores", "messagesPerRequest")
        self.assertEqual([1_000, 500, 0.25, 30], [found[key] for key in keys])

    def test_a_run_with_a_loss_or_an_error_gives_no_point(self) -> None:
        for fault in ({"verdict": "FAIL"}, {"errors": {"send.timed_out": 1}}):
            with self.assertRaises(host.Failure):
                sends.point_of(RECORD | fault, READINGS)

    def test_a_ratio_pairs_the_points_of_a_round(self) -> None:
        points = [point("cell", turn, rate) for turn, rate in enumerate([100, 900, 400, 7_000])]
        points += [point("RabbitMQ", turn, rate) for turn, rate in enumerate([100, 300, 50])]
        points += [{"row": "RabbitMQ", "round": 3, "layout": "one", "inFlight": 128, "error": "refused"}]
        self.assertEqual(["3 (1–8)", ""], [row[3] for row in sends.rows(points)])


if __name__ == "__main__":
    unittest.main()
