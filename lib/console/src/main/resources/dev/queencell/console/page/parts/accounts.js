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
import { EndingInvitations, showRemoval } from "./admin-removal.js";

/** @typedef {{ user_id: string, email: string, operator: boolean, roles: Record<string, string>, verified_by: string | null, second_factor: boolean, tenant_slug?: string }} Account */

/** @param {Account} account */
const Delete = ({ email, tenant_slug, roles }) => html`
  <${Dialog} title="Delete the account ${email}" action="Delete permanently" danger
    onSubmit=${() => del("/api/cp/users", {}, { email, tenant_slug }).then((answer) => showRemoval(answer, email) || `The account ${email} is deleted.`)}>
    <p>The user is signed out and loses access to all tenants. API keys that the user created keep working. This can't be undone.</p>
    ${Object.keys(roles).map((cluster) => html`<${EndingInvitations} path=${route`/api/cp/clusters/${cluster}/members`} email=${email} />`)}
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
    title: "Email verification",
    cell: ({ verified_by }) => (verified_by ? "verified" : "unverified"),
  },
  { title: "Second factor", cell: ({ second_factor }) => (second_factor ? "on" : "off") },
  {
    title: "Actions",
    kind: "buttons",
    cell: (account) =>
      !account.operator &&
      html`<${Opens} class="destroys" dialog=${Delete} of=${account}>Delete account<//>`,
  },
];

/** @param {Account[]} users */
const table = (users) => html`
  <${Table} label="Accounts" columns=${COLUMNS} rows=${users} id=${(/** @type {Account} */ row) => row.user_id}
    empty=${html`<${Empty} title="No accounts">Invite a user on the tab “Members”.<//>`} />`;

/** @param {{ cluster: { tenant_slug: string } }} tab */
export function Accounts({ cluster: { tenant_slug } }) {
  const load = useLoad(async () => {
    /** @type {{ users: Account[] }} */
    const { users } = await get(route`/api/cp/tenants/${tenant_slug}/users`);
    return users.map((user) => Object.assign(user, { tenant_slug }));
  }, [tenant_slug]);
  return html`<${Section} title="Accounts of ${tenant_slug}"><${Loaded} from=${load}>${table}<//><//>`;
}
