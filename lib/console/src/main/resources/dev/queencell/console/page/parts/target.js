// A queue's target: whether its calls succeed, its settings, and what an admin can do with it.
import {
  Facts,
  Opens,
  Strip,
  When,
  duration,
  html,
  notify,
  put,
  refresh,
  session,
  useState,
} from "../kit.js";
import { QUEUE_MODE } from "./delivery.js";
import {
  RemoveTarget,
  ReplaceSecret,
  SetTarget,
  obstacleTo,
  targetPath,
} from "./target-dialogs.js";
import {
  FAILURES,
  SAME_ERROR_MS,
  adviceOn,
  endedInError,
  isOff,
  troubleOf,
} from "./target-standing.js";
import { SendTest, TestResult } from "./target-test.js";

/** @typedef {import("./target-standing.js").Target} Target */
/** @typedef {import("./target-dialogs.js").Queue} Queue */

const MANUAL = html`<a href="/console/docs?page=targets" target="_blank">How to receive the calls</a>`;

/** @param {{ queue: Queue }} properties */
function NoTarget({ queue }) {
  const obstacle = obstacleTo(queue);
  return html`
    <div class="card empty">
      <strong>This queue has no target</strong>
      <p class="quiet">
        With a target (a webhook), you need no worker: the cell sends each message to your URL as a signed POST, and retries those that fail. ${MANUAL}
      </p>
      ${obstacle && html`<p>${obstacle}</p>`}
      ${!obstacle && session.may("admin") && html`<div class="actions"><${Opens} class="primary" dialog=${SetTarget} of=${{ queue }}>Set a target<//></div>`}
    </div>`;
}

/** @param {{ target: Target }} properties */
function Health({ target }) {
  const trouble = troubleOf(target);
  if (!trouble) return null;
  const resume = () =>
    put(targetPath(target.queue), { resume: true }).then(refresh, (error) => notify(error.message));
  const button = html`<button onClick=${resume}>${target.state === "stopped" ? "Resume target" : "Try now"}</button>`;
  return html`
    <${Strip} tone=${trouble.tone} role=${null} title=${trouble.word} actions=${session.may("admin") && !isOff(target) && button}>
      <p>${trouble.why}</p>
      ${trouble.error && html`<pre class="error-text" aria-label="Last error">${trouble.error}</pre>`}
      <p class="quiet">${trouble.advice}</p>
    <//>`;
}

/**
 * To the API a target is healthy as long as it can be reached.
 * @param {Target} target
 * @param {Queue["groups"]} groups
 */
function stateOf(target, groups) {
  const { state, since, lastError } = target;
  const group = groups.find(({ name }) => name === QUEUE_MODE);
  const isRefusing =
    state === "healthy" &&
    FAILURES.includes(lastError?.kind ?? "") &&
    group &&
    endedInError(target, group, group.lastError ? SAME_ERROR_MS : undefined);
  return isRefusing
    ? "failing: it can be reached, but its last call failed"
    : html`${state} since <${When} at=${since} />`;
}

/**
 * @param {Target} target
 * @param {Queue["groups"]} groups
 */
function factsOf(target, groups) {
  const { url, hasQuery, lastError, headerNames } = target;
  const error =
    lastError &&
    html`<${When} at=${lastError.at} live />: <code>${lastError.message}</code><p class="quiet">${adviceOn(target)}</p>`;
  return {
    URL: html`<code>${url}${hasQuery && "?…"}</code>`,
    State: stateOf(target, groups),
    ...(!troubleOf(target) && { "Last error": error ?? "none" }),
    "Time limit": duration(target.timeoutSeconds),
    "Concurrent calls": `up to ${target.concurrency}`,
    Headers: headerNames.join(", ") || "none",
    "Signing secrets": target.secretCount,
  };
}

const NOT_IN_PLAN = html`
  <${Strip} tone="bad" role=${null} title="Targets (webhooks) are switched off for this cluster">
    The cell does not call this target, and the messages stay in the queue. Ask the operator to switch targets on, or run a worker.
  <//>`;

/** @param {{ queue: Queue, features: Record<string, boolean> }} properties */
export function TargetTab({ queue, features }) {
  const [sent, setSent] = useState(/** @type {import("./target-test.js").Sent | null} */ (null));
  const { target } = queue;
  if (!target) return html`<${NoTarget} queue=${queue} />`;
  const isOff = features.targets === false;
  const changes = html`
    <${Opens} class="primary" dialog=${SendTest} of=${{ target, onSent: setSent }}>Send a test message<//>
    <${Opens} dialog=${SetTarget} of=${{ queue }}>Change target<//>
    <${Opens} dialog=${ReplaceSecret} of=${{ queue }}>New secret<//>`;
  const remove = html`<${Opens} class="destroys" dialog=${RemoveTarget} of=${{ queue }}>Remove target<//>`;
  return html`
    ${isOff ? NOT_IN_PLAN : html`<${Health} target=${target} />`}
    ${sent && html`<${TestResult} key=${sent.transactionId} sent=${sent} queue=${queue} />`}
    <div class="card"><${Facts} of=${factsOf(target, queue.groups)} /></div>
    ${session.may("admin") && html`<div class="actions">${!isOff && changes}${remove}</div>`}
    <p>${MANUAL}</p>`;
}
