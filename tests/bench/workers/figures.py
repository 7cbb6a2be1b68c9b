"""Turns points into Markdown: a table for each workload and round trip, with the medians of the rounds."""

# The older modules of ../peers have no types.
# mypy: allow-untyped-calls

import statistics
from collections.abc import Iterator

import table
import workloads
from points import Point

CPU = {"serverMicros": "server's µs a job", "clientMicros": "client's µs a job"}
COUNTED = {"requests": "requests a job", "deliveries": "deliveries a job"}
RATE = {"rate": "jobs/s", **COUNTED, **CPU}
ON_A_PLAN = {"rate": "jobs/s", **COUNTED, "sendMs": "the producer's send, ms"}
COLUMNS = {
    "send": {"rate": "jobs/s", **CPU},
    "latency": {"p50Ms": "median, ms", "p95Ms": "p95, ms", "requests": "worker's requests a job"},
    "mixed": {"seconds": "seconds to drain", **COUNTED, **CPU},
    "free": ON_A_PLAN,
    "pro": ON_A_PLAN,
}
YARDSTICK = "rabbitmq"
"""Every language is also compared with this row, whose handlers hardly wait at any distance."""


def median(points: list[Point], figure: str) -> float:
    return float(statistics.median(point[figure] for point in points))


def ratio(own: list[Point], other: list[Point], figure: str) -> str:
    """Divides the points of each round that has both, because the machine's speed drifts between rounds."""
    divisors = {point["round"]: point[figure] for point in other}
    ratios = [point[figure] / divisors[point["round"]] for point in own if divisors.get(point["round"])]
    return f"{statistics.median(ratios):.2f}" if ratios else "–"


def over_best_peer(row: list[Point], peers: list[list[Point]], figure: str) -> str:
    """The best rate is the highest, and the best of any other figure the lowest."""
    if row[0]["isPeer"] or not peers:
        return ""
    best = (max if figure == "rate" else min)(peers, key=lambda peer: median(peer, figure))
    return f"**{ratio(row, best, figure)}**"


def rows(points: list[Point], figures: list[str], yardstick: list[Point]) -> Iterator[list[str]]:
    """The libraries of one language in one table. A further checkout adds a row of ratios."""
    named = table.grouped([point | {"row": f"{point['library']} {point['label']}".strip()} for point in points], "row")
    peers = [row for row in named.values() if row[0]["isPeer"]]
    for title, row in named.items():
        language, library = row[0]["language"], row[0]["library"]
        shown = [table.spread(row, figure) if figure in row[0] else "" for figure in figures]
        over_yardstick = ratio(row, yardstick, figures[0]) if yardstick and not row[0]["isPeer"] else ""
        compared = [over_best_peer(row, peers, figures[0]), over_yardstick]
        yield [language, title, *shown, *compared, f"{median(row, 'otherCores'):.2f}"]
        if row[0]["label"] and library in named:
            ratios = [ratio(named[library], row, figure) for figure in figures]
            yield [language, f"{library} over {row[0]['label']}", *ratios, "", "", ""]


def tables(points: list[Point]) -> Iterator[str]:
    placed = [point | {"case": workloads.Case(point["workload"], point["roundTripMs"])} for point in points]
    for case, of_case in table.grouped(placed, "case").items():
        columns = COLUMNS.get(case.key, RATE)
        header = ["language", "library", *columns.values(), "over the best peer", "over Java's RabbitMQ", "other cores"]
        yardstick = [point for point in of_case if point["library"] == YARDSTICK]
        languages = table.grouped(of_case, "language").values()
        body = [row for some in languages for row in rows(some, list(columns), yardstick)]
        distance = f"at a round trip of {case.round_trip_ms} ms" if case.round_trip_ms else "on loopback"
        yield f"## {case.workload.title}, {distance}\n\n{table.markdown(header, body)}"
