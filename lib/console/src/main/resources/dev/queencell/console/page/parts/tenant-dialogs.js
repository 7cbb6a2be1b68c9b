// @ts-nocheck
// An operator's changes of tenants and clusters.
import {
  Badge,
  Dialog,
  Field,
  Strip,
  askWhoIAm,
  del,
  get,
  go,
  here,
  html,
  link,
  post,
  put,
  refresh,
  requireUnchanged,
  route,
  session,
  usePoll,
  useRef,
  useState,
} from "../kit.js";
import { EmailField } from "./email-field.js";
import { showKey } from "./keys.js";
import { LinkToCopy } from "./links.js";
import {
  FEATURES,
  isOffInShadowMode,
  limitField,
  limitOf,
  planText,
  termText,
  termTitle,
} from "./plan.js";
import { isShadowMode } from "./shadow-mode.js";
import { StorageFull } from "./storage.js";

/** Tone, name and effect. */
const STATUSES = {
  active: ["good", "active", "everything works"],
  grace: ["warn", "grace period", "pushes are refused, consumers work"],
  push_blocked: ["warn", "pushes blocked", "consumers work"],
  suspended: ["bad", "suspended", "all requests are refused"],
  deleting: ["bad", "being deleted"],
};

export const statusName = (status) => STATUSES[status]?.[1] ?? status;

export const Status = ({ of }) => html`<${Badge} tone=${STATUSES[of][0]}>${STATUSES[of][1]}<//>`;

/** The options of a filter by status. */
export const STATUS_OPTIONS = Object.entries(STATUSES)
  .filter(([status]) => status !== "active")
  .map(([status, [, name]]) => [status, name]);

/** The menu's list of clusters follows a creation or a deletion. */
async function rereadClusters() {
  session.clusters = (await askWhoIAm().catch(() => session)).clusters;
}

/** Invites a new cluster's admin, and tells the outcome. A refusal must not cost the cluster's key. */
async function inviteAdmin(cluster, email) {
  try {
    const path = route`/api/cp/clusters/${cluster}/members/invitations`;
    const { link, mailed } = await post(path, { email, role: "admin" });
    if (link) return html`<p>The invitation for ${email}:</p><${LinkToCopy} link=${link} />`;
    return html`<p>${mailed ? `An invitation is on its way to ${email}.` : `${email} is now an admin.`}</p>`;
  } catch (error) {
    return html`<${Strip} tone="bad" title="${email} is not invited">${error.message}<//>`;
  }
}

/** Makes a tenant with its first cluster, or a further cluster of `tenant`. */
export function Create({ plans, cells, tenant }) {
  async function create({ admin_email, ...values }) {
    const body = {
      tenant_slug: tenant,
      admin_email: (values.password && admin_email) || undefined,
      ...Object.fromEntries(Object.entries(values).filter(([, value]) => value)),
    };
    // The call would add the person to a tenant or cluster that has the slug already.
    const taken = tenant
      ? route`clusters/${body.cluster_slug}`
      : route`tenants/${body.tenant_slug}`;
    const known = await get(`/api/cp/${taken}`).catch((error) =>
      error.status === 404 ? null : Promise.reject(error),
    );
    if (known) throw new Error(`The slug ${known.slug} is taken.`);
    const made = await post("/api/cp/bootstrap", body);
    await rereadClusters();
    const cluster = body.cluster_slug ?? body.tenant_slug;
    const invited = admin_email && !values.password && (await inviteAdmin(cluster, admin_email));
    const warning =
      made.warning &&
      html`<${Strip} tone="warn" title="The admin's password is easy to guess">Ask the admin to change it.<//>`;
    if (made.api_key) showKey(made, cluster, undefined, invited || warning);
  }
  const slug = { pattern: "[a-z0-9]([a-z0-9\\-]*[a-z0-9])?", maxlength: 63 };
  return html`
    <${Dialog} title=${tenant ? `New tenant cluster for ${tenant}` : "New tenant"} action="Create" onSubmit=${create}>
      ${
        !tenant &&
        html`
        <${Field} label="Tenant slug" name="tenant_slug" required ...${slug} hint="Lowercase letters, digits and hyphens." />
        <${Field} label="Name" name="tenant_name" placeholder="Same as the slug" />`
      }
      <${Field} label="Cluster (set of queues)" name="cluster_slug" required=${Boolean(tenant)} ...${slug}
        placeholder=${tenant ? null : "Same as the slug"} hint="The cluster's slug, which is also the first DNS label of its host name." />
      <${Field} label="Plan" name="plan" options=${plans.map(({ code }) => code)} value="free" />
      ${cells.length > 1 && html`<${Field} label="Cell" name="cell" options=${[["", "the one with the most free capacity"], ...cells.map((cell) => cell.slug)]} />`}
      <${EmailField} label="Admin's email" name="admin_email" placeholder="no account" />
      <${Field} label="Admin's password" name="password" type="password" minlength="8" autocomplete="new-password"
        hint="Leave it empty to invite the admin with a link." />
    <//>`;
}

