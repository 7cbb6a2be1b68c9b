// @ts-nocheck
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
  count,
  get,
  html,
  link,
  put,
  useLoad,
  usePoll,
  useRef,
} from "../kit.js";
import { AuditLog } from "../parts/audit.js";
import { OperatorNotices } from "../parts/operator-notices.js";
import { TERMS, planText, termTitle } from "../parts/plan.js";
import { ChangePlan, NewPlan } from "../parts/plan-dialog.js";
import { Create, STATUS_OPTIONS } from "../parts/tenant-dialogs.js";
import { SilentCells, TenantTable } from "../parts/tenant-table.js";
import { UsageExport } from "../parts/usage-export.js";

const PAGE_ROWS = 100;
const SINGLE_MESSAGES = "single_msgs_per_sec";

function TenantList({ query }) {
  const { search, status, idle_days, sort, order, offset } = query;
  const wanted = { search, status, idle_days, sort, order, offset, rows: PAGE_ROWS };
  const load = usePoll(() => get("/api/cp/standings", wanted), [wanted]);
  // The rows stay while the next order loads, so that the pressed head of a column keeps the focus.
  const last = useRef();
  last.current = load.data ?? last.current;
  return html`
    <${Filters} action="Search">
      <${Field} label="Tenant, cluster, email or UUID" name="search" type="search" maxlength="200" value=${search} />
      <${Field} label="Status" name="status" options=${[["", "any"], ...STATUS_OPTIONS]} value=${status ?? ""} />
      <${Field} label="Minimum idle days" name="idle_days" type="number" min="0" value=${idle_days} />
    <//>
    <${Loaded} from=${{ ...load, data: last.current }}>${(page) => html`
      <${SilentCells} page=${page} />
      <${TenantTable} label="Tenants" sortable sort=${sort} rows=${page.standings} empty=${html`<${Empty} title="No tenant matches" />`} />
      <p class="quiet">${count(page.total)} in total${!sort && ", most severe first"}. Rates and refused requests cover the previous and the current minute.</p>
      <${Pager} query=${query} next=${page.next_offset && { offset: page.next_offset }} />`}
    <//>`;
}

function Enforce({ enforced }) {
  const options = [
    ["true", "Refuse them (enforce)"],
    ["false", "Count and allow them (shadow mode)"],
    ["null", "Use each proxy's own setting"],
  ];
  async function save({ enforce }) {
    await put("/api/cp/settings", { enforce: JSON.parse(enforce) });
    return "All proxies apply the change within two seconds.";
  }
  return html`
    <${Dialog} title="Limit enforcement for all tenants" action="Save" onSubmit=${save}>
      <${Field} label="Requests over a limit" name="enforce" options=${options} value=${String(enforced)} />
    <//>`;
}

function Plans({ plans }) {
  const proxy = usePoll(() => get("/healthz"));
  const cell = (plan, name) =>
    name === SINGLE_MESSAGES
      ? plan[name] == null
        ? "unlimited"
        : count(plan[name])
      : planText(plan, name);
  const columns = [
    {
      title: "Limit",
      cell: (name) =>
        name === SINGLE_MESSAGES ? "Unbatched messages per second" : termTitle(name),
    },
    ...plans.map((plan) => ({
      title: plan.code,
      kind: "number",
      cell: (name) => cell(plan, name),
    })),
  ];
  const edit = (plan) => html`<${Opens} dialog=${ChangePlan} of=${{ plan }}>Edit ${plan.code}<//>`;
  return html`
    <${Loaded} from=${proxy}>${({ enforce }) => html`
      <${Strip} title=${enforce ? "Limits are enforced" : "Limits are in shadow mode"} actions=${html`<${Opens} dialog=${Enforce} of=${{ enforced: enforce }}>Change limit enforcement<//>`}>
        ${enforce ? "The proxy refuses requests over a limit." : "The proxy counts requests over a rate limit, but allows them. Size limits, storage quotas and monthly quotas are still enforced."}
      <//>`}
    <//>
    <div class="actions"><${Opens} dialog=${NewPlan} of=${{ plans }}>New plan<//>${plans.map(edit)}</div>
    <${Table} label="Plans" columns=${columns} rows=${[SINGLE_MESSAGES, ...TERMS]} id=${String} />`;
}

export default function Tenants({ query }) {
  const load = useLoad(async () =>
    Object.assign(...(await Promise.all([get("/api/cp/plans"), get("/api/cp/cells")]))),
  );
  const outbox = usePoll(() => get("/api/cp/outbox", { current: true }));
  const tabs = [
    [undefined, "All tenants"],
    ["plans", "Plans"],
    ["log", "Audit log"],
  ].map(([tab, title]) => ({ title, href: link("tenants", { tab }), current: tab === query.tab }));
  const actions = html`
    <${Refresh} /><${Opens} dialog=${UsageExport}>Export usage<//>
    <${Opens} class="primary" dialog=${Create} of=${load.data} disabled=${!load.data}>New tenant<//>`;
  return html`
    <${Screen} title="Tenants" about="Each tenant has one or more clusters. A cluster is a set of queues with a plan and API keys." actions=${actions}>
      <${Loaded} from=${outbox}>${({ messages }) => html`<${OperatorNotices} of=${messages} />`}<//>
      <${Loaded} from=${load}>${({ plans }) => html`
        <${Tabs} label="Tabs of the tenant list" tabs=${tabs} />
        ${!query.tab && html`<${TenantList} query=${query} />`}
        ${query.tab === "plans" && html`<${Plans} plans=${plans} />`}
        ${query.tab === "log" && html`<${AuditLog} path="/api/cp/audit" query=${query} withTenant />`}`}
      <//>
    <//>`;
}
