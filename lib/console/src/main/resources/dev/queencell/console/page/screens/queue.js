// @ts-nocheck
import {
  Empty,
  Field,
  Filters,
  Loaded,
  Opens,
  Screen,
  Strip,
  Table,
  Tabs,
  When,
  bytes,
  get,
  html,
  link,
  numbers,
  route,
  session,
  some,
  useLoad,
} from "../kit.js";
import { PARTITIONS_LISTED, matches, oldestUnread, useCluster } from "../parts/cluster.js";
import { isWorkQueue } from "../parts/delivery.js";
import { deliveryOf } from "../parts/group-options.js";
import { PushButton } from "../parts/push.js";
import { Delete, Pause, Purge, Resume } from "../parts/queue-actions.js";
import { Settings } from "../parts/queue-settings.js";
import { SqsFacts } from "../parts/sqs.js";
import { Standing, groupLink, isOfTarget, pauserText } from "../parts/standing.js";
import { TargetTab } from "../parts/target.js";
import { Traffic } from "../parts/traffic.js";
import { DeadLettersOf } from "./dead-letters.js";
import { GroupTable, NoGroups } from "./groups.js";
import { MessageList } from "./messages.js";

const STANDINGS_MAX = 4;
const PARTITIONS_LOADED_MAX = 2_000;

function Now({ queue }) {
  const open = (group) =>
    isOfTarget(group, queue)
      ? html`<a class="button" href=${link("queue", { queue: queue.name, tab: "target" })}>Open target</a>`
      : html`<a class="button" href=${groupLink(group)}>Open group</a>`;
  const standing = (group) =>
    html`<${Standing} key=${group.name} group=${group} actions=${open(group)} />`;
  return html`
    <div class="stack">
      ${queue.groups.slice(0, STANDINGS_MAX).map(standing)}
      ${queue.groups.length === 0 && !queue.target && html`<${NoGroups} queue=${queue} />`}
    </div>
    <${Traffic} queue=${queue.name} queues=${[queue]} groups=${queue.groups} />`;
}

/** All partitions of a small queue. Of a large one, the first ones and the one with the searched name. */
async function loadPartitions(queue, isLarge, search) {
  const list = async (filter) =>
    (await get(route`/api/v1/resources/queues/${queue}`, filter)).partitions;
  if (!isLarge) return list();
  const first = await list({ partitionLimit: PARTITIONS_LISTED });
  if (!search || first.some((row) => row.name === search)) return first;
  return [...(await list({ partitionName: search })), ...first];
}

function Partitions({ queue: { name: queue, partitions: total, sources }, query }) {
  const isLarge = total > PARTITIONS_LOADED_MAX;
  const detail = useLoad(() => loadPartitions(queue, isLarge, query.search), [queue, query.search]);
  const name = ({ name: partition }) =>
    html`<a href=${link("queue", { queue, tab: "messages", partition })}>${partition}</a>`;
  const buttons = ({ name: partition }) => html`
    <a class="button" href=${link("partition", { queue, partition })}>Read messages</a>
    ${session.may("admin") && html`<${Opens} class="destroys" dialog=${Purge} of=${{ queue, partition, sources }}>Purge<//>`}`;
  const columns = [
    { title: "Partition", by: (row) => row.name, cell: name },
    numbers("Backlog", ({ stats }) => stats.pending),
    numbers("In flight", ({ stats }) => stats.processing),
    numbers("Stored", ({ stats }) => stats.total),
    numbers("Dead letters", ({ stats }) => stats.deadLetter),
    {
      title: "Last push",
      by: (row) => row.newestMessage,
      cell: (row) => html`<${When} at=${row.newestMessage} />`,
    },
    session.may("consume") && { title: "Actions", kind: "buttons", cell: buttons },
  ];
  function show(partitions) {
    const rows = partitions.filter((row) => matches(row.name, query.search));
    rows.sort((a, b) => b.stats.pending - a.stats.pending);
    const empty = html`<${Empty} title=${query.search ? "No matching partitions" : "No partitions yet"} />`;
    return html`<${Table} label="Partitions" empty=${empty} columns=${columns} rows=${rows} />`;
  }
  return html`
    <${Filters}><${Field} label="Name contains" name="search" value=${query.search} /><//>
    ${isLarge && html`<p class="quiet">Of ${some(total, "partition")}, up to ${PARTITIONS_LISTED} are listed: those with a backlog, then the newest. Enter an exact name to find any other.</p>`}
    <${Loaded} from=${detail}>${show}<//>`;
}