/** `of` is a tenant or a cluster, at `path`; `blocked` is its status that stops only pushes. */
export function SetStatus({ path, of, blocked }) {
  const options = ["active", blocked, "suspended"].map((status) => [
    status,
    STATUSES[status].slice(1).join(": "),
  ]);
  async function save({ status, reason }) {
    const tenant = await get(route`/api/cp/tenants/${of.tenant_slug ?? of.slug}`);
    const current = of.clusters ? tenant : (tenant.clusters.find(({ id }) => id === of.id) ?? {});
    requireUnchanged(
      `The status of ${of.slug}`,
      [of.status, of.status_reason],
      [current.status, current.status_reason],
    );
    await put(`${path}/status`, { status, reason: reason || null });
  }
  // The reason of a block does not explain its end.
  const [lifts, setLifts] = useState(false);
  const follow = ({ status }) => setLifts(status === "active" && of.status !== "active");
  return html`
    <${Dialog} title="Status of ${of.slug}" action="Save" onSubmit=${save} onInput=${follow}>
      ${of.closing && html`<${Strip} tone="warn">Saving a status cancels the closing, so the tenant will not be deleted.<//>`}
      <${Field} label="Status" name="status" options=${options} value=${of.status}
        hint="Takes effect within two seconds. If tenant status and cluster status differ, the stricter one applies." />
      <${Field} key=${lifts} label="Reason" name="reason" maxlength="200" value=${lifts ? null : of.status_reason} hint="Shown to the tenant." />
    <//>`;
}

export const SetPlan = ({ cluster, plans }) => html`
  <${Dialog} title="Plan of ${cluster.slug}" action="Save" edits onSubmit=${(body) => put(`/api/cp/clusters/${cluster.id}/plan`, body)}>
    <${Field} label="Plan" name="plan" options=${plans.map(({ code }) => code)} value=${cluster.plan_code} hint="The plan applies at once. Overrides are kept." />
  <//>`;

/** The values of an override that are no numbers; an empty field removes the override. */
const WORDS = { "": undefined, unlimited: null, on: true, off: false };

/** The form begins with the value `proposed`, or else with the current override. */
export function Override({ cluster, plan, name, proposed }) {
  const title = termTitle(name);
  async function save({ [name]: value }) {
    // The call replaces all overrides, and somebody else may have changed another one.
    const { overrides } = await get(`/api/cp/clusters/${cluster.slug}`);
    overrides[name] = value in WORDS ? WORDS[value] : limitOf(value);
    const isIdle = isOffInShadowMode(name) && (await isShadowMode());
    const saved = await put(`/api/cp/clusters/${cluster.id}/overrides`, overrides);
    if (!(name in saved.limits)) return null;
    const limit = termText(name, saved.limits[name]);
    return isIdle
      ? `${title} saved: ${limit}. It is not enforced in shadow mode.`
      : `${title} in force: ${limit}.`;
  }
  const now = proposed ?? cluster.overrides[name];
  const value = Object.keys(WORDS).find((word) => WORDS[word] === now) ?? now;
  const field = FEATURES[name]
    ? { label: title, name, options: [["", `plan default: ${planText(plan, name)}`], "on", "off"] }
    : {
        ...limitField(name),
        hint: `A number or “unlimited”. Leave it empty for the plan's limit: ${planText(plan, name)}.`,
      };
  return html`
    <${Dialog} title="Override for ${cluster.slug}" action="Save" edits=${proposed == null} onSubmit=${save}>
      ${name === "max_retained_bytes" && html`<${StorageFull} of=${cluster} />`}
      <${Field} value=${value} ...${field} />
    <//>`;
}

const Confirm = ({ slug }) =>
  html`<${Field} label="Type ${slug} to confirm" required pattern=${slug} />`;

export function Purge({ path, slug }) {
  async function purge() {
    await put(`${path}/status`, { status: "deleting" });
    await post(`${path}/purge`);
  }
  return html`
    <${Dialog} title="Delete ${slug}" action="Purge all messages" danger onSubmit=${purge}>
      <p>The tenant loses access, and all its queues and messages are deleted. This can't be undone.</p>
      <p>After the purge, a second step removes its accounts, clusters and API keys.</p>
      <${Confirm} slug=${slug} />
    <//>`;
}

export function DeleteCluster({ cluster: { id, slug, tenant_slug } }) {
  async function remove() {
    await del(`/api/cp/clusters/${id}`);
    return `The cluster ${slug} is being deleted.`;
  }
  return html`
    <${Dialog} title="Delete the cluster ${slug}" action="Delete permanently" danger onSubmit=${remove}>
      <p>Its queues, messages and API keys are deleted. This can't be undone.</p>
      <p>The tenant ${tenant_slug} keeps its accounts and its other clusters.</p>
      <${Confirm} slug=${slug} />
    <//>`;
}

/** Shows a cluster's deletion until the cluster is gone, and then has the screen read anew. */
export function ClusterDeletion({ cluster: { id, slug, tenant_slug } }) {
  const isGone = useRef(false);
  async function look() {
    if (isGone.current) return;
    const { clusters } = await get(route`/api/cp/tenants/${tenant_slug}`);
    if (clusters.some((cluster) => cluster.id === id)) return;
    isGone.current = true;
    await rereadClusters();
    if (session.cluster === slug) go(here({ cluster: null }));
    refresh();
  }
  usePoll(look, [id]);
  return html`<${Status} of="deleting" />`;
}

export function Forget({ path, slug, force }) {
  async function forget() {
    const { clusters } = await del(path, { force });
    await rereadClusters();
    go(link("tenants", clusters.includes(session.cluster) ? { cluster: null } : {}));
    return `The tenant ${slug} is deleted.`;
  }
  return html`
    <${Dialog} title="Remove ${slug}" action="Remove permanently" danger onSubmit=${forget}>
      <p>Accounts, clusters and API keys are removed. Usage records and the audit log are kept.</p>
      ${
        force &&
        html`
        <p>The purge has not finished, so messages remain in the broker. Do this only if the cell no longer exists.</p>
        <${Confirm} slug=${slug} />`
      }
    <//>`;
}
