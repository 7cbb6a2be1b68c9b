// @ts-nocheck
// The dialog that pushes a message. It sends the payload as it was typed, digit for digit.
import { Code, Dialog, Field, Opens, curl, html, post, session, useState } from "../kit.js";
import { QueueField } from "./cluster.js";

const PUSH = "/api/v1/push";

function bodyOf({ queue = "", partition, id, delay, headers, payload }) {
  const item = JSON.stringify({
    queue,
    partition: partition || undefined,
    transactionId: id || undefined,
    delaySeconds: Number(delay) || undefined,
  });
  return `{"items":[${item.slice(0, -1)}${headers ? `,"headers":${headers}` : ""},"payload":${payload}}]}`;
}

export const pushCurl = (message) => curl(PUSH, bodyOf(message));

/** Why a text is not JSON; null when it is. */
export function faultOf(payload) {
  try {
    JSON.parse(payload);
    return null;
  } catch (error) {
    return error.message;
  }
}

async function push(message) {
  if (faultOf(message.payload)) throw new Error("The payload is not JSON. Nothing was sent.");
  if (message.headers && (faultOf(message.headers) || !message.headers.trim().startsWith("{")))
    throw new Error("The headers are not a JSON object. Nothing was sent.");
  const [{ status, error, warning }] = await post(PUSH, bodyOf(message));
  if (status === "queued" && warning) return `Queued, but ${warning}.`;
  if (status === "queued") return `Queued: the message is stored in ${message.queue}.`;
  if (status === "buffered")
    return "Buffered: the message is safe on the broker's disk, and reaches its queue later.";
  if (status === "duplicate")
    throw new Error(
      "Duplicate: the partition already has a message with this deduplication id. Nothing was stored.",
    );
  throw new Error(`Failed: ${error ?? "the broker did not store the message"}.`);
}

function Push({ queue, partition, headers, payload = '{"hello": "world"}' }) {
  const [message, setMessage] = useState({ queue, partition, headers, payload });
  return html`
    <${Dialog} title="Push a message" action="Push" onSubmit=${push} onInput=${setMessage}>
      <div class="fields">
        <${QueueField} value=${queue} required />
        <${Field} label="Partition" name="partition" value=${partition} placeholder="Default" />
        <${Field} label="Deduplication id" name="id" placeholder="Generated" hint="The API calls it transactionId." />
        <${Field} label="Delay, seconds" name="delay" type="number" min="0" placeholder="0" />
      </div>
      <${Field} label="Headers" name="headers" value=${headers} placeholder='{"type": "order.paid"}' />
      <${Field} label="Payload" name="payload" rows="6" value=${payload}
        hint=${faultOf(message.payload) ?? "Valid JSON."} />
      <${Code} text=${pushCurl(message)} />
    <//>`;
}

export const PushButton = ({ children = "Push a message", ...message }) =>
  session.may("produce") && html`<${Opens} dialog=${Push} of=${message}>${children}<//>`;
