// A test message for a target: an ordinary push, which the page follows until it is settled.
import {
  Dialog,
  Field,
  Strip,
  duration,
  get,
  html,
  put,
  route,
  serverNow,
  useLoad,
  useRef,
  useState,
} from "../kit.js";
import { requireQueue } from "./queue-list.js";
import { QUEUE_MODE } from "./delivery.js";
import { lifeSeconds } from "./expiry.js";
import { requireJson } from "./payload.js";
import { pushTyped } from "./push.js";
import { targetPath } from "./target-dialogs.js";
import {
  FAILURES,
  SAME_ERROR_MS,
  adviceOn,
  endedInError,
  isOff,
  troubleOf,
} from "./target-standing.js";

/** @typedef {import("./target-standing.js").Target} Target */
/** @typedef {{ partitionId: string, transactionId: string, atMs: number }} Sent */
/** @typedef {import("./target-dialogs.js").Queue} Queue */
/** @typedef {{ ageMs: number, retryAt: string | null }} Watch `retryAt` is that of the look before */
/** @typedef {{ tone?: string, title: string, why?: string, error?: string, isFinal?: boolean }} Outcome */

/**
 * @typedef {object} Message
 * @property {string} createdAt
 * @property {{ consumerGroup: string, error: string }[]} deadLetters
 * @property {{ name: string, consumed: boolean, nextAttemptAt?: string | null }[]} consumerGroups
 * @property {import("./expiry.js").Options & { deadLetterQueue: boolean, dlqAfterMaxRetries: boolean }} queueConfig
 */

const POLL_MS = 1_000;

/** In a partition of its own, a test that fails blocks no job of an ordered queue. */
const PARTITION = "console-test";

/** @param {{ target: Target, onSent: (sent: Sent) => void }} properties */
export function SendTest({ target, onSent }) {
  const { queue, host, state } = target;
  /** @param {Record<string, string>} values */
  async function send({ payload }) {
    requireJson({ payload });
    await requireQueue(queue);
    if (troubleOf(target)) await put(targetPath(queue), { resume: true });
    const atMs = Date.now();
    const pushed = await pushTyped({ queue, partition: PARTITION, payload });
    if (pushed.status === "buffered")
      return "The message is stored on the broker's disk, and will be written to its queue later.";
    if (pushed.status !== "queued") throw new Error(pushed.error ?? "The message was not stored.");
    const { partitions } = await get(route`/api/v1/resources/queues/${queue}`, {
      partitionName: PARTITION,
    });
    onSent({ partitionId: partitions[0].id, transactionId: pushed.transaction_id, atMs });
    return undefined;
  }
  return html`
    <${Dialog} title="Test message for ${host}" action="Send" onSubmit=${send}>
      <p>
        It is an ordinary message: it waits behind the backlog, and is retried if it fails. The queue's consumer groups also receive it.
        ${state === "stopped" && " Sending it resumes the target."}
      </p>
      <${Field} label="Payload" name="payload" rows="4" value='{"test": true}' />
    <//>`;
}

/**
 * False if no call has ended since a time, or if the last one failed and yet nothing is left to retry.
 * @param {Target} target
 * @param {string} since
 */
async function mayHaveAccepted(target, since) {
  /** @type {{ name: string, queueName: string, totalLag: number, lastAckAt: string | null }[]} */
  const groups = await get("/api/v1/consumer-groups");
  const group = groups.find(
    ({ name, queueName }) => name === QUEUE_MODE && queueName === target.queue,
  );
  if (!group?.lastAckAt || Date.parse(group.lastAckAt) < Date.parse(since)) return false;
  return group.totalLag > 0 || !endedInError(target, group);
}

/**
 * The cell records no success, so a finished message was delivered unless something else can have ended it.
 * @param {Message} message
 * @param {Target} target
 * @param {Target["lastError"]} error since the push
 * @param {Watch} watch
 * @returns {Promise<Outcome>}
 */
