// @ts-nocheck
// The whole cell: its last hour as pictures, its switches, its database and spool.
import {
  Chart,
  Empty,
  Facts,
  Loaded,
  MINUTE_MS,
  POLL_MS,
  Refresh,
  Screen,
  Section,
  Strip,
  Tabs,
  Tile,
  Tiles,
  UNKNOWN,
  bytes,
  count,
  duration,
  get,
  here,
  html,
  percent,
  route,
  session,
  some,
  sum,
  useLoad,
  useNow,
  usePoll,
  useRef,
} from "../kit.js";
import { LastBackup, Recovery } from "../parts/backups.js";
import { ProcessOutage, ProcessTable, THROTTLED, useMachine } from "../parts/processes.js";
import { Pauses, Switches, loadSwitches } from "../parts/switches.js";
import { TargetsOff } from "../parts/targets-off.js";

const HOUR_MS = 60 * MINUTE_MS;
const SLOW_POLL_MS = 15_000;

/** From here on a measured point counts as limited by the cap. */
const CPU_FULL = 0.9;

/** A sample waits for the broker, so a late one shows a broker that hangs. */
const LATE_MS = 3_000;

const cpus = (n) => n?.toFixed(2) ?? UNKNOWN;
const millis = (ms) => (ms == null ? UNKNOWN : duration(ms / 1000));

/** The first of a picture's `lines` gives its figure. */
function pictures(now) {
  const ofCap = (cap, text) =>
    now.memory_bytes == null ? "unknown without a cgroup" : cap ? `of ${text}` : "no cap";
  return [
    {
      label: "CPU",
      lines: { cpus: "cell", broker_cpus: "broker" },
      format: cpus,
      limit: now.cap_cpus,
      note: ofCap(now.cap_cpus, some(now.cap_cpus, "CPU")),
      warns: now.cap_cpus && now.cpus >= CPU_FULL * now.cap_cpus,
    },
    {
      label: "CPU throttling",
      lines: { throttled_share: "throttled periods" },
      format: percent,
      note: ofCap(now.cap_cpus, "scheduler periods"),
      warns: now.throttled_share >= THROTTLED,
    },
    {
      label: "Memory",
      lines: { memory_bytes: "cell with page cache", broker_memory_bytes: "broker" },
      format: bytes,
      limit: now.cap_memory_bytes,
      note: ofCap(now.cap_memory_bytes, bytes(now.cap_memory_bytes)),
    },
    {
      label: "Messages",
      lines: { pushed_per_sec: "in", delivered_per_sec: "out" },
      note: `in, ${count(now.delivered_per_sec)} out per second`,
    },
    {
      label: "Backlog",
      lines: { backlog: "unconsumed, sampled every minute" },
      note: "in all queues",
    },
    {
      label: "Push latency",
      lines: { push_mean_ms: "mean", push_max_ms: "recent maximum" },
      format: millis,
      note: now.push_mean_ms == null ? "no recent pushes" : "at the proxy",
    },
    {
      label: "Database commits",
      lines: { commits_per_sec: "commits per second" },
      note: "per second",
    },
    {
      label: "Database commit time",
      lines: { commit_ms: "mean" },
      format: millis,
      note: now.commit_ms == null ? "no recent commits" : "in PostgreSQL",
    },
    {
      label: "Requests per database commit",
      lines: { requests_per_commit: "pushes, pops and acknowledgements" },
      note: now.commit_ms == null && "no recent commits",
    },
  ];
}

/** `ahead_ms` is how far the server's clock is ahead of the browser's. */
function SampleAge({ at_ms, ahead_ms, interval_ms }) {
  const ageMs = Math.max(0, useNow() + ahead_ms - at_ms);
  const age = `The newest sample is ${duration(Math.round(ageMs / 1000))} old`;
  return ageMs > interval_ms + POLL_MS + LATE_MS
    ? html`<${Strip} tone="warn" title=${age}>The next sample is overdue, so these figures may be out of date.<//>`
    : html`<p class="quiet">${age}.</p>`;
}

function LastHour({ samples, ...clock }) {
  const now = samples.at(-1);
  if (!now)
    return html`<${Empty} title="The cell has just started">The first sample comes in a few seconds.<//>`;
  const times = samples.map((sample) => sample.at_ms);
  const line = ([key, name]) => ({ name, values: samples.map((sample) => sample[key]) });
  const tile = ({ label, lines, format = count, limit, note, warns }) => html`
    <${Tile} label=${label} value=${format(now[Object.keys(lines)[0]])} note=${warns ? `${note}: high` : note} tone=${warns ? "warn" : ""}>
      <${Chart} title=${label} times=${times} lines=${Object.entries(lines).map(line)} format=${format} limit=${limit} />
    <//>`;
  return html`
    <${SampleAge} at_ms=${now.at_ms} ...${clock} />
    <${Tiles}>${pictures(now).map(tile)}<//>`;
}

