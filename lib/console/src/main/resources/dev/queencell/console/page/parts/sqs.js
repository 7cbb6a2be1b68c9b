// Queues for programs that speak Amazon SQS: their URL and redrive policy, and a new one.
import { Copy, Dialog, Facts, Field, call, go, html, link, useLoad } from "../kit.js";
import { QueueLink, loadQueues } from "./cluster.js";

/** @typedef {{ name: string, sqs?: { deadLetterQueue?: string, maxReceiveCount?: number } }} Queue */

/** The same in every URL and ARN: the key tells the tenant. */
const ACCOUNT = "000000000000";

/** @param {{ queue: Queue, queues: Queue[] }} of */
export function SqsFacts({ queue: { name, sqs }, queues }) {
  if (!sqs) return null;
  const url = `${location.origin}/${ACCOUNT}/${name}`;
  const sources = queues.filter((other) => other.sqs?.deadLetterQueue === name);
  const facts = {
    "SQS URL": html`<code>${url}</code> <${Copy} text=${url} />`,
    "Redrive policy": sqs.deadLetterQueue
      ? html`To <${QueueLink} queue=${sqs.deadLetterQueue} /> after ${sqs.maxReceiveCount} receives`
      : "none",
    ...(sources.length > 0 && {
      "Dead-letter queue of": sources.map((source) => html`<${QueueLink} queue=${source.name} /> `),
    }),
  };
  return html`<div class="card"><${Facts} of=${facts} /></div>`;
}

/** @param {Record<string, string>} values */
async function create({ QueueName, VisibilityTimeout, target, maxReceiveCount }) {
  const name = QueueName.trim();
  const redrive = {
    deadLetterTargetArn: `arn:aws:sqs:us-east-1:${ACCOUNT}:${target}`,
    maxReceiveCount: Number(maxReceiveCount),
  };
  const Attributes = {
    VisibilityTimeout,
    ...(name.endsWith(".fifo") && { FifoQueue: "true" }),
    ...(target && { RedrivePolicy: JSON.stringify(redrive) }),
  };
  await call("POST", "/", {
    headers: {
      "Content-Type": "application/x-amz-json-1.0",
      "X-Amz-Target": "AmazonSQS.CreateQueue",
    },
    body: { QueueName: name, Attributes },
  });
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
      <${Field} label="Dead-letter queue" name="target" answersFor="deadLetterTargetArn" options=${[["", "none"], ...targets]} />
      <${Field} label="Maximum receives before dead-lettering" name="maxReceiveCount" type="number" min="1" max="1000" required value="5" />
    <//>`;
}
