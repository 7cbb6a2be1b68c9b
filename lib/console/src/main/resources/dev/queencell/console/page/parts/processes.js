// The processes of the cell on this machine, as `vm-cell.sh status` lists them.
import {
  Badge,
  POLL_MS,
  Strip,
  Table,
  bytes,
  duration,
  get,
  html,
  numbers,
  percent,
  serverNow,
  useLoad,
  useNow,
} from "../kit.js";

/**
 * @typedef {object} Process
 * @property {string} name
 * @property {boolean | null} well null when nobody could be asked
 * @property {string | null} detail
 * @property {number | null} restarts
 * @property {number} [pid]
 * @property {string} [started_at]
 * @property {number} [cpus]
 * @property {number} [memory_bytes]
 */

/** @typedef {{ processes: Process[], disk_free_bytes: number | null, disk_bytes: number | null, age_ms: number, outdated?: boolean }} Machine */

const DISK_LOW_SHARE = 0.1;

/** An older table says nothing about the present. */
const AGE_MS_MAX = 2 * POLL_MS;

/** A cell that is throttled in this share of the scheduler's periods is limited by its cap. */
export const THROTTLED = 0.2;

/** @typedef {Error & { code?: string, reason?: string }} Failure */

/**
 * What a failed call says about the processes that it passes through.
 * @param {Failure | undefined} error
 * @returns {Record<string, { well: boolean, detail?: string }>}
 */
function healthFrom(error) {
  if (error?.code === "not_configured")
    return { state: { well: false, detail: "unavailable to the proxy" } };
  if (error?.reason !== "database_unreachable") return {};
  const statepg = { well: false, detail: "not running, or unreachable" };
  return { statepg, state: { well: true }, proxy: { well: true } };
}

/**
 * Names the process whose outage has failed a call. Without it, no table of processes can be read.
 * @param {{ error?: Failure }} load
 */
export function ProcessOutage({ error }) {
  const [name, health] = Object.entries(healthFrom(error)).find(([, { well }]) => !well) ?? [];
  return (
    health &&
    html`<${Strip} tone="bad" title="The process ${name} is ${health.detail}">To see why, run <code>vm-cell.sh status</code>.<//>`
  );
}

async function loadMachine() {
  const machine = await get("/api/cp/processes");
  return { ...machine, read_at_ms: Date.now() - machine.age_ms };
}

/**
 * The processes as they are now: unknown when the table is old, or can't be read.
 * @returns {{ data?: Machine, error?: Error }}
 */
export function useMachine() {
  // A sick process makes the answer slow, which must not delay the next look.
  /** @type {{ data?: Machine & { read_at_ms: number }, error?: Failure }} */
  const { data, error } = useLoad(loadMachine, [], POLL_MS, POLL_MS);
  const now = useNow();
  if (!data) return { error };
  const age_ms = now - data.read_at_ms;
  if (!error && age_ms <= AGE_MS_MAX) return { data: { ...data, age_ms } };
  const unknown = { well: null, detail: null, restarts: null };
  const known = healthFrom(error);
  const processes = data.processes.map(({ name }) => ({ name, ...unknown, ...known[name] }));
  return { data: { ...data, age_ms, outdated: true, processes }, error };
}

/** @param {Machine} machine */
export const isDiskLow = ({ disk_free_bytes: free, disk_bytes: all }) =>
  free != null && all != null && free < DISK_LOW_SHARE * all;

/** @param {Machine} machine */
export const diskText = (machine) =>
  machine.disk_free_bytes == null
    ? "Free disk space is unknown"
    : `${bytes(machine.disk_free_bytes)} of ${bytes(machine.disk_bytes)} disk space free${isDiskLow(machine) ? ": low" : ""}`;

/** @param {Process} process */
const health = ({ well, detail }) =>
  well == null
    ? html`<${Badge}>unknown<//>`
    : html`<${Badge} tone=${well ? "good" : "bad"}>${well ? "healthy" : "unhealthy"}<//> <span class="quiet">${detail}</span>`;

/** @param {Process} process */
const upSeconds = ({ started_at }) =>
  started_at ? Math.max(0, Math.round((serverNow() - Date.parse(started_at)) / 1000)) : null;

/** @type {import("../kit/sorting.js").Column<Process>[]} */
const COLUMNS = [
  { title: "Process", by: (process) => process.name, cell: (process) => process.name },
  { title: "Health", kind: "wide", cell: health },
  numbers(
    "PID",
    (process) => process.pid,
    (pid) => pid,
  ),
  numbers("Uptime", upSeconds, duration),
  numbers("Restarts", (process) => process.restarts),
  numbers("CPU", (process) => process.cpus, percent),
  numbers("Memory", (process) => process.memory_bytes, bytes),
];

/** @param {Machine} machine */
export function ProcessTable(machine) {
  /** @param {Process} process */
  const id = (process) => process.name;
  return html`
    <${Table} label="Processes" dense columns=${COLUMNS} rows=${machine.processes} id=${id} />
    <p class="quiet">${diskText(machine)}. Updated ${duration(Math.round(machine.age_ms / 1000))} ago.</p>`;
}
