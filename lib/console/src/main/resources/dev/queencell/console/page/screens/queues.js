// @ts-nocheck
import {
  Dialog,
  Empty,
  Field,
  Loaded,
  Opens,
  Screen,
  go,
  html,
  link,
  post,
  session,
  setQuery,
} from "../kit.js";
import { NoQueues, matches, useCluster } from "../parts/cluster.js";
import { loadQueues } from "../parts/queue-list.js";
import { OPEN_DELIVERIES } from "../parts/delivery.js";
import { PushButton } from "../parts/push.js";
import { QueueTable } from "../parts/queue-table.js";
import { CreateSqsQueue } from "../parts/sqs.js";

function Create() {
  async function create({ queue: typed, delivery }) {
    const queue = typed.trim();
    if ((await loadQueues()).some(({ name }) => name === queue)) {
      throw new Error(`The queue ${queue} already exists.`);
    }
    await post("/api/v1/configure", { queue, options: { delivery: delivery || undefined } });
    go(link("queue", { queue, tab: "settings" }));
    return `Created the queue ${queue}.`;
  }
  return html`
    <${Dialog} title="Create a queue" action="Create" onSubmit=${create}>
      <${Field} label="Name" name="queue" required hint="Set the queue's retry delay and other settings in the next step." />
      <${Field} label="Delivery mode (FIFO or work queue)" name="delivery" options=${OPEN_DELIVERIES}
        hint="If the mode is not set, the client libraries' workers use jobs (one ack per message). Other consumers use span (cumulative acks, like offset commits in Kafka)." />
    <//>`;
}

export default function Queues({ query, features }) {
  const actions = html`
    <${PushButton} />
    ${session.may("admin") && (session.atBroker || features.sqs) && html`<${Opens} dialog=${CreateSqsQueue}>Create an SQS queue<//>`}
    ${session.may("admin") && html`<${Opens} class="primary" dialog=${Create}>Create a queue<//>`}`;
  const show = ({ queues }) => html`
    <${QueueTable} queues=${queues.filter((queue) => matches(queue.name, query.search))}
      empty=${queues.length > 0 ? html`<${Empty} title="No matching queues" />` : html`<${NoQueues} />`} />`;
  return html`
    <${Screen} title="Queues" about="Queues with problems are listed first." actions=${actions}>
      <${Field} label="Search" type="search" value=${query.search}
        onInput=${(event) => setQuery({ search: event.target.value || null })} />
      <${Loaded} from=${useCluster()}>${show}<//>
    <//>`;
}
