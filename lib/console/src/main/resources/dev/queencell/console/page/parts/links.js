// Invitations and reset links, for those who manage a cluster's members at `path`.
import {
  Badge,
  Code,
  Dialog,
  Loaded,
  Opens,
  Strip,
  Table,
  del,
  get,
  html,
  openDialog,
  post,
  usePoll,
} from "../kit.js";

/** @param {{ link: string }} issued */
export const LinkToCopy = ({ link }) => html`
  <${Strip} tone="warn" title="Copy the link now">Anyone who has the link can use it, once. Share it only with this user.<//>
  <${Code} text=${new URL(link, location.origin).href} />`;

/**
 * Shows a link that must be copied; answers the notice for a mailed one.
 * @param {{ link: string | null, mailed: boolean }} issued
 * @param {string} email
 */
export function showLink({ link, mailed }, email) {
  if (!link) return mailed ? `A link is on its way to ${email}.` : undefined;
  openDialog(html`<${Dialog} title="The link for ${email}"><${LinkToCopy} link=${link} /><//>`);
  return null;
}

/** @param {{ path: string, email: string }} properties */
export const Reset = ({ path, email }) => html`
  <${Dialog} title="Reset the password of ${email}" action="Create reset link"
    onSubmit=${async () => showLink(await post(`${path}/reset`, { email }), email)}>
    <p>The reset link is valid for 24 hours. The current password works until the user sets a new one.</p>
  <//>`;

/** @param {{ path: string, email: string, role: string }} properties */
function Renew({ path, email, role }) {
  async function renew() {
    const notice = showLink(await post(`${path}/invitations`, { email, role }), email);
    return notice === undefined ? `${email} has already joined.` : notice;
  }
  return html`
    <${Dialog} title="Renew the invitation" action="Renew invitation" onSubmit=${renew}>
      <p>${email} gets a new link to join as ${role}. The earlier link stops working.</p>
    <//>`;
}

/** @param {{ path: string, email: string }} properties */
const Withdraw = ({ path, email }) => html`
  <${Dialog} title="Withdraw the invitation" action="Withdraw invitation" danger
    onSubmit=${() => del(`${path}/invitations`, {}, { email })}>
    <p>The invitation link for ${email} stops working.</p>
  <//>`;

/** @type {Record<string, [tone: string, title: string, advice: string]>} */
const MAIL_STATUSES = {
  sent: ["good", "sent", ""],
  retrying: ["warn", "not sent yet", "Sending failed, and is retried for a day."],
  rejected: ["bad", "rejected", "The mail server rejected it. Check the email address."],
  dropped: ["bad", "not sent", "Sending failed for a day. Renew the invitation."],
};

/** @param {string | null} status */
function mailStatus(status) {
  if (!status) return html`<span class="quiet">none sent</span>`;
  const [tone, title, advice] = MAIL_STATUSES[status];
  return html`<${Badge} tone=${tone}>${title}<//> <span class="quiet">${advice}</span>`;
}

/** @param {{ path: string }} properties */
export function Invitations({ path }) {
  /** @typedef {{ email: string, role: string, mail_status: string | null }} Row */
  const load = usePoll(() => get(`${path}/invitations`), [path]);
  /** @type {{ title: string, kind?: string, cell: (row: Row) => unknown }[]} */
  const columns = [
    { title: "Email", cell: (row) => row.email },
    { title: "Role after joining", cell: (row) => row.role },
    { title: "Email delivery", cell: (row) => mailStatus(row.mail_status) },
    {
      title: "Actions",
      kind: "buttons",
      cell: ({ email, role }) => html`
        <${Opens} dialog=${Renew} of=${{ path, email, role }}>Renew invitation<//>
        <${Opens} class="destroys" dialog=${Withdraw} of=${{ path, email }}>Withdraw invitation<//>`,
    },
  ];
  /** @param {{ invitations: Row[] }} answer */
  const table = ({ invitations }) =>
    invitations.length > 0 &&
    html`<${Table} label="Invitations" columns=${columns} rows=${invitations} />`;
  return html`<${Loaded} from=${load}>${table}<//>`;
}
