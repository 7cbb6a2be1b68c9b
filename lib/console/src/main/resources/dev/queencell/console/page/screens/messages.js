// @ts-nocheck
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
  link,
  route,
  useLoad,
} from "../kit.js";
import { QueueField, QueueLink } from "../parts/cluster.js";
import { MessageHeaders, MessagePayload, preview, useIsSqs } from "../parts/payload.js";
import { PushButton, pushCurl } from "../parts/push.js";
import { useRedriven } from "../parts/redriven.js";
import { groupName } from "../parts/standing.js";
import { Steps } from "./traces.js";

const PAGE = 50;
const STATUSES = {
  pending: "Pending",
  processing: "In flight",
  completed: "Finished",
  dead_letter: "Dead letter",
};
const STATES = {
  scheduled: "Scheduled",
  waiting: "Waiting",
  running: "Running",
  retrying: "Retrying",
  dead: "Dead letter",
  finished: "Finished",
};
const FINISHED =
  "Finished does not mean success. A message is also finished if it expired, was skipped by an offset reset, was dropped, or was moved to a dead-letter queue. So is a message whose dead letter was replayed or deleted.";
const TONES = { retrying: "warn", dead: "bad", dead_letter: "bad" };

/** A message is finished when every group that reads its partition is past it. */
function status({ overallStatus, busStatus: { consumedBy, totalGroups } }) {
  const isPartly = consumedBy > 0 && ["pending", "processing"].includes(overallStatus);
  return html`
    <${Badge} tone=${TONES[overallStatus]}>
      ${STATUSES[overallStatus]}${isPartly && `, finished by ${consumedBy} of ${totalGroups} groups`}
    <//>`;
}

function progress({ state, leaseExpiresAt }) {
  return html`
    <${Badge} tone=${TONES[state]}>${STATES[state]}<//>
    ${leaseExpiresAt && ` Leased until ${dateTime(leaseExpiresAt)}`}`;
}

const GROUP_COLUMNS = [
  { title: "Group", cell: (group) => groupName(group.name) },
  { title: "State", cell: progress },
  { title: "Attempts", kind: "number", cell: (group) => group.attempts },
  { title: "Next attempt", cell: (group) => group.nextAttemptAt && dateTime(group.nextAttemptAt) },
];

const failure = ({ consumerGroup, error }) => html`
  <${Strip} tone="bad" title="A dead letter of ${groupName(consumerGroup)}"><pre>${error || "No error message"}</pre><//>`;

const lastFailure = ({ name, lastError }) =>
  lastError &&
  html`<${Strip} tone="warn" title="The last error of ${groupName(name)}"><pre>${lastError}</pre><//>`;

/** The view of one message. A known `offset` finds the message however old it is. */
export function MessageView({ partitionId, transactionId, offset }) {
  const place = route`${partitionId}/-`;
  const loaded = useLoad(() =>
    getExact(`/api/v1/messages/${place}`, { id: transactionId, offset }),
  );
  const traced = useLoad(() => getExact(`/api/v1/traces/${place}`, { id: transactionId }));
  const redriven = useRedriven(loaded.data ? [loaded.data] : []);
  const steps = ({ traces }) =>
    traces.length > 0 && html`<${Section} title="Traces"><${Steps} traces=${traces} /><//>`;
  function show(message) {
    const { queue, partition, headers, data, deadLetters, consumerGroups } = message;
    const copy = { queue, partition, headers, payload: data };
    const actions = html`
      <${Copy} text=${pushCurl(copy)}>Copy as curl<//>
      <${PushButton} ...${copy} isKnown>Push a copy<//>`;
    const own = link("message", { partitionId, transactionId, offset: message.offset });
    const facts = {
      Queue: html`<${QueueLink} queue=${queue} />`,
      Partition: partition,
      Offset: message.offset,
      Pushed: dateTime(message.createdAt),
      ...(redriven(message) && { "Dead letter": redriven(message) }),
      "Deduplication id": html`<code>${transactionId}</code>`,
      "Message id": html`<code>${message.id}</code>`,
      "Partition id": html`<code>${partitionId}</code>`,
      Permalink: html`<a href=${own}>Open message</a> <${Copy} text=${location.origin + own}>Copy URL<//>`,
    };
    return html`
      ${deadLetters.map(failure)}
      ${consumerGroups.map(lastFailure)}
      <${Facts} of=${facts} />
      <${MessageHeaders} of=${headers} />
      <${MessagePayload} queue=${queue} json=${data} actions=${actions} />
      <${Section} title="Consumer groups" about=${consumerGroups.some(({ state }) => state === "finished") && FINISHED}>
        <${Table} columns=${GROUP_COLUMNS} rows=${consumerGroups} id=${(group) => group.name}
          empty=${html`<p class="quiet">No group reads this partition.</p>`} />
      <//>
      <${Loaded} from=${traced}>${steps}<//>`;
  }
  return html`<${Loaded} from=${loaded}>${show}<//>`;
}

