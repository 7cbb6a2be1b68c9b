"""Turns a file of points into Markdown: a table for each batch size."""

import json
import statistics

COLUMNS = ["answers after a sync", "messages/s", "CPU µs a message", "cores: server, load, others", "overtaken, %", "p50 at half the rate, ms"]


def grouped(points, key):
    groups = {}
    for point in points:
        groups.setdefault(point[key], []).append(point)
    return groups


def number(value):
    """Three digits are more than a search can tell."""
    return f"{float(f'{value:.3g}'):,.10g}"


def median(points, key):
    return number(statistics.median(point[key] for point in points))


def spread(points, key):
    values = [point[key] for point in points]
    return median(points, key) + (f" ({number(min(values))}–{number(max(values))})" if len(values) > 1 else "")


def cells(points):
    """The figures of one row. A search counts when it has reached its last point, at half the rate."""
    searches = grouped(points, "search").values()
    complete = [search for search in searches if search[-1]["kind"] == "half"]
    if not complete:
        return ["no result", "", "", "", ""]
    paced = [grouped(search, "kind")["search"] for search in complete]
    tops = [max((p for p in search if p["held"]), key=lambda p: p["rate"]) for search in paced]
    rate = spread(tops, "rate")
    if any(all(p["held"] for p in search) for search in paced) or any(p["loadCores"] > p["serverCores"] for p in tops):
        rate = "≥ " + rate
    if len(complete) < len(searches):
        rate += f", {len(complete)} of {len(searches)} rounds"
    cores = ", ".join(median(tops, key) for key in ("serverCores", "loadCores", "otherCores"))
    halves = [search[-1] for search in complete]
    return [rate, spread(tops, "cpuMicrosPerMessage"), cores, median(tops, "overtakenPercent"), spread(halves, "p50Ms")]


def markdown(header, rows):
    return "".join(f"| {' | '.join(map(str, row))} |\n" for row in [header, ["---"] * len(header), *rows])


def tables(file):
    for batch, points in grouped(map(json.loads, file.read_text().splitlines()), "batch").items():
        rows = [[title, "yes" if row[0]["syncs"] else "no", *cells(row)] for title, row in grouped(points, "row").items()]
        yield markdown([f"batch {batch}", *COLUMNS], rows)
