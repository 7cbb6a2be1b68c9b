// @ts-nocheck
// The audit trail in words.
import { Loaded, Pager, Table, When, clusterName, cut, get, html, useLoad } from "../kit.js";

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

function detail([name, value]) {
  const words = name.replaceAll("_", " ");
  if (value == null || name === "new_key" || name === "name") return [];
  if (name === "body") return value;
  return `${words} ${typeof value === "object" ? JSON.stringify(value) : value}`;
}

function details({ action, meta }) {
  if (action === "tenant_bootstrapped") return "";
  return meta.from && meta.to
    ? `${meta.from} → ${meta.to}`
    : Object.entries(meta).flatMap(detail).join(", ");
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
