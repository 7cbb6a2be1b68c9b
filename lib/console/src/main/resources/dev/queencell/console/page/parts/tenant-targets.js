// The hosts that a tenant's cluster calls, for an operator who has received a complaint.
import { Badge, Empty, Loaded, Opens, Section, Table, get, html, route, useLoad } from "../kit.js";
import { Override } from "./tenant-dialogs.js";

/** @typedef {import("./target-standing.js").Target} Target */
/** @typedef {{ slug: string, plan_code: string, overrides: { targets?: boolean } }} Cluster */
/** @typedef {{ code: string, features: { targets?: boolean } }} Plan */

/**
 * @param {boolean} areOff whether the cell calls no targets at all
 * @returns {import("../kit/sorting.js").Column<Target>[]}
 */
const columns = (areOff) => [
  { title: "Host", by: (row) => row.host, cell: (row) => html`<b>${row.host}</b>` },
  { title: "Queue", by: (row) => row.queue, cell: (row) => row.queue },
  {
    title: "State",
    by: (row) => row.state,
    cell: (row) =>
      areOff
        ? html`<${Badge} tone="bad">targets are off<//>`
        : html`<${Badge} tone=${row.state === "healthy" ? "good" : "bad"}>${row.state}<//>`,
  },
  { title: "Concurrent calls", kind: "number", cell: (row) => row.concurrency },
];

/** @param {[{ targets: Target[] }, { targets: boolean }]} answers */
const show = ([{ targets }, proxy]) => html`
  <${Table} label="Targets" columns=${columns(!proxy.targets)} rows=${targets} id=${(/** @type {Target} */ row) => row.queue}
    empty=${html`<${Empty} title="No queue has a target" />`} />`;

/** @param {string} slug */
const loadTargets = (slug) =>
  Promise.all([get(route`/api/cp/clusters/${slug}/targets`), get("/healthz")]);

/** @param {{ cluster: Cluster, plans: Plan[] }} properties */
export function TenantTargets({ cluster, plans }) {
  const plan = plans.find(({ code }) => code === cluster.plan_code);
  const isOn = cluster.overrides.targets ?? plan?.features.targets;
  const about = isOn
    ? "The cell calls these hosts for the tenant's targets (webhooks)."
    : "Targets (webhooks) are off for this cluster. The cell calls none of them, and their messages stay queued.";
  const change = html`<${Opens} dialog=${Override} of=${{ cluster, plan, name: "targets", proposed: !isOn }}>Turn targets ${isOn ? "off" : "on"}<//>`;
  return html`
    <${Section} title="Targets of ${cluster.slug}" about=${about} actions=${change}>
      <${Loaded} from=${useLoad(() => loadTargets(cluster.slug))}>${show}<//>
    <//>`;
}
