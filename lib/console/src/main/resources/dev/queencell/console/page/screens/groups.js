// @ts-nocheck
import {
  Empty,
  Field,
  Loaded,
  Screen,
  Table,
  curl,
  duration,
  html,
  numbers,
  route,
  setQuery,
} from "../kit.js";
import { QueueLink, matches, useCluster } from "../parts/cluster.js";
import { modeOf } from "../parts/delivery.js";
import { NeverReceived } from "../parts/sqs.js";
import { State, Why, groupLink, groupName } from "../parts/standing.js";

const name = (group) => html`
  <a href=${groupLink(group)}><b>${groupName(group.name)}</b></a>
  <p class="quiet">on <${QueueLink} queue=${group.queueName} />, ${modeOf(group)}</p>`;

const COLUMNS = [
  { title: "Group", by: (group) => groupName(group.name), cell: name },
  {
    title: "State",
    by: (group) => group.standing.word,
    cell: (group) => html`<${State} of=${group.standing} />`,
  },
  { title: "Diagnosis", kind: "wide", cell: (group) => html`<${Why} group=${group} />` },
  numbers("Backlog", (group) => group.totalLag),
  numbers("Backlog age", (group) => group.maxTimeLag, duration),
  numbers("Long polls", (group) => group.waitingConsumers),
];

export const GroupTable = ({ groups, empty }) =>
  html`<${Table} label="Groups" columns=${COLUMNS} rows=${groups} id=${groupLink} empty=${empty} />`;

export function NoGroups({ queue }) {
  if (queue?.sqs) return html`<${NeverReceived} queue=${queue} />`;
  return html`
    <${Empty} title="No consumer groups yet"
      command=${curl(route`/api/v1/messages?queue=${queue?.name ?? "orders"}`)}>
      Start a worker; its first pop creates its group. If one is running, check its URL, API key and queue name. To look at the messages without creating a group:
    <//>`;
}

export default function Groups({ query }) {
  const wanted = (group) => matches(`${groupName(group.name)} ${group.queueName}`, query.search);
  const unknown = html`
    <${Empty} title="No matching consumer groups">
      A group appears with its first pop. If the consumer is running, check its URL and API key.
    <//>`;
  const show = ({ groups, queues }) => html`
    <${GroupTable} groups=${groups.filter(wanted)}
      empty=${groups.length > 0 ? unknown : html`<${NoGroups} queue=${queues[0]} />`} />`;
  return html`
    <${Screen} title="Consumer groups" about="The backlog of each group, and the cause if it has stalled.">
      <${Field} label="Search" type="search" value=${query.search}
        onInput=${(event) => setQuery({ search: event.target.value || null })} />
      <${Loaded} from=${useCluster()}>${show}<//>
    <//>`;
}