const Groups = ({ queue }) =>
  html`<${GroupTable} groups=${queue.groups} empty=${html`<${NoGroups} queue=${queue} />`} />`;

const TABS = [
  { title: "Status", view: Now },
  { title: "Partitions", tab: "partitions", view: Partitions },
  { title: "Groups", tab: "groups", view: Groups },
  { title: "Messages", tab: "messages", view: MessageList },
  { title: "Dead letters", tab: "dead-letters", view: DeadLettersOf },
  {
    title: "Target",
    tab: "target",
    view: TargetTab,
    shown: (queue, features) => queue.target || (features.targets && !queue.sqs),
  },
  { title: "Settings", tab: "settings", view: Settings },
];

function Found({ queue, queues, query, features }) {
  const of = { queue: queue.name };
  const halves = ["pushes", "pops"].filter((half) => queue.paused?.[half]);
  const paused = halves.join(" and ");
  const offered = TABS.filter(({ shown }) => !shown || shown(queue, features));
  const chosen = offered.find(({ tab }) => tab === query.tab) ?? TABS[0];
  const tabs = offered.map(({ title, tab }) => ({
    title,
    href: link("queue", { ...of, tab }),
    current: tab === chosen.tab,
  }));
  const readers = queue.groups.length > 0 ? queue.groups : [queue];
  const about = [
    ...(queue.sqs ? ["SQS queue"] : []),
    ...(readers.some(isWorkQueue)
      ? [`${[...new Set(readers.map(deliveryOf))].sort().join(" and ")} delivery`]
      : []),
    ...(queue.target ? [`calls ${queue.target.host}`] : []),
    some(queue.partitions, "partition"),
    some(queue.groups.length, "group"),
    some(queue.messages.total, "stored message"),
    bytes(queue.retainedBytes),
  ];
  const actions = html`
    <${PushButton} ...${of} isKnown />
    ${
      session.may("admin") &&
      html`
      ${paused && html`<${Opens} class="primary" dialog=${Resume} of=${of}>Resume<//>`}
      ${halves.length < 2 && html`<${Opens} dialog=${Pause} of=${{ ...of, paused: queue.paused, backlogAge: oldestUnread(queue.groups) }}>Pause<//>`}
      <${Opens} class="destroys" dialog=${Purge} of=${{ ...of, sources: queue.sources }}>Purge<//>
      <${Opens} class="destroys" dialog=${Delete} of=${{ ...of, sources: queue.sources, hasTimers: session.atBroker || features.timers }}>Delete<//>`
    }`;
  return html`
    <${Screen} title=${queue.name} about=${about.join(" · ")} actions=${actions}>
      ${paused && html`<${Strip} tone="warn" title="This queue's ${paused} are paused">${pauserText(queue.pauser)}<//>`}
      <${SqsFacts} queue=${queue} />
      <${Tabs} label="Queue" tabs=${tabs} />
      <${chosen.view} queue=${queue} queues=${queues} query=${query} features=${features} />
    <//>`;
}

export default function Queue({ query, features }) {
  function show({ queues }) {
    const queue = queues.find(({ name }) => name === query.queue);
    return queue
      ? html`<${Found} key=${queue.id} queue=${queue} queues=${queues} query=${query} features=${features} />`
      : html`<${Empty} title="Queue not found">It was deleted, or nothing was pushed to it.<//>`;
  }
  return html`<${Loaded} from=${useCluster()}>${show}<//>`;
}
