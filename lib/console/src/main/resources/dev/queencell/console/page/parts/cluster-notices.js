// What every screen of a cluster says above itself: a suspension, a block of pushes, quotas that run out, dormancy.
import { Strip, bytes, dateTime, get, html, link, session, useLoad } from "../kit.js";
import { Closed } from "./closing.js";
import { termText, termTitle } from "./plan.js";
import { Contact } from "./service.js";
import { storageText } from "./storage.js";

/** @typedef {{ completed_bytes: number, backlog_bytes: number, partition_bytes?: number, dead_letter_bytes: number }} Held */
/** @typedef {Held & { state_bytes: number, timer_bytes: number, trace_bytes: number, queues: (Held & { name: string })[] }} Holdings */

/**
 * @typedef {object} Overview
 * @property {string} [status]
 * @property {string | null} [status_reason]
 * @property {{ storage: boolean, monthly: boolean }} [blocks]
 * @property {{ retained_bytes: number, max_retained_bytes: number }} [storage]
 * @property {Holdings | null} [holdings]
 * @property {{ limit: string, used: number, max: number }[]} [warnings]
 * @property {{ removal_at: string | null } | null} [dormant]
 */

/** @type {[Exclude<keyof Holdings, "queues">, string][]} */
const HOLDERS = [
  ["completed_bytes", "completed messages"],
  ["backlog_bytes", "backlog"],
  ["partition_bytes", "partitions beyond those that the plan includes"],
  ["dead_letter_bytes", "dead letters"],
  ["state_bytes", "key-value and stream state"],
  ["timer_bytes", "timers"],
  ["trace_bytes", "traces"],
];

/** @param {{ of: Holdings }} holdings */
function WhatHolds({ of }) {
  const kinds = HOLDERS.filter(([field]) => of[field]).map(
    ([field, title]) => `${title} ${bytes(of[field] ?? 0)}`,
  );
  const queues = of.queues.map(
    ({ name, completed_bytes, backlog_bytes, partition_bytes = 0, dead_letter_bytes }, index) =>
      html`${index > 0 ? ", " : " The largest queues: "}<bdi>${name}</bdi> ${bytes(completed_bytes + backlog_bytes + partition_bytes + dead_letter_bytes)}`,
  );
  return html`<p>Storage in use: ${kinds.join(", ")}.${queues}</p>`;
}

/**
 * Every block in force, first the one that the tenant can do least about.
 * @param {Overview} overview
 */
function blocksOf({ status, status_reason, blocks, storage, holdings }) {
  const why = status_reason ? `Reason: ${status_reason}` : "Ask the operator why.";
  return [
    status === "push_blocked" &&
      html`<p>The operator has blocked pushes. Consumers still work. ${why}</p>`,
    blocks?.monthly &&
      html`<p>The monthly message quota is used up. Ask the operator for a larger quota.</p>`,
    blocks?.storage &&
      storage &&
      html`
      <p>
        The storage is full. ${storageText(storage.retained_bytes, storage.max_retained_bytes)}${" "}
        To make room, purge a queue, shorten its retention, or ask the operator for a larger plan.
      </p>
      ${holdings && html`<${WhatHolds} of=${holdings} />`}`,
  ].filter(Boolean);
}

/** @param {string | null} removalAt */
export const removalText = (removalAt) =>
  removalAt
    ? `Without activity, the tenant will be closed on ${dateTime(removalAt)}, and deleted seven days later.`
    : "";

/** @param {{ of: Overview["dormant"] }} warning */
export const Dormant = ({ of }) =>
  of &&
  html`
    <${Strip} tone="warn" title="This tenant is dormant">
      ${removalText(of.removal_at)} Any use of an API key counts as activity, and so does a member viewing the queues in the console.
    <//>`;

/** @param {{ message: string }} refusal */
function Suspended({ message }) {
  /** @type {{ data?: { closing: import("./closing.js").Closing | null } }} */
  const { data } = useLoad(() => get("/api/console/closing"), [message]);
  const keys =
    session.may("admin") && html`<a class="button" href=${link("keys")}>Revoke an API key</a>`;
  const strip = data?.closing
    ? html`<${Closed} of=${data.closing} reopenPath=${session.may("admin") ? "/api/console/reopen" : null} />`
    : html`<${Strip} tone="bad" title="All requests are refused" actions=${keys}>${message.replace(/^the/, "The")}<//>`;
  return html`${strip}<${Contact} />`;
}

/** @param {{ from: { data?: Overview, error?: Error & { code?: string } } }} load */
export function ClusterNotices({ from: { data = {}, error } }) {
  if (error?.code === "cluster_suspended") return html`<${Suspended} message=${error.message} />`;
  const blocks = blocksOf(data);
  const title =
    blocks.length > 1
      ? `Pushes are blocked for ${blocks.length} reasons, all of which must end`
      : "Pushes are blocked";
  const near = (data.warnings ?? []).map(
    ({ limit, used, max }) =>
      `${termTitle(limit)}: ${termText(limit, used)} of ${termText(limit, max)}`,
  );
  const usage = html`<a class="button" href=${link("usage")}>View usage</a>`;
  return html`
    <${Dormant} of=${data.dormant} />
    ${blocks.length > 0 && html`<${Strip} tone="bad" title=${title}>${blocks}<${Contact} /><//>`}
    ${near.length > 0 && html`<${Strip} tone="warn" title="A quota is running out" actions=${usage}>${near.join(" · ")}<//>`}`;
}
