// @ts-nocheck
import {
  Dialog,
  Empty,
  Loaded,
  Opens,
  Screen,
  Section,
  Table,
  bytes,
  count,
  curl,
  get,
  html,
  numbers,
  route,
  usePoll,
} from "../kit.js";
import { Payload } from "../parts/payload.js";
import { groupName } from "../parts/standing.js";

const EXAMPLE = '{"queue":"presence","messages":[{"payload":{"online":true}}]}';

const backlog = { title: "Backlog", kind: "number", cell: (row) => count(row.pending) };
const size = { title: "Memory", kind: "number", cell: (row) => bytes(row.bytes) };
const PARTITION_COLUMNS = [{ title: "Partition", cell: (row) => row.partition }, backlog, size];
const GROUP_COLUMNS = [
  { title: "Group", cell: (row) => groupName(row.group) },
  backlog,
  { title: "Dropped before delivery", kind: "number", cell: (row) => count(row.skipped) },
];

function Depth({ queue, options }) {
  const depth = usePoll(() => get(route`/api/v1/ephemeral/queues/${queue}/depth`));
  const show = ({ groups, partitions }) => html`
    <${Section} title="Consumer groups"><${Table} columns=${GROUP_COLUMNS} rows=${groups} /><//>
    <${Section} title="Partitions"><${Table} columns=${PARTITION_COLUMNS} rows=${partitions} /><//>
    <${Payload} title="Queue options" json=${JSON.stringify(options)} />`;
  return html`<${Dialog} title=${queue} drawer><${Loaded} from=${depth}>${show}<//><//>`;
}

const COLUMNS = [
  {
    title: "Queue",
    by: (row) => row.queue,
    cell: (row) => html`<${Opens} class="link" dialog=${Depth} of=${row}>${row.queue}<//>`,
  },
  numbers("Messages", (row) => row.depth),
  size,
  numbers("Dropped: full", (row) => row.drops.bounds),
  numbers("Dropped: expired", (row) => row.drops.ttl),
  numbers("Dropped: failed", (row) => row.drops.retry),
];

export default function Ephemeral() {
  const empty = html`
    <${Empty} title="No ephemeral queues" command=${curl("/api/v1/ephemeral/push", EXAMPLE)}>
      The first push creates the queue:
    <//>`;
  const show = ({ queues }) =>
    html`<${Table} label="Queues" columns=${COLUMNS} rows=${queues} id=${(row) => row.queue} empty=${empty} />`;
  return html`
    <${Screen} title="Ephemeral queues" about="Queues in the broker's memory. A restart empties them.">
      <${Loaded} from=${usePoll(() => get("/api/v1/ephemeral/queues"))}>${show}<//>
    <//>`;
}
