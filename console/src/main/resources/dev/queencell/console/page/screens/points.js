// @ts-nocheck
// The measured points in the cell's home. The address names two of them, as FOLDER/RUN-ID in `a`
// and `b`, to compare them.
import {
  Badge,
  Empty,
  Loaded,
  Refresh,
  Screen,
  Section,
  Strip,
  Table,
  UNKNOWN,
  When,
  bytes,
  count,
  get,
  here,
  html,
  percent,
  search,
  setQuery,
  useLoad,
} from "../kit.js";

const KINDS = {
  points: "single runs",
  ladder: "ladder of rising rates",
  compare: "comparison",
  bench: "bench",
};
const VERDICT_TONES = { PASS: "good", FAIL: "bad" };
const unit = (name) => (n) => (n == null ? UNKNOWN : `${count(n)}${name}`);
const exact = (n) => n?.toFixed(2) ?? UNKNOWN;

/** A figure's place in a summary, and its format. */
const FIGURES = {
  "Offered load": [(point) => point.offeredPerSec, unit("/s")],
  Delivered: [(point) => point.deliveredPerSec, unit("/s")],
  p50: [(point) => point.latencyMs?.p50, unit(" ms")],
  p99: [(point) => point.latencyMs?.p99, unit(" ms")],
  "CPU per message": [(point) => point.cellCpuMicrosPerMessage, unit(" µs")],
  "CPUs used": [(point) => point.cellCores, exact],
  Throttled: [(point) => point.throttledShare, percent],
  "Commits per message": [(point) => point.commitsPerMessage, exact],
  "WAL per message": [(point) => point.walBytesPerMessage, bytes],
  "Peak memory": [(point) => point.memoryPeakBytes?.slice, bytes],
};
const SET_UP = { target: "target", mode: "mode", capCpus: "CPU cap", capMemoryBytes: "memory cap" };

const pointsOf = async (folder) => (await get("/api/cp/points/summaries", { folder })).points;

async function summaryOf(name) {
  const [folder, runId] = name.split("/");
  const summary = (await pointsOf(folder)).find((point) => point.run_id === runId)?.summary;
  if (!summary) throw new Error(`The run ${name} was deleted or can't be read.`);
  return summary;
}

const doubts = (point) =>
  [
    point.rateHeld === false && "RATE NOT HELD",
    point.partial && "interrupted",
    point.loaderSaturated && "load generator saturated",
    (point.neighbours?.quiet === false || point.doubts?.includes("busy-machine")) && "busy machine",
    point.doubts?.includes("other-traffic") && "other tenants' traffic",
    point.doubts?.includes("busy-compilers") && "busy JIT compilers",
  ].filter(Boolean);

function Verdict({ of }) {
  if (!of) return html`<${Badge} tone="warn">summary not readable<//>`;
  return html`<${Badge} tone=${VERDICT_TONES[of.verdict] ?? "warn"}>${of.verdict}<//> <small class="quiet">${doubts(of).join(", ")}</small>`;
}

