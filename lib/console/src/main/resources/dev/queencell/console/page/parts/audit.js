// @ts-nocheck
// The audit trail in words.
import {
  Loaded,
  Pager,
  Table,
  When,
  clusterName,
  cut,
  dateTime,
  get,
  html,
  useLoad,
} from "../kit.js";
import { TERMS, termText, termTitle } from "./plan.js";
import { statusName } from "./tenant-dialogs.js";

const ACTORS = {
  api_key: "an API key",
  control_plane: "admin token",
  system: "system",
  user: "a deleted account",
};
const ACTIONS = {
  api_key_issued: "API key created",
  member_granted: "role granted",
  member_revoked: "member removed",
  session_ended: "signed out",
  tenant_bootstrapped: "tenant set up",
  broker_called: "broker request",
};

function action(row) {
  const name = row.action.replace(/^console_/, "");
  return ACTIONS[name] ?? name.replace(/^api_/, "API ").replaceAll("_", " ");
}

/** "retry limit" for `retryLimit` and `retry_limit`. */
const words = (name) =>
  name
    .replace(/([a-z])([A-Z])/g, "$1 $2")
    .replaceAll("_", " ")
    .toLowerCase();

function text(value) {
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (value == null || value === "") return "none";
  if (typeof value !== "object") return String(value);
  const parts = Array.isArray(value) ? value.map(text) : Object.entries(value).map(field);
  return parts.join(", ") || "none";
}

/** An array under a term of a plan holds its former and its new value. */
function field([name, value]) {
  const values = [value].flat();
  if (TERMS.includes(name) && !values.some((each) => each instanceof Object))
    return `${termTitle(name)}: ${values.map((each) => termText(name, each)).join(" → ")}`;
  const isGroup = value instanceof Object && Object.keys(value).length > 0;
  return isGroup ? `${words(name)} (${text(value)})` : `${words(name)}: ${text(value)}`;
}

/** The trail has only the start of a long body, which is then no JSON. */
function bodyText(body) {
  try {
    return text(JSON.parse(body));
  } catch {
    return body.replace(/[{}[\]"]/g, "").replace(/[:,]/g, "$& ");
  }
}

/** Of the features, only those that have changed. */
function planChanges({ features: [before, now] = [{}, {}], cell_class, ...limits }) {
  const switched = Object.keys(now)
    .filter((name) => Boolean(before[name]) !== now[name])
    .map((name) => [name, now[name]]);
  return { ...limits, ...Object.fromEntries(switched), cell_class: cell_class?.join(" → ") };
}

/** Of the overrides, only those that have changed. */
function overrideChanges({ overrides, former }) {
  const textIn = (values, name) =>
    name in values ? termText(name, values[name]) : "as in the plan";
  const now = overrides ?? {};
  return TERMS.filter((name) => now[name] !== former[name])
    .map((name) => `${termTitle(name)}: ${textIn(now, name)} (before: ${textIn(former, name)})`)
    .join(", ");
}

function detail([name, value]) {
  if (value == null || name === "new_key" || name === "name") return [];
  if (/_at$|^since$/.test(name)) return `${words(name)}: ${dateTime(value)}`;
  if (name === "body") return bodyText(value);
  return name === "overrides" ? text(value) : field([name, value]);
}

function details({ action, meta }) {
  if (action === "tenant_bootstrapped") return "";
  if (action === "limit_overrides_set" && meta.former) return overrideChanges(meta);
  if (action.endsWith("_status_set")) return [meta.from, meta.to].map(statusName).join(" → ");
  if (meta.from && meta.to) return `${text(meta.from)} → ${text(meta.to)}`;
  const fields = Object.entries(action === "plan_changed" ? planChanges(meta) : meta);
  // A new plan has no former values.
  const shown = action === "plan_created" ? fields.map(([name, [, now]]) => [name, now]) : fields;
  return shown.flatMap(detail).join(", ");
}

/** The trail at `path`, narrowed by `filter`. `withTenant` adds a column. */
export function AuditLog({ path, filter, query, withTenant }) {
  const load = useLoad(() => get(path, { ...filter, before: query.after }), [filter, query.after]);
  const subject = (row) =>
    html`${row.target_name ?? clusterName(row.target)} <span class="quiet">${cut(details(row), 300)}</span>`;
  const columns = [
    { title: "When", cell: (row) => html`<${When} at=${row.at} />` },
    {
      title: "Who",
      cell: (row) =>
        row.actor_email ?? (row.actor_key ? `API key ${row.actor_key}` : ACTORS[row.actor]),
    },
    withTenant && { title: "Tenant", cell: (row) => row.tenant },
    { title: "Action", cell: action },
    { title: "Affected object", kind: "wide", cell: subject },
  ];
  return html`
    <${Loaded} from=${load}>${({ operations, next_before }) => html`
      <${Table} label="Actions" columns=${columns} rows=${operations} />
      <${Pager} query=${query} next=${next_before && { after: next_before }} />`}
    <//>`;
}
