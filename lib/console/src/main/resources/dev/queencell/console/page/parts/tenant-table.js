// Clusters of all tenants with their traffic and troubles: rows of /api/cp/standings.
import { Badge, Strip, Table, bytes, count, dateTime, html, link, some } from "../kit.js";
import { Status } from "./tenant-dialogs.js";

/**
 * A number is null while it is unknown; a tenant without a cluster has nulls for it.
 * @typedef {object} Standing
 * @property {string} tenant
 * @property {string} tenant_name
 * @property {string} tenant_status
 * @property {string | null} cluster
 * @property {string | null} status
 * @property {string | null} plan_code
 * @property {"storage" | "monthly_quota" | null} push_block
 * @property {number | null} troubled_groups
 * @property {number | null} backlog
 * @property {number} msgs_per_sec
 * @property {number} reqs_per_sec
 * @property {number} bytes_per_sec
 * @property {number} wait_ms
 * @property {number | null} dead_letters
 * @property {number} refusals
 * @property {number | null} retained_bytes
 * @property {string | null} last_activity_at
 * @property {number} idle_days
 * @property {string | null} dormant_since
 * @property {string | null} deletion_at
 */

/** @typedef {{ standings: Standing[], total: number, next_offset: number | null, silent_cells: string[] }} Page */

const BLOCKS = { storage: "storage full", monthly_quota: "monthly quota used up" };

/**
 * The badges of a tenant or a cluster: "active" only if nothing else is known.
 * @param {Partial<Standing>} row
 */
export function state({
  tenant_status,
  status,
  cluster,
  push_block,
  troubled_groups,
  refusals,
  dead_letters,
  dormant_since,
  deletion_at,
}) {
  const statuses = [...new Set([tenant_status, status ?? "active"])];
  const badges = [
    ...statuses.filter((of) => of !== "active").map((of) => html`<${Status} of=${of} /> `),
    push_block && html`<${Badge} tone="bad">${BLOCKS[push_block]}<//> `,
    troubled_groups &&
      html`<a href=${link("groups", { cluster })}><${Badge} tone="bad">${some(troubled_groups, "group")} stalled<//></a> `,
    refusals && html`<${Badge} tone="warn">requests refused<//> `,
    dead_letters && html`<${Badge} tone="warn">dead letters<//> `,
    dormant_since && html`<${Badge} tone="warn">dormant<//> `,
    deletion_at && html`<${Badge} tone="bad">closed<//> `,
  ].filter(Boolean);
  return badges.length > 0 ? badges : html`<${Status} of="active" />`;
}

/** @param {Standing} row */
function lastActivity({ last_activity_at: at, idle_days }) {
  if (!at) return idle_days > 0 ? `none in ${some(idle_days, "day")}` : "none yet";
  return html`<time datetime=${at} title=${dateTime(at)}>${idle_days > 0 ? `${some(idle_days, "day")} ago` : "within a day"}</time>`;
}

/**
 * @param {string} title
 * @param {keyof Standing} sort
 * @returns {import("../kit/sorting.js").Column<Standing>}
 */
const figure = (title, sort, format = count) => ({
  title,
  sort,
  kind: "number",
  cell: (row) => format(row[sort]),
});

/** @type {import("../kit/sorting.js").Column<Standing>[]} */
const COLUMNS = [
  {
    title: "Tenant",
    sort: "tenant",
    cell: ({ tenant, tenant_name, cluster }) =>
      html`<a href=${link("tenant", { tenant, of: cluster })} title=${tenant_name}>${tenant}</a>`,
  },
  {
    title: "Tenant cluster",
    sort: "cluster",
    cell: ({ cluster }) =>
      cluster &&
      html`<a href=${link("overview", { cluster })} aria-label="Open ${cluster}">${cluster}</a>`,
  },
  { title: "State", cell: state },
  { title: "Plan", sort: "plan_code", kind: "number", cell: (row) => row.plan_code },
  figure("Backlog", "backlog"),
  figure("Messages/s", "msgs_per_sec"),
];

/** @type {import("../kit/sorting.js").Column<Standing>[]} */
const HEALTH_COLUMNS = [
  figure("Dead letters", "dead_letters"),
  figure("Refusals", "refusals"),
  figure("Stored", "retained_bytes", bytes),
  { title: "Last activity", sort: "idle_days", kind: "number", cell: lastActivity },
];

const LOAD_COLUMNS = [
  figure("Requests/s", "reqs_per_sec"),
  figure("Bytes/s", "bytes_per_sec", bytes),
  figure("Wait, ms", "wait_ms"),
];

/**
 * A table that is sorted by load shows that in place of the health.
 * With `sortable`, the screen passes the address's `sort` and `order` on to the server.
 * @param {{ label: string, rows: Standing[], sort?: string, sortable?: boolean, empty?: unknown }} table
 */
export function TenantTable({ label, rows, sort, sortable, empty }) {
  const byLoad = sort === "load" || LOAD_COLUMNS.some((column) => column.sort === sort);
  const shown = [...COLUMNS, ...(byLoad ? LOAD_COLUMNS : HEALTH_COLUMNS)];
  const columns = sortable ? shown : shown.map((column) => ({ ...column, sort: undefined }));
  /** @param {Standing} row */
  const id = (row) => `${row.tenant} ${row.cluster}`;
  return html`<${Table} label=${label} crowded columns=${columns} rows=${rows} id=${id} empty=${empty} />`;
}

/** @param {{ page: Page }} of */
export const SilentCells = ({ page }) =>
  page.silent_cells.length > 0 &&
  html`
    <${Strip} tone="warn" title="Backlogs, dead letters and stalled groups are unknown">
      No response from the broker of ${page.silent_cells.join(", ")}.
    <//>`;
