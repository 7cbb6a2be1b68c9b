import {
  Badge,
  Copy,
  Dialog,
  Empty,
  Facts,
  Field,
  Filters,
  Loaded,
  Opens,
  Pager,
  Screen,
  Section,
  Strip,
  Table,
  When,
  dateTime,
  getExact,
  html,
  route,
  useLoad,
} from "../kit.js";
import { QueueField, QueueLink } from "../parts/cluster.js";
import { MessageHeaders, Payload, preview } from "../parts/payload.js";
import { PushButton, pushCurl } from "../parts/push.js";
import { groupName } from "../parts/standing.js";
import { Steps } from "./traces.js";

const PAGE = 50;
const STATUSES = {
  pending: "Pending",
  processing: "Under lease",
  completed: "Completed",
  dead_letter: "Dead letter",
};
const TONES = { completed: "good", dead_letter: "bad" };

/** The API's "completed" speaks of pops without a group alone; named groups are counted apart. */
function status({ status, busStatus: { consumedBy, totalGroups } }) {
  return status === "pending" && consumedBy > 0
    ? html`<${Badge} tone=${consumedBy === totalGroups ? "good" : ""}>Done by ${consumedBy} of ${totalGroups}<//>`
    : html`<${Badge} tone=${TONES[status]}>${STATUSES[status]}<//>`;
}

function progress({ consumed, leaseExpiresAt }) {
  if (consumed) return "Past this message";
  return leaseExpiresAt ? `Under lease until ${dateTime(leaseExpiresAt)}` : "Pending";
}

const GROUP_COLUMNS = [
  { title: "Group", cell: (group) => groupName(group.name) },
  { title: "Status", cell: progress },
];

export function Message({ partitionId, transactionId }) {
  const place = route`${partitionId}/${transactionId}`;
  const loaded = useLoad(() =>
    Promise.all([getExact(`/api/v1/messages/${place}`), getExact(`/api/v1/traces/${place}`)]),
  );
  function show([message, { traces }]) {
    const { queue, partition } = message;
    const copy = { queue, partition, payload: JSON.stringify(message.data) };
    const actions = html`
      <${Copy} text=${pushCurl(copy)}>Copy as curl<//>
      <${PushButton} ...${copy}>Push a copy<//>`;
    const facts = {
      Queue: html`<${QueueLink} queue=${queue} />`,
      Partition: partition,
      Pushed: dateTime(message.createdAt),
      "Transaction id": html`<code>${transactionId}</code>`,
      "Message id": html`<code>${message.id}</code>`,
      "Partition id": html`<code>${partitionId}</code>`,
    };
    return html`
      ${message.status === "dead_letter" && html`<${Strip} tone="bad" title="A dead letter">${message.errorMessage}<//>`}
      <${Facts} of=${facts} />
      <${MessageHeaders} of=${message.headers} />
      <${Payload} value=${message.data} actions=${actions} />
      <${Section} title="Groups">
        <${Table} columns=${GROUP_COLUMNS} rows=${message.consumerGroups} id=${(group) => group.name}
          empty=${html`<p class="quiet">No group reads this partition.</p>`} />
      <//>
      ${traces.length > 0 && html`<${Section} title="Traces"><${Steps} traces=${traces} /><//>`}`;
  }
  return html`<${Dialog} title="Message" drawer><${Loaded} from=${loaded}>${show}<//><//>`;
}

function loadPage({ queue, partition, status, contains, from, to, offset }) {
  const span = { from: new Date(from ?? 0).toISOString(), to: to && new Date(to).toISOString() };
  return getExact("/api/v1/messages", {
    queue,
    partition,
    status,
    contains,
    ...span,
    offset,
    limit: PAGE,
  });
}

/** With `queue` the list is a tab of that queue. */
export function MessageList({ queue, query }) {
  const page = useLoad(() => loadPage(query), [query]);
  const open = (message) => html`
    <${Opens} class="link" dialog=${Message} of=${message}><${When} at=${message.createdAt} /><//>`;
  const columns = [
    { title: "Pushed", cell: open },
    !queue && { title: "Queue", cell: (message) => html`<${QueueLink} queue=${message.queue} />` },
    { title: "Partition", cell: (message) => message.partition },
    { title: "Status", cell: status },
    { title: "Payload", kind: "wide", cell: (message) => preview(message.data) },
  ];
  function show({ messages, complete }) {
    const goesOn = messages.length === PAGE || (!complete && messages.length > 0);
    return html`
      ${
        !complete &&
        html`
        <${Strip} tone="warn" title="This list is not complete">
          The broker stopped looking at one of its bounds. Name a queue, a partition or a shorter time.
        <//>`
      }
      <${Table} label="Messages" columns=${columns} rows=${messages}
        empty=${html`<${Empty} title="No message found">Widen the filters, or push a message.<//>`} />
      <${Pager} query=${query} next=${goesOn && { offset: Number(query.offset ?? 0) + messages.length }} />`;
  }
  return html`
    <${Filters} action="Search">
      ${!queue && html`<${QueueField} value=${query.queue} />`}
      <${Field} label="Partition" name="partition" value=${query.partition} />
      <${Field} label="Status" name="status" value=${query.status ?? ""}
        options=${[["", "Any"], ...Object.entries(STATUSES)]} />
      <${Field} label="Payload contains" name="contains" value=${query.contains} />
      <${Field} label="From" name="from" type="datetime-local" value=${query.from} />
      <${Field} label="To" name="to" type="datetime-local" value=${query.to} />
    <//>
    <${Loaded} from=${page}>${show}<//>`;
}

export default function Messages({ query }) {
  return html`
    <${Screen} title="Messages" about="Newest first. Looking takes nothing from consumers."
      actions=${html`<${PushButton} queue=${query.queue} />`}>
      <${MessageList} query=${query} />
    <//>`;
}
