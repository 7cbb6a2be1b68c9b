// @ts-nocheck
// The dialog that pushes a message. It sends the payload as it was typed, digit for digit.
import {
  Code,
  Dialog,
  Field,
  Opens,
  curl,
  html,
  post,
  session,
  stringifyExact,
  useState,
} from "../kit.js";
import { QueueField } from "./cluster.js";
import { destination, requireQueue } from "./queue-list.js";
import { ContentFields, requireJson } from "./payload.js";

const PUSH = "/api/v1/push";

function bodyOf({ queue = "", partition, transactionId, delaySeconds, headers, payload }) {
  const item = stringifyExact({
    queue,
    partition: partition || undefined,
    transactionId: transactionId || undefined,
    delaySeconds: Number(delaySeconds) || undefined,
    headers: headers || undefined,
    payload,
  });
  return `{"items":[${item}]}`;
}

export const pushCurl = (message) => curl(PUSH, bodyOf(message));

/** Pushes the JSON text that was typed into a form, and returns the item's result. */
export const pushTyped = async (message) => (await post(PUSH, bodyOf(message)))[0];

async function push(message) {
  const { status, error } = await pushTyped(message);
  if (status === "queued") return `Queued: the message is stored in ${message.queue}.`;
  if (status === "buffered")
    return "Buffered: the message is stored on the broker's disk, and will be written to its queue later.";
  if (status === "duplicate")
    throw new Error(
      "Duplicate: the partition already has a message with this deduplication id. Nothing was stored.",
    );
  throw new Error(`Failed: ${error ?? "the broker did not store the message"}.`);
}

/** With `isKnown` the queue has existed, and this push must not create it again. */
function Push({ queue, isKnown, partition, headers, payload = '{"hello": "world"}' }) {
  const [message, setMessage] = useState({ queue, partition, headers, payload });
  async function submit(values, form) {
    requireJson(values);
    if (isKnown && values.queue === queue) await requireQueue(queue);
    return push({ ...values, queue: await destination(values.queue, form) });
  }
  return html`
    <${Dialog} title="Push a message" action="Push" onSubmit=${submit} onInput=${setMessage}>
      <div class="fields">
        <${QueueField} value=${queue} required />
        <${Field} label="Partition" name="partition" value=${partition} placeholder="Default" />
        <${Field} label="Deduplication id" name="transactionId" placeholder="Generated" hint="The API calls it transactionId." />
        <${Field} label="Delay, seconds" name="delaySeconds" type="number" min="0" placeholder="0" />
      </div>
      <${ContentFields} headers=${headers} payload=${payload} typed=${message.payload} rows="6" />
      <${Code} text=${pushCurl(message)} />
    <//>`;
}

export const PushButton = ({ children = "Push a message", ...message }) =>
  session.may("produce") && html`<${Opens} dialog=${Push} of=${message}>${children}<//>`;
