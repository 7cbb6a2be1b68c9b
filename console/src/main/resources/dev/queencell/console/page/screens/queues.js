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
import { NoQueues, loadQueues, matches, useCluster } from "../parts/cluster.js";
import { DELIVERIES } from "../parts/delivery.js";
import { PushButton } from "../parts/push.js";
import { QueueTable } from "../parts/queue-table.js";
import { CreateSqsQueue } from "../parts/sqs.js";

function Create() {
  async function create({ queue, delivery }) {
    if ((await loadQueues()).some(({ name }) => name === queue)) {
      throw new Error(`The queue ${queue} exists already.`);
    }
    await post("/api/v1/configure", { queue, options: { delivery } });
    go(link("queue", { queue, tab: "settings" }));
    return `Created the queue ${queue}.`;
  }
  return html`
    <${Dialog} title="Create a queue" action="Create" onSubmit=${create}>
      <${Field} label="Name" name="queue" required hint="You see its settings next." />
      <${Field} label="Mode of delivery" name="delivery" options=${DELIVERIES}
        hint="Choose shared for a list of jobs. The first pop fixes the mode." />
    <//>`;
}

export default function Queues({ query, features }) {
  const actions = html`
    <${PushButton} />
    ${session.may("admin") && (session.atBroker || features.sqs) && html`<${Opens} dialog=${CreateSqsQueue}>Create an SQS queue<//>`}
    ${session.may("admin") && html`<${Opens} class="primary" dialog=${Create}>Create a queue<//>`}`;
  const show = ({ queues }) => html`
    <${QueueTable} queues=${queues.filter((queue) => matches(queue.name, query.search))}
      empty=${queues.length > 0 ? html`<${Empty} title="No queue has such a name" />` : html`<${NoQueues} />`} />`;
  return html`
    <${Screen} title="Queues" about="The worst stand first." actions=${actions}>
      <${Field} label="Search" type="search" value=${query.search}
        onInput=${(event) => setQuery({ search: event.target.value || null })} />
      <${Loaded} from=${useCluster()}>${show}<//>
    <//>`;
}
