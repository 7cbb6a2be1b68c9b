// Getting a group past one message: send the message to the dead letters, or end its lease.
import { Dialog, Loaded, Opens, call, html, post, route, session, useLoad } from "../kit.js";
import { QUEUE_MODE, isWorkQueue } from "./delivery.js";
import { preview } from "./payload.js";
import { useQueues } from "./queue-list.js";

/** @typedef {{ name: string | null, address: string | null, userAgent: string | null }} Caller */

/**
 * A group's first open message in a partition, as the API tells it.
 * @typedef {object} Head
 * @property {string} partition
 * @property {number} offset
 * @property {string | null} workerId the id of the lease
 * @property {Caller | null} holder
 * @property {{ message: string, offset: number } | null} lastError
 */

/** @typedef {{ group: { name: string, queueName: string, conflation: boolean, delivery?: string }, head: Head }} Place */

/**
 * "billing at 10.0.0.7 (curl/8.5)", of the parts that are known.
 * @param {Caller} caller
 */
export const callerText = ({ name, address, userAgent }) =>
  [name ?? "a client", address && `at ${address}`, userAgent && `(${userAgent})`]
    .filter(Boolean)
    .join(" ");

/** @param {Place} place */
const pathOf = ({ group, head }) =>
  route`/api/v1/consumer-groups/${group.name}/queues/${group.queueName}/partitions/${head.partition}`;

/** @param {Place} place */
function SendToDeadLetters(place) {
  const { group, head } = place;
  // A conflating group fails on its newest message, not on its first.
  const offset = (group.conflation ? head.lastError?.offset : null) ?? head.offset;
  const entries = [{ queue: group.queueName, partition: head.partition, offset, maxBytes: 1 }];
  const body = { entries, maxWaitMs: 0 };
  const message = useLoad(() => call("POST", "/api/v1/fetch", { body, exact: true }));
  const sqs = useQueues()(group.queueName)?.sqs;
  const deadLetterQueue = group.name === QUEUE_MODE && sqs?.deadLetterQueue;
  /** @param {{ entries: { records?: { payload: string }[] }[] }} answer */
  const show = ({ entries: [{ records }] }) =>
    records?.[0] && html`<div class="code">${preview(records[0].payload, Boolean(sqs))}</div>`;
  const leaseEffect = isWorkQueue(group)
    ? "This message's lease ends, so its acknowledgement is refused. Other leases are not affected."
    : "The partition's lease ends, so acknowledgements of messages in flight are refused.";
  async function send() {
    await post(`${pathOf(place)}/dead-letter`, { offset });
    return `Dead-lettered message #${offset}.`;
  }
  return html`
    <${Dialog} title="Dead-letter message #${offset}?" action="Dead-letter" danger onSubmit=${send}>
      <${Loaded} from=${message}>${show}<//>
      <p>
        This consumer group continues with the next message of partition ${head.partition} of ${group.queueName}.
        Other groups are not affected.
      </p>
      <p>
        ${deadLetterQueue ? `The message moves to the dead-letter queue ${deadLetterQueue}, from which you can redrive it.` : `The message goes to the dead letters of ${group.queueName}${sqs ? ", which SQS clients can't see" : ""}. You can replay it later.`}
      </p>
      ${head.workerId && html`<p>${leaseEffect}</p>`}
    <//>`;
}

/** @param {Place} place */
function EndLease(place) {
  const { partition, workerId, holder } = place.head;
  async function end() {
    await post(`${pathOf(place)}/end-lease`, { leaseId: workerId });
    return `Released the lease on partition ${partition}.`;
  }
  return html`
    <${Dialog} title="Release the lease on partition ${partition}?" action="Release lease" danger onSubmit=${end}>
      ${holder && html`<p>The lease holder is ${callerText(holder)}.</p>`}
      <p>
        The next consumer gets the leased messages at once. If the lease holder is still processing them, they
        are processed twice, and its acknowledgement is refused.
        ${isWorkQueue(place.group) && "Other workers of the partition keep their leases."}
      </p>
    <//>`;
}

/**
 * The buttons, for admins.
 * @param {Place} place
 */
export const Interventions = ({ group, head }) =>
  session.may("admin") &&
  html`
    ${head.workerId && html`<${Opens} dialog=${EndLease} of=${{ group, head }}>Release lease<//>`}
    <${Opens} class="destroys" dialog=${SendToDeadLetters} of=${{ group, head }}>Dead-letter message<//>`;
