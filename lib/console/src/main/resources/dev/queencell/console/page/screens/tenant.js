// @ts-nocheck
// One tenant, for operators. All calls go to the control plane, so that they also work while the
// tenant is suspended.
import {
  Field,
  Loaded,
  Opens,
  Screen,
  Section,
  Strip,
  Table,
  Tabs,
  del,
  get,
  here,
  html,
  link,
  post,
  put,
  route,
  some,
  sum,
  useLoad,
  usePoll,
} from "../kit.js";
import { Accounts } from "../parts/accounts.js";
import { AuditLog } from "../parts/audit.js";
import { Origin } from "../parts/backups.js";
import { Closed } from "../parts/closing.js";
import { Dormant } from "../parts/cluster-notices.js";
import { KeyList, MakeKey } from "../parts/keys.js";
import { Grant, MemberList } from "../parts/members.js";
import { Move, MoveState } from "../parts/move.js";
import {
  MonthFilter,
  MonthUsage,
  TERMS,
  isOffInShadowMode,
  planText,
  termText,
  termTitle,
  thisMonth,
} from "../parts/plan.js";
import {
  ClusterDeletion,
  Create,
  DeleteCluster,
  Forget,
  Override,
  Purge,
  SetPlan,
  SetStatus,
} from "../parts/tenant-dialogs.js";
import { SHADOW_MODE, useShadowMode } from "../parts/shadow-mode.js";
import { StorageFull } from "../parts/storage.js";
import { state } from "../parts/tenant-table.js";
import { TenantTargets } from "../parts/tenant-targets.js";

/** The broker's namespace without a tenant, which can't be purged. */
const DEFAULT_NAMESPACE = "00000000-0000-0000-0000-000000000001";

function Limits({ cluster, plans }) {
  const plan = plans.find(({ code }) => code === cluster.plan_code);
  const isShadow = useShadowMode();
  function inForce(name) {
    const value =
      name in cluster.limits
        ? cluster.limits[name]
        : (cluster.overrides[name] ?? plan.features[name]);
    const isIdle = isShadow && value != null && isOffInShadowMode(name);
    return isIdle ? html`<span class="quiet">not enforced</span>` : termText(name, value);
  }
  const columns = [
    { title: "Limit", cell: (name) => termTitle(name) },
    { title: `Plan ${plan.code}`, kind: "number", cell: (name) => planText(plan, name) },
    {
      title: "Overriding value",
      kind: "number",
      cell: (name) =>
        name in cluster.overrides
          ? html`<b>${termText(name, cluster.overrides[name])}</b>`
          : html`<span class="quiet">none</span>`,
    },
    { title: "In force", kind: "number", cell: inForce },
    {
      title: "Actions",
      kind: "buttons",
      cell: (name) =>
        html`<${Opens} dialog=${Override} of=${{ cluster, plan, name }}>Override limit<//>`,
    },
  ];
  return html`
    <${Section} title="Limits of ${cluster.slug}">
      ${isShadow && SHADOW_MODE}
      <${Table} label="Limits" columns=${columns} rows=${TERMS} id=${String} />
    <//>`;
}

function Keys({ cluster }) {
  const calls = {
    cluster: cluster.slug,
    list: () => get(`/api/cp/clusters/${cluster.id}/keys`),
    make: (body) => post("/api/cp/keys", { ...body, cluster_id: cluster.id }),
    rotate: (id, body) => post(`/api/cp/keys/${id}/rotate`, body),
    revoke: (id) => del(`/api/cp/keys/${id}`),
  };
  return html`
    <${Section} title="API keys of ${cluster.slug}" actions=${html`<${Opens} dialog=${MakeKey} of=${{ calls }}>New API key<//>`}>
      <${KeyList} calls=${calls} />
    <//>`;
}

const AddMember = ({ calls }) => html`
  <${Grant} calls=${calls}>
    <${Field} label="Password" name="password" type="password" minlength="8" autocomplete="new-password"
      hint="Leave it empty to invite the user with a link. An existing account keeps its password." />
  <//>`;

function Members({ cluster }) {
  const path = `/api/cp/clusters/${cluster.id}/members`;
  async function grant({ email, password, role }) {
    const account = { tenant_slug: cluster.tenant_slug, email, password };
    const { warning } = password ? await post("/api/cp/users", account) : {};
    return { ...(await post(`${path}/invitations`, { email, role })), warning };
  }
  const calls = { path, grant, setRole: (body) => put(path, body) };
  return html`
    <${Section} title="Members of ${cluster.slug}" actions=${html`<${Opens} dialog=${AddMember} of=${{ calls }}>Add member<//>`}>
      <${MemberList} calls=${calls} />
    <//>`;
}

function Invoice({ cluster, query: { month = thisMonth() } }) {
  const load = useLoad(() => get(`/api/cp/clusters/${cluster.id}/usage`, { month }), [month]);
  return html`
    <${Section} title="Usage of ${cluster.slug} in ${month}" actions=${html`<${MonthFilter} month=${month} />`}
      about="Usage can be reported late, so invoice a day after the month ends.">
      <${Loaded} from=${load}>${(usage) => html`<${MonthUsage} usage=${usage} />`}<//>
    <//>`;
}

const TABS = { Limits, Keys, Targets: TenantTargets, Members, Accounts, Invoice, Log: null };
const TAB_TITLES = { Keys: "API keys", Log: "Audit log" };

