// The operator's rules of the sign-up, and the requests that wait for their link.
import {
  Code,
  Dialog,
  Field,
  Form,
  Loaded,
  Opens,
  Refresh,
  Screen,
  Section,
  Strip,
  Table,
  When,
  del,
  get,
  html,
  notify,
  openDialog,
  post,
  put,
  refresh,
  useLoad,
} from "../kit.js";
import { FailingMail } from "../parts/failing-mail.js";
import { showLink } from "../parts/links.js";

/** @typedef {{ id: string, email: string, link_shown: boolean, requested_at: string }} Waiting */
/** @typedef {{ mode: string, plan: string, per_day: number, service_name: string, contact: string, terms: string, waiting: Waiting[], shown: Waiting[], default_operator_enabled: boolean }} Rules */

const MODES = [
  ["off", "Closed"],
  ["code", "With an invitation code"],
  ["open", "Open to all"],
];

/** @param {object} changes */
async function save(changes) {
  const { code } = await put("/api/cp/sign-up", changes);
  refresh();
  if (!code) return notify("The sign-up settings are saved.");
  openDialog(html`
    <${Dialog} title="The invitation code">
      <${Strip} tone="warn" title="Copy the invitation code now">It is shown only once, and works until you replace it.<//>
      <${Code} text=${code} />
    <//>`);
}

/** @type {(values: unknown, form: FormContext) => Promise<void>} */
const saveForm = (_, { changes }) =>
  save({ ...changes, per_day: changes.per_day && Number(changes.per_day) });

const NewCode = () => html`
  <${Dialog} title="Replace the invitation code" action="Replace invitation code" danger onSubmit=${() => save({ new_code: true })}>
    <p>The current code stops working. Sign-up links already requested with it keep working.</p>
  <//>`;

/** @param {Waiting} row */
const issue = async ({ id, email }) => showLink(await post(`/api/cp/sign-up/${id}/link`), email);

/** @param {Waiting} row */
const ShowLink = (row) => html`
  <${Dialog} title="Sign-up link for ${row.email}" action="Show link" danger=${row.link_shown} onSubmit=${() => issue(row)}>
    <p>${row.link_shown ? "The link that was shown before stops working." : "The link is shown once. A new one would replace it."}</p>
    <p>The link is valid for 24 hours from now.</p>
  <//>`;

/** @param {Waiting} row */
const Decline = ({ id, email }) => html`
  <${Dialog} title="Decline the request of ${email}" action="Decline request" danger onSubmit=${() => del(`/api/cp/sign-up/${id}`)}>
    <p>Its link stops working. The user is not notified, and can sign up again.</p>
  <//>`;

/** @type {{ title: string, kind?: string, cell: (row: Waiting) => unknown }[]} */
const COLUMNS = [
  { title: "Email", cell: (row) => row.email },
  { title: "Requested", cell: (row) => html`<${When} at=${row.requested_at} live />` },
  { title: "Link", cell: (row) => (row.link_shown ? "shown, not used yet" : "not shown yet") },
  {
    title: "Actions",
    kind: "buttons",
    cell: (row) => html`
      <${Opens} dialog=${ShowLink} of=${row}>${row.link_shown ? "Replace" : "Show"} sign-up link<//>
      <${Opens} class="destroys" dialog=${Decline} of=${row}>Decline<//>`,
  },
];

/** @param {{ waiting: Waiting[] }} rules */
const Requests = ({ waiting }) => html`
  <${Section} title="Sign-up links to send by hand" about="These users have not been emailed their sign-up link. Send each link only to the listed email address: using the link verifies that address.">
    <${Table} label="Sign-up requests" columns=${COLUMNS} rows=${waiting} />
  <//>`;

const DefaultAccount = () => html`
  <${Strip} tone="warn" title="The default account operator@localhost is still enabled">
    Make your own account an operator, then run <code>tools/tenant.sh operator operator@localhost off --keep-passwords</code>.
  <//>`;

const Unbounded = () => html`
  <${Strip} tone="warn" title="A cell has no limit on its number of tenants">
    Until you set its capacity, only "Maximum sign-ups per day" limits sign-ups.
  <//>`;

/** @param {[Rules, { plans: { code: string }[] }, { cells: { capacity: number | null }[] }]} answers */
const show = ([
  { mode, plan, per_day, service_name, contact, terms, waiting, shown, default_operator_enabled },
  { plans },
  { cells },
]) => html`
  ${mode !== "off" && cells.some(({ capacity }) => capacity === null) && html`<${Unbounded} />`}
  ${mode !== "off" && default_operator_enabled && html`<${DefaultAccount} />`}
  <${FailingMail} />
  ${waiting.length + shown.length > 0 && html`<${Requests} waiting=${[...waiting, ...shown]} />`}
  <div key="rules" class="card">
    <${Form} action="Save" onSubmit=${saveForm}
      buttons=${mode === "code" && html`<${Opens} dialog=${NewCode}>Replace invitation code<//>`}>
      <div class="fields">
        <${Field} label="Sign-up" name="mode" options=${MODES} value=${mode} />
        <${Field} label="Plan" name="plan" options=${plans.map(({ code }) => code)} value=${plan} />
        <${Field} label="Maximum sign-ups per day" name="per_day" type="number" min="1" max="10000" value=${per_day} required />
      </div>
      <${Field} label="Service name" name="service_name" maxlength="200" value=${service_name} hint="Shown at sign-up, and in the footer of every email." />
      <${Field} label="Support contact" name="contact" maxlength="200" value=${contact} hint="Shown wherever a tenant is told to ask the operator. If it is an email address, it is also notified when a tenant is closed." />
      <${Field} label="Terms of service" name="terms" rows="5" value=${terms} hint="Plain text, up to 30,000 characters. New users must accept it to sign up." />
    <//>
  </div>`;

const PATHS = ["/api/cp/sign-up", "/api/cp/plans", "/api/cp/cells"];

export default function SignUps() {
  const load = useLoad(() => Promise.all(PATHS.map((path) => get(path))));
  const about = html`New users create their own tenant at <a href="/console/sign-up" target="_blank">${location.origin}/console/sign-up</a>`;
  return html`<${Screen} title="Sign-up" about=${about} actions=${html`<${Refresh} />`}><${Loaded} from=${load}>${show}<//><//>`;
}
