// The hosts that a tenant's cluster calls, for an operator who has received a complaint.
import {
  Badge,
  Empty,
  Loaded,
  Opens,
  Section,
  Table,
  call,
  html,
  session,
  useLoad,
} from "../kit.js";
import { isOff } from "./target-standing.js";
import { Override } from "./tenant-dialogs.js";

/** @typedef {import("./target-standing.js").Target} Target */
/** @typedef {{ slug: string, plan_code: string, overrides: { targets?: boolean } }} Cluster */
/** @typedef {{ code: string, features: { targets?: boolean } }} Plan */

/** @type {{ title: string, kind?: string, by?: (row: Target) => unknown, cell: (row: Target) => unknown }[]} */
const COLUMNS = [
  { title: "Host", by: (row) => row.host, cell: (row) => html`<b>${row.host}</b>` },
  { title: "Queue", by: (row) => row.queue, cell: (row) => row.queue },
  {
    title: "State",
    by: (row) => row.state,
    cell: (row) =>
      isOff(row)
        ? html`<${Badge} tone="bad">targets are off<//>`
        : html`<${Badge} tone=${row.state === "healthy" ? "good" : "bad"}>${row.state}<//>`,
  },
  { title: "Concurrent calls", kind: "number", cell: (row) => row.concurrency },
];

/** @param {{ targets: Target[] }} listing */
const show = ({ targets }) => html`
  <${Table} label="Targets" columns=${COLUMNS} rows=${targets} id=${(/** @type {Target} */ row) => row.queue}
    empty=${html`<${Empty} title="No queue has a target" />`} />`;

/** @param {string} slug */
async function loadTargets(slug) {
  // A cluster's own host would respond with that cluster's targets.
  if (!session.hasAllClusters) throw new Error("Open the console at the cell's own address.");
  return call("GET", "/api/v1/resources/targets", { headers: { "x-queen-act-cluster": slug } });
}

/** @param {{ cluster: Cluster, plans: Plan[] }} properties */
export function TenantTargets({ cluster, plans }) {
  const plan = plans.find(({ code }) => code === cluster.plan_code);
  const isOn = cluster.overrides.targets ?? plan?.features.targets;
  const about = isOn
    ? "The cell calls these hosts for the tenant."
    : "Targets are off for this cluster: the cell calls none of them, and their messages stay queued.";
  const change = html`<${Opens} dialog=${Override} of=${{ cluster, plan, name: "targets", proposed: !isOn }}>Turn targets ${isOn ? "off" : "on"}<//>`;
  return html`
    <${Section} title="Targets of ${cluster.slug}" about=${about} actions=${change}>
      <${Loaded} from=${useLoad(() => loadTargets(cluster.slug))}>${show}<//>
    <//>`;
}