/** Reads how far the purge is; a look never begins one. */
function Deletion({ path, slug }) {
  const purge = usePoll(() => get(`${path}/purge`), [path]);
  function show({ done, clusters }) {
    const begun = clusters.every((cluster) => cluster.started);
    const title = done
      ? "The messages are purged"
      : begun
        ? "The purge is running"
        : "The purge has not started";
    const actions = html`
      ${!begun && html`<${Opens} class="destroys" dialog=${Purge} of=${{ path, slug }}>Purge messages<//>`}
      <${Opens} class="destroys" dialog=${Forget} of=${{ path, slug, force: !done }}>${done ? "Remove tenant" : "Remove without purge"}<//>`;
    return html`
      <${Strip} tone="warn" title=${title} actions=${actions}>
        ${some(
          sum(clusters, (cluster) => cluster.queues_deleted),
          "queue",
        )} deleted. ${clusters.find((cluster) => cluster.last_error)?.last_error}
      <//>`;
  }
  return html`<${Loaded} from=${purge}>${show}<//>`;
}

function Clusters({ clusters, plans, cells, chosen }) {
  const buttons = (cluster) =>
    cluster.tenant_status !== "deleting" &&
    html`
    <a class="button" href=${link("overview", { cluster: cluster.slug })}>Open overview</a>
    <${Opens} dialog=${SetPlan} of=${{ cluster, plans }}>Change plan<//>
    <${Opens} dialog=${SetStatus} of=${{ path: `/api/cp/clusters/${cluster.id}`, of: cluster, blocked: "push_blocked" }}>Tenant cluster status<//>
    ${cells.length > 1 && html`<${Opens} dialog=${Move} of=${{ cluster, cells }}>Move to another cell<//>`}
    ${(clusters.length > 1 || cluster.restored) && cluster.broker_tenant_uuid !== DEFAULT_NAMESPACE && html`<${Opens} class="destroys" dialog=${DeleteCluster} of=${{ cluster }}>Delete cluster<//>`}`;
  const columns = [
    {
      title: "Cluster (set of queues)",
      cell: ({ slug, restored }) => html`
        ${slug === chosen.slug ? html`<b>${slug}</b>` : html`<a href=${here({ of: slug })}>${slug}</a>`}
        <${Origin} of=${restored} />`,
    },
    {
      title: "Status",
      cell: (cluster) =>
        cluster.status === "deleting"
          ? html`<${ClusterDeletion} cluster=${cluster} />`
          : html`${state(cluster)} <span class="quiet">${cluster.status_reason}</span>`,
    },
    { title: "Plan", cell: (cluster) => cluster.plan_code },
    { title: "Cell", cell: (cluster) => cluster.cell },
    { title: "Actions", kind: "buttons wrapping", cell: buttons },
  ];
  return html`<${Table} label="Tenant clusters" columns=${columns} rows=${clusters} marked=${(row) => clusters.length > 1 && row === chosen} />`;
}

export default function Tenant({ query }) {
  const path = route`/api/cp/tenants/${query.tenant}`;
  const load = usePoll(
    () => Promise.all([get(path), get("/api/cp/plans"), get("/api/cp/cells")]),
    [path],
  );
  function show([tenant, { plans }, { cells }]) {
    const { slug, name, status, clusters } = tenant;
    const cluster = clusters.find((each) => each.slug === query.of) ?? clusters[0];
    const tab = Object.hasOwn(TABS, query.tab) ? query.tab : "Limits";
    const tabs = Object.keys(TABS).map((title) => ({
      title: TAB_TITLES[title] ?? title,
      href: here({ tab: title }),
      current: title === tab,
    }));
    const mayDelete = clusters.every((each) => each.broker_tenant_uuid !== DEFAULT_NAMESPACE);
    const push_block = clusters.find((each) => each.push_block)?.push_block;
    const ofClusters = clusters.every((each) => each.status !== "active") ? cluster?.status : null;
    const about = html`Tenant ${slug} ${state({ tenant_status: status, status: ofClusters, push_block })} ${tenant.status_reason}`;
    const actions =
      status !== "deleting" &&
      html`
      <${Opens} dialog=${Create} of=${{ plans, cells, tenant: slug }}>New tenant cluster<//>
      <${Opens} dialog=${SetStatus} of=${{ path, of: tenant, blocked: "grace" }}>Tenant status<//>
      ${mayDelete && html`<${Opens} class="destroys" dialog=${Purge} of=${{ path, slug }}>${clusters.length > 1 ? "Delete tenant" : "Delete"}<//>`}`;
    return html`
      <${Screen} title=${name} about=${about} actions=${actions}>
        <${Dormant} of=${tenant.dormant} />
        <${Closed} of=${tenant.closing} reopenPath="${path}/reopen" />
        ${clusters.map((each) => html`<${StorageFull} key=${each.id} of=${each} />`)}
        ${status === "deleting" && html`<${Deletion} path=${path} slug=${slug} />`}
        ${cells.length > 1 && cluster && ![status, cluster.status].includes("deleting") && html`<${MoveState} cluster=${cluster} />`}
        <${Clusters} clusters=${clusters} plans=${plans} cells=${cells} chosen=${cluster} />
        ${cluster && html`<${Tabs} label="Tabs of this tenant" tabs=${tabs} />`}
        ${
          cluster && TABS[tab]
            ? html`<${TABS[tab]} key=${cluster.id} cluster=${cluster} plans=${plans} query=${query} />`
            : html`<${AuditLog} path="/api/cp/audit" filter=${{ tenant_id: tenant.tenant_id }} query=${query} />`
        }
      <//>`;
  }
  return html`<${Loaded} from=${load}>${show}<//>`;
}