/** A poll asks only for the samples that are new. */
function useHistory() {
  const kept = useRef([]);
  return usePoll(async () => {
    const known = kept.current;
    const { samples, ...facts } = await get("/api/cp/history", { after_ms: known.at(-1)?.at_ms });
    const all = [...known, ...samples];
    kept.current = all.filter((sample) => sample.at_ms > all.at(-1).at_ms - HOUR_MS);
    return { ...facts, ahead_ms: facts.now_ms - Date.now(), samples: kept.current };
  });
}

const databaseFacts = ({ database, tables }) => ({
  Database: `${bytes(database.sizeBytes)} in PostgreSQL ${database.version}`,
  Rows: `${count(sum(tables, (table) => table.rowsLive))} live, ${count(sum(tables, (table) => table.rowsDead))} dead`,
  Connections: `${database.sessions} of ${database.sessionsMax}`,
});

function Database({ base }) {
  const postgres = useLoad(() => get(`${base}/analytics/postgres-stats`), [base], MINUTE_MS);
  return html`<${Loaded} from=${postgres}>${(stats) => html`<div class="card"><${Facts} of=${databaseFacts(stats)} /></div>`}<//>`;
}

/** The spool has a call of its own, since the broker answers that one without its database. */
function Broker({ base, facts, hasNoOwner, children }) {
  const switches = useLoad(() => loadSwitches(base), [base], SLOW_POLL_MS);
  const buffers = usePoll(() => get(`${base}/status/buffers`), [base]);
  const rows = switches.data ?? [];
  const spool = buffers.error ? undefined : buffers.data;
  const isDatabaseDown = spool?.dbHealthy === false;
  const spooled =
    spool && `${some(spool.pending, "message")} waiting, ${count(spool.failed)} failed`;
  const outage = isDatabaseDown
    ? html`<${Strip} tone="bad" title="PostgreSQL is down">The broker is running, and its disk spool holds ${some(spool.pending, "message")}.<//>`
    : hasNoOwner &&
      html`<${Strip} tone="bad" title="The cell has no active broker">To see why, run <code>vm-cell.sh status</code>.<//>`;
  return html`
    ${outage}
    <${Pauses} base=${base} rows=${rows} />
    ${children}
    <${Section} title="Pause for all tenants">
      <${Loaded} from=${switches}>${() => html`<${Switches} base=${base} rows=${rows} outdated=${Boolean(switches.error)} />`}<//>
    <//>
    <${Section} title="Broker and database">
      <div class="card"><${Facts} of=${{ ...facts, "Disk spool": spooled }} /></div>
      ${!isDatabaseDown && html`<${Database} base=${base} />`}
    <//>`;
}

const Processes = () =>
  html`<${Loaded} from=${useMachine()}>${(machine) => html`<${ProcessTable} ...${machine} />`}<//>`;

function AtProxy({ cells, query }) {
  const history = useHistory();
  function show({ cell: sampled, samples, ...clock }) {
    const cell = cells.find(({ slug }) => slug === (query.cell ?? sampled)) ?? cells[0];
    if (!cell) return html`<${Empty} title="No cell is registered" command="./vm-cell.sh up" />`;
    const isSampled = cell.slug === sampled;
    const owner = isSampled ? samples.at(-1)?.owner : undefined;
    const tabs = cells.map(({ slug }) => ({
      title: slug,
      href: here({ cell: slug }),
      current: slug === cell.slug,
    }));
    const facts = {
      Cell: cell.slug,
      Brokers: [cell.base_url, ...cell.standby_urls].join(", "),
      Clusters: cell.capacity == null ? cell.clusters : `${cell.clusters} of ${cell.capacity}`,
      "Active broker": owner,
    };
    return html`
      ${cells.length > 1 && html`<${Tabs} label="Cells" tabs=${tabs} />`}
      <${TargetsOff} />
      <${LastBackup} ...${cell} />
      ${isSampled && html`<${Recovery} />`}
      <${Broker} base=${route`/api/cp/cells/${cell.slug}/broker`} facts=${facts} hasNoOwner=${owner === null}>
        ${isSampled && html`<${Processes} />`}
        ${isSampled ? html`<${LastHour} samples=${samples} ...${clock} />` : html`<${Strip}>For this cell's metrics, open the console on that cell's machine.<//>`}
      <//>`;
  }
  return html`<${Loaded} from=${history}>${show}<//>`;
}

export default function Cell({ query }) {
  const load = useLoad(() => (session.atBroker ? {} : get("/api/cp/cells")), [], SLOW_POLL_MS);
  return html`
    <${Screen} title="Cell" about="The whole cell (this installation), across all tenants." actions=${html`<${Refresh} />`}>
      <${ProcessOutage} error=${load.error} />
      ${
        session.atBroker
          ? html`<${Broker} base="/api/v1"><${Strip}>To see the cell's metrics for the last hour, open the console at the proxy's URL.<//><//>`
          : html`<${Loaded} from=${load}>${({ cells }) => html`<${AtProxy} cells=${cells} query=${query} />`}<//>`
      }
    <//>`;
}
