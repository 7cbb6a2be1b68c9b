// The dialog in which people change their own password.
import { Dialog, Field, html, post, renewingSession, session } from "../kit.js";

/** @param {{ password: string, new_password: string, repeated: string }} values */
async function change({ password, new_password, repeated }) {
  if (new_password !== repeated)
    throw Object.assign(new Error("The new passwords do not match."), { field: "repeated" });
  await renewingSession(post("/auth/password", { password, new_password }));
  return "The password is changed. Your other sessions have ended.";
}

const OF_FIRST_OPERATOR = html`
  <p class="quiet">Each start of the cell resets this account's password to the one in <code>secrets/operator-password</code>.</p>`;

export const CurrentPassword = () => html`
  <${Field} label="Your password" name="password" type="password" autocomplete="current-password" required />`;

export const ChangePassword = () => html`
  <${Dialog} title="Change your password" action="Save password" onSubmit=${change}>
    <${Field} label="Current password" name="password" type="password" autocomplete="current-password" required />
    <${Field} label="New password" name="new_password" type="password" autocomplete="new-password" required
      minlength="8" hint="At least 8 characters, at most 72 bytes, and not a common password. Your other sessions end; API keys keep working." />
    <${Field} label="Confirm new password" name="repeated" type="password" autocomplete="new-password" required />
    ${session.email === "operator@localhost" && OF_FIRST_OPERATOR}
  <//>`;
