// A test message for a target: an ordinary push, which the page follows until it is settled.
import { Dialog, Field, Strip, get, html, post, put, route, useLoad, useState } from "../kit.js";
import { faultOf } from "./push.js";
import { QUEUE_MODE } from "./standing.js";
import { targetPath } from "./target-dialogs.js";
import { adviceOn, troubleOf } from "./target-standing.js";

/** @typedef {import("./target-standing.js").Target} Target */
/** @typedef {{ partitionId: string, transactionId: string }} Sent */
/** @typedef {{ status: string, createdAt: string, errorMessage?: string, consumerGroups: { name: string, consumed: boolean }[] }} Message */

const POLL_MS = 1_000;

/** In a partition of its own, a test that fails blocks no job of an ordered queue. */
const PARTITION = "console-test";

/** @param {{ target: Target, onSent: (sent: Sent) => void }} properties */
export function SendTest({ target, onSent }) {
  const { queue, host, state } = target;
  /** @param {Record<string, string>} values */
  async function send({ payload }) {
    if (faultOf(payload)) throw new Error("The payload is not JSON. Nothing was sent.");
    if (troubleOf(target)) await put(targetPath(queue), { resume: true });
    const body = `{"items":[{"queue":${JSON.stringify(queue)},"partition":"${PARTITION}","payload":${payload}}]}`;
    const [pushed] = await post("/api/v1/push", body);
    if (pushed.status === "buffered") return "The message is safe, and reaches its queue later.";
    if (pushed.status !== "queued") throw new Error(pushed.error ?? "The message was not stored.");
    const { partitions } = await get(route`/api/v1/resources/queues/${queue}`, {
      partitionName: PARTITION,
    });
    onSent({ partitionId: partitions[0].id, transactionId: pushed.transaction_id });
    return undefined;
  }
  return html`
    <${Dialog} title="Test message for ${host}" action="Send" onSubmit=${send}>
      <p>
        It is an ordinary message: it waits behind the backlog, is retried if it fails, and the queue's consumer groups get it too.
        ${state === "stopped" && " Sending it resumes the target."}
      </p>
      <${Field} label="Payload" name="payload" rows="4" value='{"test": true}' />
    <//>`;
}

/** @param {Message} message */
const isSettled = ({ status, consumerGroups }) =>
  status === "dead_letter" ||
  consumerGroups.some(({ name, consumed }) => name === QUEUE_MODE && consumed);

/** @param {{ sent: Sent, target: Target }} properties */
export function TestResult({ sent: { partitionId, transactionId }, target }) {
  const [isDone, setDone] = useState(false);
  async function load() {
    const found = await get(route`/api/v1/messages/${partitionId}/${transactionId}`);
    setDone(isSettled(found));
    return found;
  }
  /** @type {{ data?: Message, error?: Error }} */
  const { data: message, error } = useLoad(load, [], isDone ? 0 : POLL_MS);
  if (!message)
    return (
      error &&
      html`<${Strip} tone="warn" title="The test message can't be followed">${error.message}<//>`
    );
  if (message.status === "dead_letter") {
    return html`<${Strip} tone="bad" title="The test message is a dead letter">${message.errorMessage}<//>`;
  }
  if (isSettled(message)) {
    return html`<${Strip} tone="good" role="status" title="The test message was delivered">${target.host} accepted it.<//>`;
  }
  if (target.lastError && Date.parse(target.lastError.at) >= Date.parse(message.createdAt)) {
    return html`
      <${Strip} tone="warn" role="status" title="The test message has not been delivered">
        <pre class="error-text">${target.lastError.message}</pre>
        <p class="quiet">${adviceOn(target)} The cell tries again.</p>
      <//>`;
  }
  return html`<${Strip} role="status" title="The test message is queued">Waiting for ${target.host} to respond…<//>`;
}
