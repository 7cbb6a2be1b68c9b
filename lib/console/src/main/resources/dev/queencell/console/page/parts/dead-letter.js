// @ts-nocheck
// One dead letter: look at it, replay it, delete it.
import {
  Dialog,
  Facts,
  Field,
  Opens,
  Strip,
  dateTime,
  del,
  html,
  post,
  route,
  session,
} from "../kit.js";
import { QueueField } from "./cluster.js";
import { destination } from "./queue-list.js";
import { MessageHeaders, MessagePayload } from "./payload.js";
import { AllGroups, OtherGroups } from "./replay.js";
import { groupName } from "./standing.js";

function Replay({ letter }) {
  async function replay({ toQueue, partition, allGroups = false }, form) {
    const body = { toQueue: await destination(toQueue, form), partition, allGroups };
    const { result, queue } = await post(route`/api/v1/dlq/${letter.id}/replay`, body);
    if (result !== "moved")
      throw new Error(`${queue} already has this message. The dead letter was kept.`);
    return `Replayed to ${queue}.`;
  }
  return html`
    <${Dialog} title="Replay a dead letter" action="Replay" onSubmit=${replay}>
      <div class="fields">
        <${QueueField} label="Destination queue" name="toQueue" value=${letter.queue} required />
        <${Field} label="Destination partition" name="partition" value=${letter.partition} required />
      </div>
      <${AllGroups} />
      <${OtherGroups} queue=${letter.queue} group=${letter.consumerGroup} />
    <//>`;
}

function Delete({ letter }) {
  async function remove() {
    await del(route`/api/v1/messages/${letter.partitionId}/-`, { id: letter.transactionId });
    return "Deleted the dead letter.";
  }
  return html`
    <${Dialog} title="Delete a dead letter" action="Delete" danger onSubmit=${remove}>
      <p>The dead letters of message <code>${letter.transactionId}</code> are deleted for every group.</p>
      <p>This can't be undone.</p>
    <//>`;
}

export function DeadLetter({ letter }) {
  const facts = {
    Failed: dateTime(letter.failedAt),
    Retries: letter.retryCount,
    Group: groupName(letter.consumerGroup),
    Queue: letter.queue,
    Partition: letter.partition,
    "Deduplication id": html`<code>${letter.transactionId}</code>`,
  };
  return html`
    <${Dialog} title="Dead letter" drawer>
      <${Strip} tone="bad" role=${null}><pre>${letter.errorMessage || "No error message"}</pre><//>
      <${Facts} of=${facts} />
      <${MessageHeaders} of=${letter.headers} />
      <${MessagePayload} queue=${letter.queue} json=${letter.data} />
      ${
        session.may("admin") &&
        html`
        <div class="actions">
          <${Opens} class="primary" dialog=${Replay} of=${{ letter }}>Replay message<//>
          <${Opens} class="destroys" dialog=${Delete} of=${{ letter }}>Delete message<//>
        </div>`
      }
    <//>`;
}
