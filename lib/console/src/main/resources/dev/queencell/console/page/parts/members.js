// @ts-nocheck
// The people of one cluster. `calls` are { path, grant, setRole }, at /api/console or at /api/cp.
import {
  Badge,
  Dialog,
  Empty,
  Field,
  Loaded,
  Opens,
  Table,
  del,
  get,
  html,
  session,
  usePoll,
} from "../kit.js";
import { EndingInvitations, RemovalWarning, showRemoval } from "./admin-removal.js";
import { EmailField } from "./email-field.js";
import { Invitations, Reset, showLink } from "./links.js";

const ROLES = {
  viewer: "can view queues and messages",
  producer: "can view and push, and write timers and state",
  consumer: "can view, pop and acknowledge, and write timers and state",
  admin: "full access, including API keys and members",
};

/** The page's rights are those of the role that it was opened with. */
function changed(email, answer, notice) {
  if (email === session.email) location.reload();
  return showRemoval(answer, email) ? null : notice;
}

/** Adding a person who is a member or invited already must not replace their role or their link. */
async function refuseKnown(path, { email, role, password }) {
  const isTheirs = (each) => each.email === email.trim().toLowerCase();
  const member = (await get(path)).members.find(isTheirs);
  if (member && member.role !== role)
    throw new Error(
      `${email} is already a member, as ${member.role}. Choose “Change role” in the list.`,
    );
  const invited = (await get(`${path}/invitations`)).invitations.find(isTheirs);
  if (invited && !(password && invited.role === role))
    throw new Error(
      `${email} is already invited, as ${invited.role}. Renew or withdraw that invitation in the list.`,
    );
}

/** Adds a member, or changes the role of the one in `row`. Children are further fields. */
export function Grant({ calls, row, members, children }) {
  async function grant(values) {
    const email = row?.email ?? values.email;
    if (!row) await refuseKnown(calls.path, values);
    const answer = await (row ? calls.setRole : calls.grant)({ ...values, email });
    const notice = showLink(answer, email);
    if (notice !== undefined) return notice;
    return changed(
      email,
      answer,
      `${email} now has the role ${values.role}.${answer.warning ? ` Warning: ${answer.warning}.` : ""}`,
    );
  }
  const roles = Object.entries(ROLES).map(([role, text]) => [role, `${role}: ${text}`]);
  return html`
    <${Dialog} title=${row ? `Role of ${row.email}` : "Add a member"} action="Save" edits=${Boolean(row)} onSubmit=${grant}>
      ${!row && html`<${EmailField} required />`}
      ${children}
      <${Field} label="Role" name="role" options=${roles} value=${row?.role ?? "viewer"} />
      ${row && html`<${RemovalWarning} email=${row.email} members=${members} />`}
      ${row && html`<${EndingInvitations} path=${calls.path} email=${row.email} />`}
    <//>`;
}

const Remove = ({ calls, row: { email }, members }) => html`
  <${Dialog} title="Remove ${email}" action="Remove member" danger
    onSubmit=${() => del(calls.path, {}, { email }).then((answer) => changed(email, answer, `${email} is removed.`))}>
    <p>The user loses access to this cluster. API keys that the user created keep working, and are listed next.</p>
    <${RemovalWarning} email=${email} members=${members} />
    <${EndingInvitations} path=${calls.path} email=${email} />
  <//>`;

const unverified = ({ has_password, link_seen_by }) => html`
  <${Badge} tone="warn">${has_password ? "unverified" : "needs a reset link"}<//>
  ${link_seen_by.length > 0 && html`<div><small class="quiet">Link seen by ${link_seen_by.join(", ")}</small></div>`}`;

export function MemberList({ calls }) {
  const load = usePoll(() => get(calls.path), [calls.path]);
  const buttons = (row) => html`
    <${Opens} dialog=${Grant} of=${{ calls, row, members: load.data.members }}>Change role<//>
    ${row.email !== session.email && html`<${Opens} dialog=${Reset} of=${{ path: calls.path, email: row.email }}>Reset password<//>`}
    <${Opens} class="destroys" dialog=${Remove} of=${{ calls, row, members: load.data.members }}>Remove<//>`;
  const columns = [
    {
      title: "Email",
      by: (row) => row.email,
      cell: (row) =>
        html`<b>${row.email}</b> ${row.email === session.email && "(you)"} ${!row.verified_by && unverified(row)}`,
    },
    {
      title: "Role",
      by: (row) => row.role,
      cell: ({ role }) => html`<${Badge}>${role}<//> <span class="quiet">${ROLES[role]}</span>`,
    },
    { title: "Actions", kind: "buttons", cell: buttons },
  ];
  const empty = html`<${Empty} title="No members yet">Only operators can open this cluster.<//>`;
  return html`
    <${Loaded} from=${load}>${({ members }) => html`
      <${Table} label="Members" columns=${columns} rows=${members} id=${(row) => row.user_id} empty=${empty} />`}
    <//>
    <${Invitations} path=${calls.path} />`;
}
