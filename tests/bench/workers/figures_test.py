"""The tables compare a library with the best peer of its language, and with other checkouts."""

import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "peers"))

import figures


def points(library, figure, values, language="java", label=""):
    labels = {"language": language, "library": library, "label": label, "isPeer": library != "queencell"}
    return [labels | {figure: value, "otherCores": 0} for value in values]


class FiguresTest(unittest.TestCase):
    def test_a_rate_is_divided_by_the_highest_median_of_its_language(self):
        found = points("queencell", "rate", [900, 600, 100]) + points("steady", "rate", [200, 200, 200])
        found += points("lucky", "rate", [100, 100, 5000]) + points("foreign", "rate", [9000], "node")
        [text] = figures.tables([point | {"workload": "default"} for point in found])
        self.assertIn("| java | queencell | 600 (100–900) |  |  | **3.00** |", text)
        self.assertIn("| java | steady | 200 (200–200) |  |  |  |", text)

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
            [row[1:4] for row in figures.rows(found, ["p50Ms"])],
        )


if __name__ == "__main__":
    unittest.main()
