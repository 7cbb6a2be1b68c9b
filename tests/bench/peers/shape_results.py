"""What the runs of shapes.py show: highest rates, costs and trends, as tables and as a chart.

A run's samples are the rows of the loader's interval file, one a second. Each also has the server's `cpuSeconds` so
far, its `memoryMib` and its `diskMib`.
"""

# The older modules of this folder have no types.
# mypy: allow-untyped-calls

import statistics
from collections.abc import Iterator
from typing import Any

from table import grouped, markdown, number, spread

Sample = dict[str, float]
Run = dict[str, Any]

CELL = "Queen Cell"
TITLES = {
    "s3": "batches, acknowledged",
    "s4": "batches, auto-ack",
    "s5": "ordered pipeline",
    "s6": "a million partitions",
}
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
    """An SVG with a bar for each ratio, and a line where both servers are level."""
    bars = list(ratios(runs, rival))
    left, bottom = 390, 40 + 28 * len(bars)
    unit = 250 / max([1.0, *(ratio for _, ratio, _ in bars)])
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="720" height="{bottom + 28}"'
        ' font-family="sans-serif" font-size="13" fill="#1f2328">',
        '<rect width="100%" height="100%" rx="6" fill="#fff"/>',
        f'<text x="12" y="24" font-weight="bold">{CELL} over {rival}, each on 1 CPU and 4 GiB</text>',
    ]
    for i, (title, ratio, text) in enumerate(bars):
        y = 44 + 28 * i
        lines += [
            f'<text x="{left - 10}" y="{y + 14}" text-anchor="end">{title}</text>',
            f'<rect x="{left}" y="{y}" width="{unit * ratio:.0f}" height="20" fill="#5b9bd5"/>',
            f'<text x="{left + unit * max(1, ratio) + 6:.0f}" y="{y + 14}">{text}×</text>',
        ]
    lines += [
        f'<path d="M{left + unit:.0f} 38V{bottom + 2}" stroke="#1f2328" stroke-dasharray="3"/>',
        f'<text x="{left + unit:.0f}" y="{bottom + 18}" text-anchor="middle">{rival} = 1</text>',
    ]
    return "\n".join([*lines, "</svg>\n"])
