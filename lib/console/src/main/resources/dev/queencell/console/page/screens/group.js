// @ts-nocheck
// One group on one queue.
import {
  Dialog,
  Empty,
  Field,
  Filters,
  Loaded,
  Opens,
  Refresh,
  Screen,
  Section,
  Strip,
  Table,
  Tile,
  Tiles,
  When,
  count,
  del,
  duration,
  get,
  go,
  html,
  link,
  numbers,
  post,
  relative,
  route,
  serverNow,
  session,
  some,
  useLoad,
  useState,
} from "../kit.js";
import { PARTITIONS_LISTED, QueueLink, useCluster } from "../parts/cluster.js";
import { BacklogTiles, isWorkQueue, modeOf } from "../parts/delivery.js";
import { ExpiryAfterReset } from "../parts/expiry.js";
import { Interventions, callerText } from "../parts/interventions.js";
import { loadOptions } from "../parts/queue-actions.js";
import { LastError, Standing, groupName, hasConsumers } from "../parts/standing.js";

const pathOf = (group) => route`/api/v1/consumer-groups/${group.name}/queues/${group.queueName}`;

const PLACES = [
  ["time", "Timestamp"],
  ["start", "Earliest"],
  ["end", "Latest"],
];
const EFFECTS = {
  time: "The group receives every message since that time, including completed ones, and skips earlier ones.",
  start: "The group receives every stored message that has not expired, including completed ones.",
  end: "The group skips its whole backlog.",
};
const TIME_IN_WORK_QUEUE =
  "The group receives every message since that time, including completed ones. If it has already received any of them, nothing is skipped: earlier jobs that are waiting or in flight remain. Otherwise, earlier jobs are skipped.";

/** A reset would create its group, where the person means the one on the screen. */
async function requireGroup({ name, queueName }) {
  const groups = await get("/api/v1/consumer-groups");
  if (!groups.some((group) => group.name === name && group.queueName === queueName))
    throw new Error(`The group ${groupName(name)} has been deleted. Nothing was changed.`);
}

function Move({ group, partition }) {
  const [{ to }, setValues] = useState({ to: "time" });
  const { data: options } = useLoad(() => loadOptions(group.queueName));
  async function move({ to, time }) {
    if (to === "time" && Date.parse(time) > serverNow())
      throw new Error("That time is in the future. To skip the whole backlog, choose Latest.");
    await requireGroup(group);
    const place =
      to === "end" ? { toEnd: true } : { timestamp: new Date(to === "time" ? time : 0) };
    const within = partition ? route`/partitions/${partition}` : "";
    const { partitionsUpdated = 1 } = await post(`${pathOf(group)}${within}/seek`, place);
    return `Reset the group's offset on ${some(partitionsUpdated, "partition")}.`;
  }
  const title = `Reset the offsets of ${groupName(group.name)} on ${partition ? `partition ${partition}` : group.queueName}`;
  return html`
    <${Dialog} title=${title} action="Reset offsets" danger onSubmit=${move} onInput=${setValues}>
      <${Field} label="Reset offset to" name="to" options=${PLACES} />
      ${to === "time" && html`<${Field} label="Reset offset to time" name="time" type="datetime-local" step="1" required />`}
      <p>${to === "time" && isWorkQueue(group) ? TIME_IN_WORK_QUEUE : EFFECTS[to]}</p>
      ${to !== "end" && options && html`<${ExpiryAfterReset} options=${options} />`}
      <p>If the reset redelivers or skips a message that is in flight, the acknowledgement of its current delivery is refused.</p>
    <//>`;
}

/** What the pop that recreates a deleted group would get, and whether one is to be expected. */
function Repeats({ group, queue }) {
  const finished = Math.max(0, queue.messages.total - group.totalLag);
  const atMost = group.subscriptionMode ? "" : "up to ";
  return html`
    <p>The next pop recreates the group, and decides where it starts:</p>
    <ul>
      <li>By default, it starts at the oldest stored message, so ${atMost}<b>${some(finished, "finished message")} would run again</b>.</li>
      <li>With <code>subscriptionMode=new</code>, it starts at the end, so <b>${some(group.totalLag, "waiting message")} would be skipped</b>.${group.subscriptionMode === "new" && " This group was created with that option."}</li>
    </ul>
    ${hasConsumers(group) && html`<${Strip} tone="warn">Its consumers are active, and would recreate the group at once. Stop them first.<//>`}`;
}

function Delete({ group }) {
  async function remove() {
    await del(pathOf(group));
    go(link("groups"));
    return `Deleted the group ${groupName(group.name)}.`;
  }
  function show({ queues }) {
    const queue = queues.find(({ name }) => name === group.queueName);
    const now = queue?.groups.find(({ name }) => name === group.name);
    return now && html`<${Repeats} group=${now} queue=${queue} />`;
  }
  return html`
    <${Dialog} title="Delete ${groupName(group.name)} on ${group.queueName}" action="Delete" danger onSubmit=${remove}>
      <p>The group loses its offsets and its leases. Messages that no group has completed stay in the queue.</p>
      <${Loaded} from=${useCluster()}>${show}<//>
    <//>`;
}

