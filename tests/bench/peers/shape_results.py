"""What the runs of shapes.py show: highest rates, costs and trends, as tables and as a chart.

A run's samples are the rows of the loader's interval file, one a second. Each also has the server's `cpuSeconds` so
far, its `memoryMib` and its `diskMib`.
"""

# The older modules of this folder have no types.
# mypy: allow-untyped-calls

import statistics
from collections.abc import Iterator
from html import escape
from typing import Any

from table import grouped, markdown, number, spread

Sample = dict[str, float]
Run = dict[str, Any]

CELL = "Queen Cell"
TITLES = {
    "s3": "batches, acknowledged",
    "s4": "batches, auto-ack",
    "s5": "ordered pipeline",
    "s6": "batches to 2% of a million partitions",
}
# The pipeline overloads Queen MQ at once, and a search writes to few of the million partitions. Both need their
# conditions beside them, so they stay out of the chart.
CHARTED = {"s3": "Consumers acknowledge each pop", "s4": "Pops acknowledge by themselves"}
P99_MS_MAX = 1000
WINDOW_SAMPLES = 5
BUSY_CORES = 0.85


def is_overrun(samples: list[Sample]) -> bool:
    """Whether the backlog exceeded 1.5 s of the load at each of the last three samples, and has grown since."""
    if len(samples) < 2 * WINDOW_SAMPLES:
        return False
    backlogs = [sum(s["offered"] - s["delivered"] for s in samples[: len(samples) - back]) for back in (2, 1, 0)]
    return min(backlogs) > 1.5 * samples[-1]["offered"] and backlogs[-1] > backlogs[0]


def figures(samples: list[Sample]) -> Sample:
    """The figures of the time from the first sample to the last."""
    first, *rest = samples
    seconds, cpu = (rest[-1][key] - first[key] for key in ("seconds", "cpuSeconds"))
    offered, delivered = (sum(s[key] for s in rest) for key in ("offered", "delivered"))
    return {
        "rate": min(offered, delivered) / seconds,
        "cpuMicros": 1e6 * cpu / max(1, delivered),
        "serverCores": cpu / seconds,
        "failed": sum(s["shed"] + s["errors"] for s in rest),
        **{key: max(s[key] for s in rest) for key in ("endToEndP99Ms", "latenessP99Ms")},
        **{key: statistics.fmean(s[key] for s in rest) for key in ("loaderCores", "memoryMib", "diskMib")},
    }


def top(samples: list[Sample]) -> Run:
    """The best windows of a rising load. `held` is 0 if no window had a low p99 and no failure."""
    windows = [figures(samples[i : i + WINDOW_SAMPLES + 1]) for i in range(len(samples) - WINDOW_SAMPLES)]
    held = [w["rate"] for w in windows if w["endToEndP99Ms"] <= P99_MS_MAX and not w["failed"]]
    last = windows[-1]
    # One thread carries the loader's clients on a small machine, so one core is its limit there.
    loader_lags = last["loaderCores"] >= BUSY_CORES or last["latenessP99Ms"] > P99_MS_MAX / 4
    limit = "loader" if loader_lags and last["serverCores"] < BUSY_CORES else "server"
    best = max(windows, key=lambda window: window["rate"])
    return {**best, "held": max(held, default=0), "limit": limit if is_overrun(samples) else "not reached"}


def steady(samples: list[Sample]) -> Run:
    """The figures of a fixed load without its first third, and those of its second and last thirds."""
    third = len(samples) // 3
    thirds = [figures(samples[third : 2 * third + 1]), figures(samples[2 * third :])]
    return {**figures(samples[third:]), "thirds": thirds}


def select(runs: list[Run], **wanted: object) -> list[Run]:
    return [run for run in runs if all(run.get(key) == value for key, value in wanted.items())]


def median(runs: list[Run], key: str) -> float:
    return float(statistics.median(run[key] for run in runs))


def counted(runs: list[Run], shape: str, server: str) -> list[Run]:
    """A server's verified searches with the pool that did best in its first verified round."""
    passed = select(runs, kind="top", shape=shape, server=server, verdict="PASS")
    if not passed:
        return []
    best = max(passed, key=lambda run: (-run["round"], run["rate"]))
    return select(passed, pool=best["pool"])


