"""The judgement of shapes.py, on a simulated queue whose capacity is known."""

import unittest
from xml.etree import ElementTree

import shape_results as results
from shape_results import CELL, Run, Sample


def ramp(capacity: float, stalled: range = range(0), cores: float = 1, **fixed: float) -> list[Sample]:
    """Offers 50 more messages in each second, until the search would end."""
    samples: list[Sample] = []
    backlog = 0.0
    while len(samples) < 100 and not results.is_overrun(samples):
        second = len(samples) + 1
        delivered = 0 if second in stalled else min(capacity, backlog + 50 * second)
        backlog += 50 * second - delivered
        sample: Sample = dict.fromkeys(("shed", "errors", "latenessP99Ms", "loaderCores"), 0)
        sample |= {"seconds": second, "offered": 50 * second, "delivered": delivered, "cpuSeconds": cores * second}
        samples.append(sample | {"endToEndP99Ms": 1000 * backlog / capacity, "memoryMib": 9, "diskMib": second} | fixed)
    return samples


def search(server: str, capacity: float, **more: object) -> Run:
    run = {"kind": "top", "shape": "s3", "server": server, "round": 1, "pool": None, "verdict": "PASS"}
    return run | results.top(ramp(capacity)) | more


def ratios(*runs: Run) -> list[str]:
    return [text for _, _, text in results.ratios(list(runs), "peer")]


class Results(unittest.TestCase):
    def test_a_search_finds_the_capacity_also_after_a_short_stall(self) -> None:
        for stalled in (range(0), range(11, 13)):
            top = results.top(ramp(1000, stalled))
            self.assertEqual((1000, 1000, "server"), (top["held"], top["cpuMicros"], top["limit"]))

    def test_a_slow_or_failing_server_holds_no_rate(self) -> None:
        for samples in (ramp(1000, endToEndP99Ms=1001), ramp(1000, errors=1), ramp(1000, shed=1)):
            self.assertEqual(0, results.top(samples)["held"])

    def test_a_busy_loader_is_the_limit_only_while_the_server_has_cpu_left(self) -> None:
        self.assertEqual("loader", results.top(ramp(1000, cores=0.6, loaderCores=0.95))["limit"])
        self.assertEqual("server", results.top(ramp(1000, loaderCores=0.95))["limit"])

    def test_a_limit_that_was_not_reached_makes_the_ratio_a_bound(self) -> None:
        self.assertEqual(["≥ 4.90"], ratios(search(CELL, 10**6), search("peer", 1000)))
        self.assertEqual(["≤ 0.20"], ratios(search(CELL, 1000), search("peer", 10**6)))

    def test_a_ratio_takes_the_median_of_the_best_verified_pool(self) -> None:
        others = search("peer", 800, pool=8), search("peer", 4000, pool=64, verdict="FAIL")
        best = [search("peer", rate, pool=24, round=i + 1) for i, rate in enumerate((1000, 2500, 1500))]
        self.assertEqual(["2.00"], ratios(search(CELL, 3000), *others, *best))

    def test_a_server_that_holds_little_does_not_inflate_the_ratio(self) -> None:
        self.assertEqual(["3.00"], ratios(search(CELL, 3000), search("peer", 1000, held=10)))

    def test_a_soak_compares_cpu_and_shows_growth(self) -> None:
        key = {"kind": "soak", "shape": "s3", "began": 1, "seconds": 99, "offered": 1, "pool": None, "verdict": "PASS"}
        sides = {CELL: 0.2, "peer": 0.6}
        runs = [key | {"server": name} | results.steady(ramp(10**6, cores=cores)) for name, cores in sides.items()]
        self.assertEqual(["3.00"], ratios(*runs))
        self.assertIn("| 9 → 9 | 51 → 84 |", "".join(results.tables(runs, "peer")))

    def test_the_chart_shows_absolute_rates_with_their_range_and_leaves_out_the_pipeline(self) -> None:
        ours = [search(CELL, rate, round=i + 1) for i, rate in enumerate((2000, 3000, 2500))]
        pipeline = [search(CELL, 700, shape="s5"), search("peer", 30, shape="s5")]
        chart = ElementTree.fromstring(results.chart([*ours, search("peer", 1000), *pipeline], "peer"))
        texts = [text for text in chart.itertext() if text.strip()]
        self.assertEqual([CELL, "2,500 (2,000–3,000)", "peer", "1,000"], texts[3:])


if __name__ == "__main__":
    unittest.main()
