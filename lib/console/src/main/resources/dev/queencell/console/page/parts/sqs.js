// Queues for programs that speak Amazon SQS: their URL and redrive policy, and a new one.
import { Copy, Dialog, Empty, Facts, Field, call, go, html, link, some, useLoad } from "../kit.js";
import { QueueLink } from "./cluster.js";
import { loadQueues } from "./queue-list.js";

/** @typedef {import("./queue-list.js").ListedQueue} Queue */

/** The same in every URL and ARN: the key tells the tenant. */
const ACCOUNT = "000000000000";

/** @param {string} queue */
export const arnOf = (queue) => `arn:aws:sqs:us-east-1:${ACCOUNT}:${queue}`;

/** @param {string} queue */
const urlOf = (queue) => `${location.origin}/${ACCOUNT}/${queue}`;

/**
 * The proxy takes a session for only a few actions.
 * @param {string} action
 * @param {object} body
 */
export const callSqs = (action, body) =>
  call("POST", "/", {
    headers: {
      "Content-Type": "application/x-amz-json-1.0",
      "X-Amz-Target": `AmazonSQS.${action}`,
    },
    body,
  });

/** @param {{ queue: Queue }} of */
export function SqsFacts({ queue: { name, sqs, sources } }) {
  if (!sqs) return null;
  const facts = {
    "SQS URL": html`<code>${urlOf(name)}</code> <${Copy} text=${urlOf(name)} />`,
    "Redrive policy": sqs.deadLetterQueue
      ? html`To <${QueueLink} queue=${sqs.deadLetterQueue} /> after ${sqs.maxReceiveCount} receives`
      : "none",
    ...(sources.length > 0 && {
      "Dead-letter queue of": sources.map((source) => html`<${QueueLink} queue=${source} /> `),
    }),
  };
  return html`<div class="card"><${Facts} of=${facts} /></div>`;
}

/** @param {{ queue: Queue }} of */
export function NeverReceived({ queue: { name, isDeadLetterQueue, deadLetters } }) {
  if (isDeadLetterQueue) {
    return html`
      <${Empty} title="This dead-letter queue holds ${some(deadLetters, "message")}">
        It needs no consumer. See and redrive its messages under <a href=${link("queue", { queue: name, tab: "dead-letters" })}>Dead letters</a>.
      <//>`;
  }
  const receive = `aws sqs receive-message --region us-east-1 --endpoint-url '${location.origin}' --queue-url '${urlOf(name)}'`;
  return html`
    <${Empty} title="No consumer yet" command=${receive}>
      If a consumer is running, check its endpoint, key pair and queue URL. To receive a message:
    <//>`;
}

/** @param {Record<string, string>} values */
async function create({ QueueName, VisibilityTimeout, target, maxReceiveCount }) {
  const name = QueueName.trim();
  const redrive = {
    deadLetterTargetArn: arnOf(target),
    maxReceiveCount: Number(maxReceiveCount),
  };
  const Attributes = {
    VisibilityTimeout,
    ...(name.endsWith(".fifo") && { FifoQueue: "true" }),
    ...(target && { RedrivePolicy: JSON.stringify(redrive) }),
  };
  await callSqs("CreateQueue", { QueueName: name, Attributes });
  go(link("queue", { queue: name }));
  return `The SQS queue ${name} is ready.`;
}

export function CreateSqsQueue() {
  /** @type {{ data?: Queue[] }} */
  const { data = [] } = useLoad(loadQueues);
  const targets = data.filter(({ sqs }) => sqs).map(({ name }) => name);
  return html`
    <${Dialog} title="Create an SQS queue" action="Create" onSubmit=${create}>
      <${Field} label="Name" name="QueueName" required maxlength="80"
        hint="Letters, digits, - and _. A name that ends in .fifo creates a FIFO queue." />
      <${Field} label="Visibility timeout, seconds" name="VisibilityTimeout" type="number" min="0" max="43200" required value="30" />
      <${Field} label="Dead-letter queue" name="target" options=${[["", "none"], ...targets]} />
      <${Field} label="Maximum receives before dead-lettering" name="maxReceiveCount" type="number" min="1" max="1000" required value="5" />
    <//>`;
}
