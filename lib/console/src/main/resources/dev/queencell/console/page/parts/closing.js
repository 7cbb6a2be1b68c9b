// A closed tenant's date of deletion, and the button that reopens the tenant.
import { Strip, dateTime, html, notify, post, refresh } from "../kit.js";

/** @typedef {{ closed_at: string, closed_by: string | null, deletion_at: string }} Closing */

/** @param {Closing} closing */
export const closingText = ({ closed_at, closed_by, deletion_at }) =>
  `Closed on ${dateTime(closed_at)} ${closed_by ? `by ${closed_by}` : "for inactivity"}. ` +
  `It will be deleted with all its data on ${dateTime(deletion_at)}.`;

/** @param {string} path */
const reopen = (path) =>
  post(path)
    .then(
      () => notify("The tenant is reopened."),
      (error) => notify(error.message),
    )
    .then(refresh);

/**
 * `reopenPath` is null for a member who may not reopen the tenant.
 * @param {{ of: Closing | null, reopenPath: string | null }} properties
 */
export const Closed = ({ of, reopenPath }) =>
  of &&
  html`
    <${Strip} tone="bad" title="This tenant is closed"
      actions=${reopenPath && html`<button class="primary" onClick=${() => reopen(reopenPath)}>Reopen the tenant</button>`}>
      ${closingText(of)} Until then its requests are refused, and an admin can reopen it.
    <//>`;