def ratios(runs: list[Run], rival: str) -> Iterator[tuple[str, float, str]]:
    """Each comparison's title, the cell's advantage as a factor, and that factor as text."""
    for shape, title in TITLES.items():
        ours, theirs = counted(runs, shape, CELL), counted(runs, shape, rival)
        if ours and theirs and median(theirs, "rate"):
            ratio = median(ours, "rate") / median(theirs, "rate")
            low, high = (any(run["limit"] != "server" for run in side) for side in (ours, theirs))
            mark = "≈ " if low and high else "≥ " if low else "≤ " if high else ""
            yield f"{title} ({shape}): most delivered", ratio, f"{mark}{ratio:.2f}"
    for pair in grouped(select(runs, kind="soak", verdict="PASS"), "began").values():
        ours, theirs = select(pair, server=CELL), select(pair, server=rival)
        if ours and theirs:
            ratio = theirs[0]["cpuMicros"] / ours[0]["cpuMicros"]
            title = f"{load_name(ours[0])}, {ours[0]['seconds'] / 60:.3g} min: messages per CPU second"
            yield title, ratio, f"{ratio:.2f}"


def top_row(runs: list[Run]) -> list[str]:
    passed = select(runs, verdict="PASS")
    columns = ("held", "rate", "cpuMicros", "serverCores", "loaderCores")
    limits = ", ".join(grouped(passed, "limit"))
    return [f"{len(passed)} of {len(runs)}", *(spread(passed, key) if passed else "–" for key in columns), limits]


def soak_row(run: Run) -> list[str]:
    numbers = [number(run[key]) for key in ("offered", "rate", "failed", "endToEndP99Ms", "cpuMicros")]
    trends = [" → ".join(number(third[key]) for third in run["thirds"]) for key in ("memoryMib", "diskMib")]
    return [label(run), run["verdict"], *numbers, *trends]


def load_name(run: Run) -> str:
    return f"{run['shape']}{' with long polls' if run.get('longPolls') else ''}"


def label(run: Run) -> str:
    return f"{load_name(run)}, {run['server']}" + (f", pool {run['pool']}" if run["pool"] else "")


def tables(runs: list[Run], rival: str) -> Iterator[str]:
    if tops := grouped([run | {"label": label(run)} for run in select(runs, kind="top")], "label"):
        header = ["search", "verified", "held/s", "most delivered/s", "CPU µs each", "cores", "loader's cores", "limit"]
        yield markdown(header, [[name, *top_row(tops[name])] for name in sorted(tops)])
    if soaks := [soak_row(run) for run in runs if "thirds" in run]:
        header = ["soak", "verdict", "offered/s", "delivered/s", "shed or failed", "worst p99, ms", "CPU µs each"]
        yield markdown([*header, "memory, MiB", "disk, MiB"], soaks)
    yield markdown([f"{CELL} over {rival}", "ratio"], [[title, text] for title, _, text in ratios(runs, rival)])


def chart(runs: list[Run], rival: str) -> str:
    """An SVG with a bar for each server's median rate in the charted shapes, and a whisker for its range."""
    colours = {CELL: "#2f6fb3", rival: "#b8bec6"}
    groups = {title: {server: counted(runs, shape, server) for server in colours} for shape, title in CHARTED.items()}
    groups = {title: sides for title, sides in groups.items() if all(sides.values())}
    rates = [run["rate"] for sides in groups.values() for searches in sides.values() for run in searches]
    left, unit, y = 140, 380 / max([1.0, *rates]), 46
    lines = [
        '<text x="12" y="24" font-weight="bold">Most messages delivered per second, on 1 CPU and 4 GiB</text>',
        '<text x="12" y="42" fill="#59636e">Pushes of 100 messages of 256 bytes, pops of up to 1,000;'
        " median and range of the runs</text>",
    ]
    for title, sides in groups.items():
        y += 32
        lines.append(f'<text x="12" y="{y - 6}" font-weight="bold">{title}</text>')
        for server, searches in sides.items():
            low, high = (left + unit * pick(run["rate"] for run in searches) for pick in (min, max))
            bound = "≥ " if any(run["limit"] != "server" for run in searches) else ""
            width = unit * median(searches, "rate")
            lines += [
                f'<text x="{left - 10}" y="{y + 14}" text-anchor="end">{escape(server)}</text>',
                f'<rect x="{left}" y="{y}" width="{width:.0f}" height="20" fill="{colours[server]}"/>',
                f'<path d="M{low:.0f} {y + 6}v8m0 -4H{high:.0f}m0 -4v8" stroke="#1f2328"/>',
                f'<text x="{high + 8:.0f}" y="{y + 14}">{bound}{spread(searches, "rate")}</text>',
            ]
            y += 24
    head = (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="720" height="{y + 12}"'
        ' font-family="sans-serif" font-size="13" fill="#1f2328">'
    )
    return "\n".join([head, '<rect width="100%" height="100%" rx="6" fill="#fff"/>', *lines, "</svg>\n"])
