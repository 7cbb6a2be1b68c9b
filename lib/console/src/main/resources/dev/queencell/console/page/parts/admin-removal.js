// What ends when a person loses the role admin, and which API keys the person may still have.
import { Dialog, Strip, Table, get, html, openDialog, useLoad } from "../kit.js";

/** @typedef {{ name: string, scopes: string[], created_by: string }} Key */

/** @type {{ title: string, cell: (row: Key) => unknown }[]} */
const COLUMNS = [
  { title: "Name", cell: ({ name }) => html`<b>${name}</b>` },
  { title: "Scopes", cell: ({ scopes }) => scopes.join(", ") || "limited by grants" },
  { title: "Created by", cell: ({ created_by }) => created_by },
];

/**
 * The invitations that end with an admin's role, among the members at `path`.
 * @param {{ path: string, email: string }} admin
 */
export function EndingInvitations({ path, email }) {
  /** @type {{ data?: { invitations: { email: string, invited_by: string | null }[] } }} */
  const { data } = useLoad(() => get(`${path}/invitations`), [path]);
  const ending = data?.invitations.filter(({ invited_by }) => invited_by === email) ?? [];
  return (
    ending.length > 0 &&
    html`
    <${Strip} tone="warn" title="The invitations sent by ${email} are cancelled if this user stops being an admin">
      Another admin must invite these people again: ${ending.map((invitation) => invitation.email).join(", ")}.
    <//>`
  );
}

/** @param {{ email: string, members: { email: string, link_seen_by: string[] }[] }} admin */
export function RemovalWarning({ email, members }) {
  const affected = members.filter((member) => member.link_seen_by.includes(email));
  return (
    affected.length > 0 &&
    html`
    <${Strip} tone="warn" title="${email} may know the passwords of other members">
      If this user stops being an admin, these members are signed out, and need a reset link from another admin or the operator:${" "}
      ${affected.map((member) => member.email).join(", ")}.
    <//>`
  );
}

/**
 * Shows what is left to do after a removal; returns false if nothing is.
 * @param {{ revoked_passwords?: string[], keys?: Key[] }} response
 * @param {string} email
 */
export function showRemoval({ revoked_passwords = [], keys = [] }, email) {
  if (revoked_passwords.length + keys.length === 0) return false;
  const accounts = html`<${Strip} tone="warn" title="These members need a reset link">${revoked_passwords.join(", ")}<//>`;
  const liveKeys = html`
    <p>The user may have copies of these API keys, which still work. Rotate or revoke them on the page “API keys”.</p>
    <${Table} label="API keys" columns=${COLUMNS} rows=${keys} />`;
  openDialog(html`
    <${Dialog} title="${email} is no longer an admin">
      ${revoked_passwords.length > 0 && accounts}${keys.length > 0 && liveKeys}
    <//>`);
  return true;
}