export const Message = (message) =>
  html`<${Dialog} title="Message" drawer><${MessageView} ...${message} /><//>`;

function loadPage({ queue, partition, status, contains, id, from, to, offset, after }) {
  const span = { from: new Date(from ?? 0).toISOString(), to: to && new Date(to).toISOString() };
  return getExact("/api/v1/messages", {
    queue,
    partition,
    overallStatus: status,
    contains,
    id,
    ...span,
    offset,
    after,
    limit: PAGE,
  });
}

/** With `queue` the list is a tab of that queue. */
export function MessageList({ queue, query }) {
  const page = useLoad(() => loadPage(query), [query]);
  const isSqs = useIsSqs();
  const redriven = useRedriven(page.data?.messages ?? []);
  const open = (message) => html`
    <${Opens} class="link" dialog=${Message} of=${message}><${When} at=${message.createdAt} /><//>`;
  const columns = [
    { title: "Pushed at", cell: open },
    !queue && { title: "Queue", cell: (message) => html`<${QueueLink} queue=${message.queue} />` },
    { title: "Partition", cell: (message) => message.partition },
    { title: "Offset", kind: "number", cell: (message) => message.offset },
    { title: "Status", cell: (message) => redriven(message) || status(message) },
    {
      title: "Payload",
      kind: "wide",
      cell: (message) => preview(message.data, isSqs(message.queue)),
    },
  ];
  function show({ messages, complete, next }) {
    const none = query.after ? "No further message found" : "No message found";
    return html`
      ${
        !complete &&
        next &&
        html`
        <${Strip} tone="warn" title="This list is not complete">
          The search reached the broker's scan limit. The next page continues the search. To speed it up, filter by queue or partition, or shorten the time range.
        <//>`
      }
      <${Table} label="Messages" dense columns=${columns} rows=${messages}
        empty=${html`<${Empty} title=${next ? "No message found yet" : none}>${!next && "Widen the filters, or push a message."}<//>`} />
      ${messages.some(({ overallStatus }) => overallStatus === "completed") && html`<p class="quiet">${FINISHED}</p>`}
      <${Pager} query=${query} next=${next && { after: next }} />`;
  }
  return html`
    <${Filters} action="Search">
      ${!queue && html`<${QueueField} value=${query.queue} />`}
      <${Field} label="Partition" name="partition" value=${query.partition} />
      <${Field} label="Status" name="status" value=${query.status ?? ""}
        options=${[["", "Any"], ...Object.entries(STATUSES)]} />
      <${Field} label="Payload contains" name="contains" value=${query.contains} />
      <${Field} label="Message or deduplication id" name="id" value=${query.id} />
      <${Field} label="Pushed since" name="from" type="datetime-local" value=${query.from} />
      <${Field} label="Pushed until" name="to" type="datetime-local" value=${query.to} />
    <//>
    <${Loaded} from=${page}>${show}<//>`;
}

export default function Messages({ query }) {
  return html`
    <${Screen} title="Messages" about="Newest first. Browsing does not consume or lease messages."
      actions=${html`<${PushButton} queue=${query.queue} />`}>
      <${MessageList} query=${query} />
    <//>`;
}