function Partitions({ group, named }) {
  const filter = named ? { partitionName: named } : { partitionLimit: PARTITIONS_LISTED };
  const load = () => get(route`/api/v1/consumer-groups/${group.name}`, filter);
  const detail = useLoad(load, [group.name, named]);
  const name = ({ partition }) =>
    html`<a href=${link("messages", { queue: group.queueName, partition })}>${partition}</a>`;
  const buttons = (head) => html`
    <${Opens} dialog=${Move} of=${{ group, partition: head.partition }}>Reset offset<//>
    ${head.offsetLag > 0 && html`<${Interventions} group=${group} head=${head} />`}`;
  const lease = (row) => html`
    ${row.leaseExpiresAt ? html`<${When} at=${row.leaseExpiresAt} />` : "no lease"}
    ${row.holder && html`<p class="quiet">${callerText(row.holder)}</p>`}
    ${row.lastError && html`<${LastError} error=${row.lastError} head=${row} />`}`;
  const columns = [
    { title: "Partition", by: (row) => row.partition, cell: name },
    numbers("Backlog", (row) => row.offsetLag),
    isWorkQueue(group) && numbers("In flight", (row) => row.leasedMessages),
    numbers("Backlog age", (row) => row.timeLagSeconds, duration),
    numbers("Deliveries", (row) => row.attempts),
    numbers("Failures", (row) => row.failures),
    { title: "Lease expires", by: (row) => row.leaseExpiresAt, cell: lease },
    session.may("admin") && {
      title: "Actions",
      kind: "wide",
      cell: (row) => html`<div class="actions interventions">${buttons(row)}</div>`,
    },
  ];
  function show(queues) {
    const listed = queues[group.queueName]?.partitions ?? [];
    const rows = listed
      .filter((row) => named || row.offsetLag > 0)
      .map((row) => ({ ...row, ...row.failingJob }));
    rows.sort((a, b) => b.timeLagSeconds - a.timeLagSeconds);
    const empty = html`<${Empty} title=${named ? "This group reads no partition with that exact name" : "No partition has a backlog"} />`;
    return html`<${Table} label="Partitions" empty=${empty} columns=${columns} rows=${rows} id=${(row) => row.partition} />`;
  }
  return html`
    <${Section} title=${named ? "Partition" : "Partitions with a backlog"} actions=${html`<${Refresh} />`}>
      ${isWorkQueue(group) && html`<p class="quiet">If a job in a partition keeps failing, the deliveries, failures, lease and actions in its row refer to that job. Otherwise, they refer to the partition's oldest unacknowledged message.</p>`}
      <${Filters}><${Field} label="Exact partition name" name="named" value=${named} /><//>
      ${!named && group.partitionsWithLag > PARTITIONS_LISTED && html`<p class="quiet">Of ${some(group.partitionsWithLag, "partition")} with a backlog, up to ${PARTITIONS_LISTED} are listed.</p>`}
      <${Loaded} from=${detail}>${show}<//>
    <//>`;
}

export default function Group({ query }) {
  function show({ groups }) {
    const group = groups.find(
      (each) => each.name === query.group && each.queueName === query.queue,
    );
    if (!group) return html`<${Empty} title="Consumer group not found" />`;
    const about = html`Consumer group of the queue <${QueueLink} queue=${group.queueName} />, with ${modeOf(group)}`;
    const actions =
      session.may("admin") &&
      html`
      <${Opens} dialog=${Move} of=${{ group }}>Reset offsets<//>
      <${Opens} class="destroys" dialog=${Delete} of=${{ group }}>Delete<//>`;
    return html`
      <${Screen} title=${groupName(group.name)} about=${about} actions=${actions}>
        <${Standing} group=${group} />
        <${Tiles}>
          <${Tile} label="Backlog" value=${count(group.totalLag)} />
          <${Tile} label="Backlog age" value=${duration(group.maxTimeLag)} />
          ${
            isWorkQueue(group)
              ? html`<${BacklogTiles} group=${group} />`
              : html`<${Tile} label="Leased partitions" value=${count(group.leasedPartitions)} />`
          }
          <${Tile} label="Waiting consumers" value=${count(group.waitingConsumers)} />
          <${Tile} label="Last pop" value=${relative(group.lastPopAt)} />
          <${Tile} label="Last ack" value=${relative(group.lastAckAt)} />
        <//>
        <${Partitions} group=${group} named=${query.named} />
      <//>`;
  }
  return html`<${Loaded} from=${useCluster()}>${show}<//>`;
}