async function finished({ createdAt, queueConfig: options }, target, error, { ageMs, retryAt }) {
  if (ageMs >= lifeSeconds(options) * 1000) {
    const why = `The queue discards a message after ${duration(lifeSeconds(options))}.`;
    return { tone: "bad", title: "has probably expired", why, error: error?.message };
  }
  if (
    error &&
    FAILURES.includes(error.kind) &&
    !options.deadLetterQueue &&
    !options.dlqAfterMaxRetries
  ) {
    const why = "A call has failed, and the queue keeps no dead letters.";
    return { tone: "bad", title: "was probably dropped", why, error: error.message };
  }
  const isBeforeRetry = serverNow() < Date.parse(retryAt ?? "") - POLL_MS;
  if (isBeforeRetry || !(await mayHaveAccepted(target, createdAt))) {
    const why =
      "It was finished without a successful call, for example because the default group's offsets were reset.";
    return { tone: "bad", title: "was skipped", why, error: error?.message };
  }
  return { tone: "good", title: "was delivered", why: `${target.host} accepted it.` };
}

/**
 * @param {Message} message
 * @param {Target} target as it was after the message was read
 * @param {Watch} watch
 * @returns {Promise<Outcome>}
 */
async function outcomeOf(message, target, watch) {
  const { createdAt, deadLetters, consumerGroups } = message;
  const letter = deadLetters.find(({ consumerGroup }) => consumerGroup === QUEUE_MODE);
  if (letter) return { tone: "bad", title: "is a dead letter", error: letter.error, isFinal: true };
  const { lastError } = target;
  const isSincePush = lastError && Date.parse(lastError.at) > Date.parse(createdAt) - SAME_ERROR_MS;
  const error = isSincePush ? lastError : null;
  if (consumerGroups.some(({ name, consumed }) => name === QUEUE_MODE && consumed))
    return { ...(await finished(message, target, error, watch)), isFinal: true };
  if (target.state === "stopped" || isOff(target)) {
    const why = isOff(target) ? "Targets are switched off." : "The target is stopped.";
    return { tone: "warn", title: "is not being sent", why, error: error?.message };
  }
  if (!error) return { title: "is queued", why: `Waiting for ${target.host} to respond…` };
  const why = `${adviceOn(target)} The cell will retry.`;
  return { tone: "warn", title: "has not been delivered", why, error: error.message };
}

/** @type {Outcome} */
const PAUSED = { tone: "warn", title: "is not being sent", why: "The queue's pops are paused." };

/** @param {{ sent: Sent, queue: Queue }} properties */
export function TestResult({ sent: { partitionId, transactionId, atMs }, queue }) {
  const [final, setFinal] = useState(/** @type {Outcome | null} */ (null));
  const retryAt = useRef(/** @type {string | null} */ (null));
  async function load() {
    /** @type {Message} */
    const message = await get(route`/api/v1/messages/${partitionId}/${transactionId}`);
    const watch = { ageMs: Date.now() - atMs, retryAt: retryAt.current };
    const outcome = await outcomeOf(message, await get(targetPath(queue.name)), watch);
    retryAt.current =
      message.consumerGroups.find(({ name }) => name === QUEUE_MODE)?.nextAttemptAt ?? null;
    if (outcome.isFinal) setFinal(outcome);
    return outcome;
  }
  /** @type {{ data?: Outcome, error?: Error }} */
  const { data, error } = useLoad(
    async () => final ?? load(),
    [Boolean(final)],
    final ? 0 : POLL_MS,
  );
  const isPaused = queue.paused?.pops || queue.groups.some(({ reason }) => reason === "paused");
  /** @type {Outcome | undefined} */
  const lost = error && { tone: "warn", title: "can't be tracked", why: error.message };
  const shown = final ?? lost ?? (isPaused ? PAUSED : data);
  return (
    shown &&
    html`
    <${Strip} tone=${shown.tone} role="status" title="The test message ${shown.title}">
      ${shown.error && html`<pre class="error-text">${shown.error}</pre>`}
      <p>${shown.why}</p>
    <//>`
  );
}
