// All tenants with their warnings, the plans, and the log of all actions.
import {
  Dialog,
  Empty,
  Field,
  Filters,
  Loaded,
  Opens,
  Pager,
  Refresh,
  Screen,
  Strip,
  Table,
  Tabs,
  bytes,
  count,
  dateTime,
  del,
  get,
  html,
  link,
  notify,
  post,
  put,
  refresh,
  useLoad,
  usePoll,
} from "../kit.js";
import { AuditLog } from "../parts/audit.js";
import { TERMS, planText, termTitle } from "../parts/plan.js";
import { Create, Status } from "../parts/tenant-dialogs.js";

const PAGE_ROWS = 100;
const WARNINGS = {
  cluster_monthly_quota_warning: "is near its monthly quota",
  cluster_monthly_quota_blocked: "has used up its monthly quota",
};

async function everyPage(name, after) {
  const page = await get(`/api/cp/${name}`, { after });
  return page.next_after
    ? [...page[name], ...(await everyPage(name, page.next_after))]
    : page[name];
}

async function loadTenants({ search = "", offset = 0 }) {
  const [tenants, clusters] = await Promise.all([everyPage("tenants"), everyPage("clusters")]);
  const owned = Map.groupBy(clusters, (cluster) => cluster.tenant_slug);
  // A row for each cluster, and one for a tenant without any.
  const found = tenants
    .flatMap((tenant) =>
      (owned.get(tenant.slug) ?? [{}]).map((cluster) => ({ ...cluster, tenant })),
    )
    .filter(({ tenant, slug }) =>
      [tenant.slug, tenant.name, slug].join(" ").toLowerCase().includes(search.toLowerCase()),
    );
  const end = Number(offset) + PAGE_ROWS;
  const rows = found.slice(offset, end);
  const shown = rows.filter((row) => row.slug);
  if (shown.length > 0) {
    const activity = await post("/api/cp/activity", { clusters: shown.map(({ slug }) => slug) });
    shown.forEach((cluster, i) => Object.assign(cluster, activity.clusters[i]));
  }
  return { rows, next: end < found.length && { offset: end } };
}

function TenantList({ query }) {
  const load = useLoad(() => loadTenants(query), [query.search, query.offset]);
  const name = ({ tenant, slug }) => html`
    <a href=${link("tenant", { tenant: tenant.slug, of: slug })} title=${tenant.name}>${tenant.slug}</a>`;
  function status({ tenant, status = "active" }) {
    const troubles = [...new Set([tenant.status, status])].filter((each) => each !== "active");
    return (troubles.length > 0 ? troubles : ["active"]).map((of) => html`<${Status} of=${of} /> `);
  }
  const columns = [
    { title: "Tenant", cell: name },
    { title: "Cluster", cell: (row) => row.slug },
    { title: "Status", cell: status },
    { title: "Plan", cell: (row) => row.plan_code },
    { title: "Last call", cell: (row) => dateTime(row.last_activity_at).slice(0, 16) },
    { title: "Stored", kind: "number", cell: (row) => bytes(row.retained_bytes) },
  ];
  return html`
    <${Filters} action="Search"><${Field} label="Tenant or cluster" name="search" type="search" value=${query.search} /><//>
    <${Loaded} from=${load}>${({ rows, next }) => html`
      <${Table} label="Tenants" columns=${columns} rows=${rows} id=${(row) => row.id ?? row.tenant.slug}
        empty=${html`<${Empty} title="No tenant matches" />`} />
      <${Pager} query=${query} next=${next} />`}
    <//>`;
}

function Enforce() {
  const options = [
    ["true", "Refuse it"],
    ["false", "Count it and let it pass"],
    ["null", "As each proxy was started"],
  ];
  async function save({ enforce }) {
    await put("/api/cp/settings", { enforce: JSON.parse(enforce) });
    return "All proxies follow within two seconds.";
  }
  return html`
    <${Dialog} title="Limits of all tenants" action="Save" onSubmit=${save}>
      <${Field} label="A call over a limit" name="enforce" options=${options} />
    <//>`;
}

function Plans({ plans }) {
  const proxy = usePoll(() => get("/healthz"));
  const columns = [
    { title: "Limit", cell: (name) => termTitle(name) },
    ...plans.map((plan) => ({
      title: plan.code,
      kind: "number",
      cell: (name) => planText(plan, name),
    })),
  ];
  return html`
    <${Loaded} from=${proxy}>${({ enforce }) => html`
      <${Strip} title=${enforce ? "Limits are enforced" : "Limits are in shadow mode"} actions=${html`<${Opens} dialog=${Enforce}>Change<//>`}>
        ${enforce ? "The proxy refuses calls over a limit." : "The proxy counts calls over a rate and lets them pass. Sizes, storage and monthly quotas still hold."}
      <//>`}
    <//>
    <${Table} label="Plans" columns=${columns} rows=${TERMS} id=${String} />`;
}

function Warning({ message: { id, kind, payload, created_at } }) {
  const dismiss = () => del(`/api/cp/outbox/${id}`).then(refresh, (error) => notify(error.message));
  return html`
    <${Strip} tone="warn" title="${payload.slug} ${WARNINGS[kind]}" actions=${html`<button onClick=${dismiss}>Dismiss</button>`}>
      ${count(payload.msgs)} of ${count(payload.monthly_msgs_quota)} messages on ${dateTime(created_at)}
    <//>`;
}

export default function Tenants({ query }) {
  const load = useLoad(async () =>
    Object.assign(
      ...(await Promise.all(["plans", "cells", "outbox"].map((name) => get(`/api/cp/${name}`)))),
    ),
  );
  const tabs = [
    [undefined, "All tenants"],
    ["plans", "Plans"],
    ["log", "Log of actions"],
  ].map(([tab, title]) => ({ title, href: link("tenants", { tab }), current: tab === query.tab }));
  const actions = html`
    <${Refresh} /><${Opens} class="primary" dialog=${Create} of=${load.data} disabled=${!load.data}>New tenant<//>`;
  return html`
    <${Screen} title="Tenants" actions=${actions}>
      <${Loaded} from=${load}>${({ plans, messages }) => html`
        ${messages.filter(({ kind }) => WARNINGS[kind]).map((message) => html`<${Warning} key=${message.id} message=${message} />`)}
        <${Tabs} label="Views" tabs=${tabs} />
        ${!query.tab && html`<${TenantList} query=${query} />`}
        ${query.tab === "plans" && html`<${Plans} plans=${plans} />`}
        ${query.tab === "log" && html`<${AuditLog} path="/api/cp/audit" query=${query} withTenant />`}`}
      <//>
    <//>`;
}
