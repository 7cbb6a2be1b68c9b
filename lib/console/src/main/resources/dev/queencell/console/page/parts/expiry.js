// When a queue discards a message that nobody has completed.
import { Strip, duration, html } from "../kit.js";

/** @typedef {{ ttl: number, maxWaitTimeSeconds: number, retentionEnabled: boolean, retentionSeconds: number }} Options */

/**
 * Infinite in a queue that discards none.
 * @param {Options} options
 */
export const lifeSeconds = ({ ttl, maxWaitTimeSeconds, retentionEnabled, retentionSeconds }) =>
  Math.min(...[ttl, maxWaitTimeSeconds, retentionEnabled ? retentionSeconds : 0].filter(Boolean));

/** @param {{ options: Options, backlogAge: number | null }} queue */
export function ExpiryWhilePaused({ options, backlogAge }) {
  const life = lifeSeconds(options);
  if (life === Infinity) return html`<p>No message expires while it waits.</p>`;
  return html`
    <${Strip} tone="warn" title="Messages expire while pops are paused">
      This queue discards a message that has waited for ${duration(life)}.${" "}
      ${backlogAge ? `The oldest message expires in ${duration(Math.max(0, life - backlogAge))}.` : ""}
    <//>`;
}

/** @param {{ options: Options }} queue */
export const ExpiryAfterReset = ({ options: { ttl } }) =>
  ttl > 0 &&
  html`
    <${Strip} tone="warn" title="Expired messages are skipped">
      This queue's time to live is ${duration(ttl)}. The group does not receive messages that have been due for longer than that.
    <//>`;
