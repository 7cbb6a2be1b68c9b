"""Turns a file of points into Markdown: a table for each batch size, one for overloads, and one for HAProxy."""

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


def top(search):
    """The point of the highest rate that held. Without paced points that is the burst, at the rate that it delivered."""
    kinds = grouped(search, "kind")
    if "search" not in kinds:
        return kinds["burst"][0] | {"rate": kinds["burst"][0]["deliveredPerSec"]}
    return max((p for p in kinds["search"] if p["held"]), key=lambda p: p["rate"])


def cells(points):
    """The figures of one row. A search counts when it has reached the point at half the rate."""
    searches = grouped(points, "search").values()
    complete = [search for search in searches if "half" in grouped(search, "kind")]
    if not complete:
        return ["no result", "", "", "", ""]
    paced = [kinds["search"] for search in complete if "search" in (kinds := grouped(search, "kind"))]
    tops = [top(search) for search in complete]
    rate = spread(tops, "rate")
    if any(all(p["held"] for p in search) for search in paced) or any(p["loadCores"] > p["serverCores"] for p in tops):
        rate = "≥ " + rate
    if len(paced) < len(complete):
        rate += " in a closed loop"
    if len(complete) < len(searches):
        rate += f", {len(complete)} of {len(searches)} rounds"
    cores = ", ".join(median(tops, key) for key in ("serverCores", "loadCores", "otherCores"))
    halves = [grouped(search, "kind")["half"][0] for search in complete]
    return [rate, spread(tops, "cpuMicrosPerMessage"), cores, median(tops, "overtakenPercent"), spread(halves, "p50Ms")]


def markdown(header, rows):
    return "".join(f"| {' | '.join(map(str, row))} |\n" for row in [header, ["---"] * len(header), *rows])


def overload_rows(points):
    """What a row delivered under each overload, as a share of the highest rate of the same search."""
    shares = []
    for search in grouped(points, "search").values():
        for point in grouped(search, "kind").get("overload", []):
            rate = top(search)["rate"]
            key = point["row"], point["batch"], round(point["rate"] / rate, 2)
            shares.append({"key": key, "share": 100 * point["deliveredPerSec"] / rate, **point})
    return [[*key, spread(some, "deliveredPerSec"), spread(some, "share")] for key, some in grouped(shares, "key").items()]


def haproxy_rows(points):
    """Each point of the proxy is divided by the point of HAProxy that followed it."""
    turns = [
        {"key": (own["row"], own["batch"], number(own["rate"])), "own": own["frontMicrosPerMessage"],
         "other": other["frontMicrosPerMessage"], "ratio": own["frontMicrosPerMessage"] / other["frontMicrosPerMessage"]}
        for own, other in zip(points, points[1:])
        if (own["front"], other["front"]) == ("proxy", "haproxy") and own.get("held") and other.get("held")
    ]
    return [[*key, *(spread(some, name) for name in ("own", "other", "ratio"))] for key, some in grouped(turns, "key").items()]


def tables(file):
    lines = [json.loads(line) for line in file.read_text().splitlines()]
    searched = [point for point in lines if "search" in point]
    for batch, points in grouped(searched, "batch").items():
        rows = [[title, "yes" if row[0]["syncs"] else "no", *cells(row)] for title, row in grouped(points, "row").items()]
        yield markdown([f"batch {batch}", *COLUMNS], rows)
    if rows := overload_rows(searched):
        yield markdown(["overload", "batch", "offered, times the highest rate", "delivered/s", "% of the highest rate"], rows)
    if rows := haproxy_rows([point for point in lines if "front" in point]):
        yield markdown(["beside HAProxy", "batch", "messages/s", "the proxy, µs a message", "HAProxy", "ratio"], rows)