function Comparison({ names }) {
  const load = useLoad(() => Promise.all(names.map(summaryOf)), names);
  function show(points) {
    const rows = Object.entries(FIGURES).map(([id, [read, format]]) => ({
      id,
      format,
      values: points.map(read),
    }));
    const side =
      (i) =>
      ({ values, format }) => html`
      ${format(values[i])}
      ${values.every((value) => value != null) && html`<progress aria-hidden="true" value=${values[i] / (Math.max(...values) || 1)} />`}`;
    const change = ({ values: [a, b] }) =>
      a && b != null ? `${b > a ? "+" : ""}${percent(b / a - 1)}` : null;
    const columns = [
      { title: "Metric", cell: (row) => row.id },
      ...names.map((title, i) => ({ title, cell: side(i) })),
      { title: "Difference", kind: "number", cell: change },
    ];
    const warnings = [
      ...Object.keys(SET_UP)
        .filter((key) => points[0][key] !== points[1][key])
        .map((key) => `The ${SET_UP[key]} differs.`),
      ...points.flatMap((point, i) =>
        doubts(point)
          .concat(point.verdict === "PASS" ? [] : point.verdict)
          .map((doubt) => `${names[i]}: ${doubt}.`),
      ),
    ];
    return html`
      ${warnings.length > 0 && html`<${Strip} tone="warn" title="These runs may not be comparable">${warnings.map((text) => html`<p>${text}</p>`)}<//>`}
      <${Table} label="Results" columns=${columns} rows=${rows} />`;
  }
  return html`<${Loaded} from=${load}>${show}<//>`;
}

function PointList({ folder, chosen }) {
  const load = useLoad(() => pointsOf(folder), [folder]);
  function tick({ run_id, summary }) {
    const name = `${folder}/${run_id}`;
    const [a, b] = chosen.includes(name)
      ? chosen.filter((other) => other !== name)
      : [...chosen.slice(0, 1), name];
    return html`
      <label class="tick"><input type="checkbox" checked=${chosen.includes(name)} disabled=${!summary} onChange=${() => setQuery({ a, b })} /> <b>${run_id}</b></label>`;
  }
  function figure(title) {
    const [read, format] = FIGURES[title];
    return { title, kind: "number", cell: ({ summary }) => format(summary && read(summary)) };
  }
  const columns = [
    { title: "Run", cell: tick },
    { title: "Delivery check", cell: ({ summary }) => html`<${Verdict} of=${summary} />` },
    ...["Offered load", "Delivered", "p99", "CPU per message"].map(figure),
    { title: "Bottleneck", cell: ({ summary }) => summary?.limitedBy },
  ];
  return html`
    <${Section} title="Runs in ${folder}" about="Select two runs to compare them. They can be in different folders.">
      <${Loaded} from=${load}>${(rows) => html`<${Table} label="Benchmark runs" columns=${columns} rows=${rows} id=${(row) => row.run_id} />`}<//>
    <//>`;
}

function Folders({ folders, open }) {
  const report = ({ name, has_report }) =>
    has_report
      ? html`<a class="button" target="_blank" href="/api/cp/points/report${search({ folder: name })}">Open report</a>`
      : html`<span class="quiet">no report yet</span>`;
  const columns = [
    {
      title: "Results folder",
      by: (row) => row.name,
      cell: ({ name }) =>
        html`<a href=${here({ folder: name })}>${name === "." ? "points/" : name}</a>`,
    },
    { title: "Measured at", by: (row) => row.at, cell: (row) => html`<${When} at=${row.at} />` },
    {
      title: "Folder contents",
      kind: "wide",
      cell: (row) =>
        row.problem ?? html`${KINDS[row.kind]}<div class="quiet">${row.ceiling?.text}</div>`,
    },
    {
      title: "Benchmark runs",
      by: (row) => row.points,
      kind: "number",
      cell: (row) => (row.problem ? null : row.points),
    },
    { title: "Benchmark report", kind: "buttons", cell: report },
  ];
  return html`<${Table} label="Results folders" columns=${columns} rows=${folders} id=${(row) => row.name} marked=${(row) => row.name === open} />`;
}

function NoPoints({ path }) {
  if (!path)
    return html`<${Empty} title="No results folder is configured">Set QUEENCELL_STATE_POINTS_DIR for the tenant-state service.<//>`;
  const command = `./runpt.sh --home '${path.replace(/\/[^/]*$/, "")}' '${path}/first' rate-200 -- \\\n  -mode openloop -rate 200 -duration 20 -verify`;
  return html`<${Empty} title="No benchmark runs yet" command=${command}>This command puts load on the cell and records a first run, which the scripts call a point.<//>`;
}

export default function Points({ query }) {
  const load = useLoad(() => get("/api/cp/points"));
  const chosen = [query.a, query.b].filter(Boolean);
  function show({ path, folders, complete }) {
    if (folders.length === 0) return html`<${NoPoints} path=${path} />`;
    const open = query.folder ?? folders[0].name;
    return html`
      <${Folders} folders=${folders} open=${open} />
      ${!complete && html`<p class="quiet">Older folders are not listed.</p>`}
      <${PointList} folder=${open} chosen=${chosen} />
      ${
        chosen.length > 0 &&
        html`
        <${Section} title="Comparison of two runs" actions=${html`<a class="button" href=${here({ a: null, b: null })}>Clear selection</a>`}>
          ${chosen.length === 2 ? html`<${Comparison} names=${chosen} />` : html`<p class="card quiet">Select a second run to compare with ${chosen[0]}.</p>`}
        <//>`
      }`;
  }
  return html`
    <${Screen} title="Benchmark runs" about=${load.data?.path && `In ${load.data.path}, newest first.`} actions=${html`<${Refresh} />`}>
      <${Loaded} from=${load}>${show}<//>
    <//>`;
}
