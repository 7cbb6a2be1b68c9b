// @ts-nocheck
// Reads a partition by offset, oldest first. A fetch takes no lease and moves no cursor.
import {
  Dialog,
  Empty,
  Facts,
  Field,
  Filters,
  Loaded,
  Opens,
  Pager,
  Screen,
  Table,
  When,
  call,
  dateTime,
  html,
  useLoad,
} from "../kit.js";
import { QueueField } from "../parts/cluster.js";
import { MessageHeaders, MessagePayload, preview, useIsSqs } from "../parts/payload.js";

const PAGE = 100;
const PAGE_BYTES = 128 * 1024;

async function read({ queue, partition, offset }) {
  const body = {
    entries: [{ queue, partition, offset: Number(offset ?? 0), maxBytes: PAGE_BYTES }],
    maxWaitMs: 0,
  };
  const [entry] = (await call("POST", "/api/v1/fetch", { body, exact: true })).entries;
  const startIsGone = offset == null && entry.error === "OFFSET_OUT_OF_RANGE";
  return startIsGone ? read({ queue, partition, offset: entry.logStartOffset }) : entry;
}

const Record = ({ queue, offset, transactionId, ts, headers, payload }) => html`
  <${Dialog} title="Offset ${offset}" drawer>
    <${Facts} of=${{ Pushed: dateTime(ts), "Deduplication id": transactionId }} />
    <${MessageHeaders} of=${headers} />
    <${MessagePayload} queue=${queue} json=${payload} />
  <//>`;

const columnsOf = (queue, isSqs) => [
  {
    title: "Offset",
    cell: (row) =>
      html`<${Opens} class="link" dialog=${Record} of=${{ ...row, queue }}>#${row.offset}<//>`,
  },
  { title: "Pushed at", cell: (row) => html`<${When} at=${row.ts} />` },
  { title: "Deduplication id", cell: (row) => html`<code>${row.transactionId}</code>` },
  { title: "Payload", kind: "wide", cell: (row) => preview(row.payload, isSqs(queue)) },
];

function Records({ query }) {
  const columns = columnsOf(query.queue, useIsSqs());
  function show({ error, partition, records = [], logStartOffset: first, highWatermark: end }) {
    if (error === "UNKNOWN_TOPIC_OR_PARTITION") {
      return html`<${Empty} title="${query.queue} has no partition ${partition}">The queue's page lists its partitions.<//>`;
    }
    const rows = records.slice(0, PAGE);
    const next = rows.at(-1)?.offset + 1;
    return html`
      <p class="quiet">The partition holds ${first < end ? `the offsets ${first} to ${end - 1}` : "no message"}.</p>
      <${Table} label="Messages" columns=${columns} rows=${rows} id=${(row) => row.offset}
        empty=${html`<${Empty} title="No message has this offset" />`} />
      <${Pager} query=${query} next=${next < end && { offset: next }} />`;
  }
  return html`<${Loaded} from=${useLoad(() => read(query), [query])}>${show}<//>`;
}

export default function Partition({ query }) {
  return html`
    <${Screen} title="Read by offset" about="A partition's messages in offset order. Reading does not consume or lease them.">
      <${Filters} action="Read">
        <${QueueField} value=${query.queue} required />
        <${Field} label="Partition" name="partition" value=${query.partition} placeholder="Default" />
        <${Field} label="From offset" name="offset" type="number" min="0" value=${query.offset} placeholder="Earliest" />
      <//>
      ${query.queue ? html`<${Records} query=${query} />` : html`<${Empty} title="Enter a queue and a partition" />`}
    <//>`;
}
