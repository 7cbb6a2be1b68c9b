"""The tables compare a library with the best peer of its language, and with other checkouts."""

import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
sys.path.append(str(Path(__file__).resolve().parents[1] / "peers"))

import figures
from workloads import Case


def points(library, figure, values, language="java", label="", round_trip_ms=0):
    labels = {"language": language, "library": library, "label": label, "isPeer": library != "queencell"}
    labels |= {"workload": "default", "roundTripMs": round_trip_ms, "otherCores": 0}
    return [labels | {figure: value, "round": turn} for turn, value in enumerate(values)]


class FiguresTest(unittest.TestCase):
    def test_a_rate_is_divided_by_the_highest_median_of_its_language(self):
        found = points("queencell", "rate", [900, 600, 100]) + points("steady", "rate", [200, 200, 200])
        found += points("lucky", "rate", [100, 100, 5000]) + points("foreign", "rate", [9000], "node")
        [text] = figures.tables(found)
        self.assertIn("| java | queencell | 600 (100–900) |  |  |  |  | **3.00** |", text)
        self.assertIn("| java | steady | 200 (200–200) |  |  |  |  |  |", text)

    def test_a_latency_is_divided_by_the_lowest_and_by_that_of_another_checkout(self):
        found = points("queencell", "p50Ms", [4]) + points("queencell", "p50Ms", [5], label="old")
        found += points("quick", "p50Ms", [2]) + points("slow", "p50Ms", [8])
        self.assertEqual(
            [
                ["queencell", "4", "**2.00**"],
                ["queencell old", "5", "**2.50**"],
                ["queencell over old", "0.80", ""],
                ["quick", "2", ""],
                ["slow", "8", ""],
            ],
            [row[1:4] for row in figures.rows(found, ["p50Ms"], [])],
        )

    def test_a_ratio_is_the_median_of_the_rounds_that_have_both_points(self):
        own, other = points("queencell", "rate", [10, 20, 90, 1]), points("peer", "rate", [10, 40, 30])
        self.assertEqual("1.00", figures.ratio(own, other, "rate"))
        self.assertEqual("–", figures.ratio(own[3:], other, "rate"))

    def test_each_language_is_divided_by_rabbitmq_in_java_at_the_same_round_trip(self):
        found = []
        for round_trip_ms, rate in (3, 200), (80, 50):
            found += points("queencell", "rate", [100], "python", round_trip_ms=round_trip_ms)
            found += points("rabbitmq", "rate", [rate], round_trip_ms=round_trip_ms)
        near, far = figures.tables(found)
        self.assertIn("| python | queencell | 100 |  |  |  |  |  | 0.50 |", near)
        self.assertIn("at a round trip of 80 ms", far)
        self.assertIn("| python | queencell | 100 |  |  |  |  |  | 2.00 |", far)


class SizeTest(unittest.TestCase):
    def test_the_length_of_the_jobs_or_the_round_trip_bounds_a_rate(self):
        self.assertEqual(200, Case("5ms", 40).guessed_rate(jobs_per_round_trip=250))
        self.assertEqual(25, Case("5ms", 40).guessed_rate(jobs_per_round_trip=1))
        self.assertEqual(25, Case("send", 40).guessed_rate(jobs_per_round_trip=250))
        self.assertEqual(1280, Case("sleep", 0).guessed_rate(jobs_per_round_trip=1))
        self.assertEqual(10_000, Case("default", 1).guessed_rate(jobs_per_round_trip=250))
        self.assertIsNone(Case("default", 0).guessed_rate(jobs_per_round_trip=250))

    def test_a_point_lasts_for_at_least_forty_round_trips(self):
        self.assertEqual([200, 640], [Case("5ms", ms).jobs(rate=200, seconds=1) for ms in (3, 80)])


if __name__ == "__main__":
    unittest.main()
