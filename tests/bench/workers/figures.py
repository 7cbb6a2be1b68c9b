"""Turns points into Markdown: a table for each workload, with the medians of the rounds."""

# The older modules of ../peers have no types.
# mypy: allow-untyped-calls

import statistics
from collections.abc import Iterator

import table
import workloads
from workloads import Point

CPU = {"serverMicros": "server's µs a job", "clientMicros": "client's µs a job"}
RATE = {"rate": "jobs/s", **CPU}
COLUMNS = {
    "latency": {"p50Ms": "median, ms", "p95Ms": "p95, ms", "requests": "worker's requests a job"},
    "mixed": {"seconds": "seconds to drain", "deliveries": "deliveries a job", **CPU},
}


def median(points: list[Point], figure: str) -> float:
    return float(statistics.median(point[figure] for point in points))


def ratio(own: float, other: float) -> str:
    return f"{own / other:.2f}" if other else "–"


def over_best_peer(row: list[Point], peers: list[list[Point]], figure: str) -> str:
    """The best rate is the highest, and the best of any other figure the lowest."""
    if row[0]["isPeer"] or not peers:
        return ""
    best = (max if figure == "rate" else min)(median(peer, figure) for peer in peers)
    return f"**{ratio(median(row, figure), best)}**"


def rows(points: list[Point], figures: list[str]) -> Iterator[list[str]]:
    """The libraries of one language at one workload. A further checkout adds a row of ratios."""
    named = table.grouped([point | {"row": f"{point['library']} {point['label']}".strip()} for point in points], "row")
    peers = [row for row in named.values() if row[0]["isPeer"]]
    for title, row in named.items():
        language, library = row[0]["language"], row[0]["library"]
        shown = [table.spread(row, figure) if figure in row[0] else "" for figure in figures]
        yield [language, title, *shown, over_best_peer(row, peers, figures[0]), f"{median(row, 'otherCores'):.2f}"]
        if row[0]["label"] and library in named:
            ratios = [ratio(median(named[library], figure), median(row, figure)) for figure in figures]
            yield [language, f"{library} over {row[0]['label']}", *ratios, "", ""]


def tables(points: list[Point]) -> Iterator[str]:
    for key, of_workload in table.grouped(points, "workload").items():
        columns = COLUMNS.get(key, RATE)
        header = ["language", "library", *columns.values(), "over the best peer", "other cores"]
        body = [row for some in table.grouped(of_workload, "language").values() for row in rows(some, list(columns))]
        yield f"## {workloads.ALL[key].title}\n\n{table.markdown(header, body)}"
