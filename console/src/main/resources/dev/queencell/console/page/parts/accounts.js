// A tenant's accounts, for operators: also those that have no role on any cluster.
import {
  Badge,
  Dialog,
  Empty,
  Loaded,
  Opens,
  Section,
  Table,
  del,
  get,
  html,
  route,
  useLoad,
} from "../kit.js";

/** @typedef {{ user_id: string, email: string, operator: boolean, roles: Record<string, string> }} Account */

/** @param {{ email: string }} account */
const Delete = ({ email }) => html`
  <${Dialog} title="Delete the account ${email}" action="Delete for good" danger
    onSubmit=${() => del("/api/cp/users", {}, { email }).then(() => `The account ${email} is deleted.`)}>
    <p>The person's roles and sessions end. Keys that the person made keep working. There is no way back.</p>
  <//>`;

/** @type {{ title: string, kind?: string, cell: (row: Account) => unknown }[]} */
const COLUMNS = [
  { title: "Email", cell: ({ email }) => html`<b>${email}</b>` },
  {
    title: "Roles",
    cell: ({ operator, roles }) =>
      operator
        ? html`<${Badge}>operator<//>`
        : Object.entries(roles)
            .map(([cluster, role]) => `${role} on ${cluster}`)
            .join(", ") || "none",
  },
  {
    title: "Actions",
    kind: "buttons",
    cell: ({ email, operator }) =>
      !operator &&
      html`<${Opens} class="destroys" dialog=${Delete} of=${{ email }}>Delete account<//>`,
  },
];

/** @param {{ users: Account[] }} answer */
const table = ({ users }) => html`
  <${Table} label="Accounts" columns=${COLUMNS} rows=${users} id=${(/** @type {Account} */ row) => row.user_id}
    empty=${html`<${Empty} title="No accounts">Invite a person under Members.<//>`} />`;

/** @param {{ cluster: { tenant_slug: string } }} tab */
export function Accounts({ cluster: { tenant_slug } }) {
  const load = useLoad(() => get(route`/api/cp/tenants/${tenant_slug}/users`), [tenant_slug]);
  return html`<${Section} title="Accounts of ${tenant_slug}"><${Loaded} from=${load}>${table}<//><//>`;
}
