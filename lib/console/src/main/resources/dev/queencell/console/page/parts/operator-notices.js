// The notices of the outbox that concern the operator: quotas, and dormant and closed tenants.
import { Strip, bytes, count, dateTime, del, html, notify, refresh, some } from "../kit.js";
import { closingText } from "./closing.js";
import { removalText } from "./cluster-notices.js";

/** @typedef {{ id: string, kind: string, created_at: string, payload: Record<string, any> }} Notice */

/** Further notices are folded away, so that they don't push the screen's list out of sight. */
const UNFOLDED_MAX = 3;

/** @type {Record<string, string>} */
const TITLES = {
  cluster_monthly_quota_warning: "is near its monthly quota",
  cluster_monthly_quota_blocked: "has used up its monthly quota",
  cluster_storage_quota_warning: "is near its storage quota",
  cluster_storage_quota_blocked: "has used up its storage quota",
  tenant_dormant: "is dormant",
  tenant_closed: "was closed",
  tenant_reopened: "was reopened",
};

/** @param {Notice} notice */
function textOf({ kind, payload, created_at }) {
  const when = dateTime(created_at);
  if (kind === "tenant_closed")
    return closingText(/** @type {import("./closing.js").Closing} */ (payload));
  if (kind === "tenant_reopened") return `By ${payload.by} on ${when}.`;
  if (kind === "tenant_dormant") {
    return `Idle for ${some(payload.idle_days, "day")} as of ${when}. ${removalText(payload.removal_at)}`;
  }
  return kind.includes("storage")
    ? `${bytes(payload.retained_bytes)} of ${bytes(payload.max_retained_bytes)}`
    : `${count(payload.msgs)} of ${count(payload.monthly_msgs_quota)} messages`;
}

/** @param {Notice} notice */
function strip(notice) {
  const dismiss = () =>
    del(`/api/cp/outbox/${notice.id}`).then(refresh, (error) => notify(error.message));
  return html`
    <${Strip} key=${notice.id} tone="warn" title="${notice.payload.slug} ${TITLES[notice.kind]}"
      actions=${html`<button onClick=${dismiss}>Dismiss</button>`}>${textOf(notice)}<//>`;
}

/** @param {{ of: Notice[] }} outbox */
export function OperatorNotices({ of }) {
  const notices = of
    .filter(({ kind }) => TITLES[kind])
    .sort((a, b) => b.created_at.localeCompare(a.created_at));
  const older = notices.slice(UNFOLDED_MAX);
  const folded = html`
    <details><summary>${some(older.length, "older notice")}</summary><div class="stack">${older.map(strip)}</div></details>`;
  return [...notices.slice(0, UNFOLDED_MAX).map(strip), older.length > 0 && folded];
}
