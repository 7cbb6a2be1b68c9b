// @ts-nocheck
import {
  Badge,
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
  count,
  curl,
  duration,
  get,
  getExact,
  here,
  html,
  route,
  useLoad,
} from "../kit.js";
import { QueueLink } from "../parts/cluster.js";
import { Payload, preview } from "../parts/payload.js";
import { groupName } from "../parts/standing.js";

const PAGE = 100;
const EXAMPLE =
  '{"partitionId":"ID","transactionId":"ID","traceNames":["order-1"],"data":{"step":"paid"}}';

function Step({ step }) {
  const facts = {
    Time: step.created_at,
    Event: step.event_type,
    Group: groupName(step.consumer_group),
    Names: step.trace_names?.join(", "),
    "Deduplication id": step.transaction_id,
  };
  return html`
    <${Dialog} title="Trace event" drawer><${Facts} of=${facts} /><${Payload} title="Event data" json=${step.data} /><//>`;
}

/** Steps on a time line, oldest first. `first` began the trace, perhaps on an earlier page. */
export function Steps({ traces: steps, first = steps[0], overQueues }) {
  const timeOf = (step) => Date.parse(step.created_at);
  const since = (step) => timeOf(step) - timeOf(first);
  const tone = (step) => (step.event_type === "error" ? "bad" : "");
  const moment = (step) => html`
    +${duration(since(step) / 1000)}
    <div class="moment ${tone(step)}">
      <i style=${{ left: `${(100 * since(step)) / (since(steps.at(-1)) || 1)}%` }} />
    </div>`;
  const open = (step) =>
    html`<${Opens} class="link" dialog=${Step} of=${{ step }}><${When} at=${step.created_at} /><//>`;
  const columns = [
    { title: "Time", cell: open },
    overQueues && { title: "Timeline", kind: "wide", cell: moment },
    overQueues && {
      title: "Queue",
      cell: (step) => html`<${QueueLink} queue=${step.queue_name} />`,
    },
    { title: "Event", cell: (step) => html`<${Badge} tone=${tone(step)}>${step.event_type}<//>` },
    { title: "Event data", cell: (step) => preview(step.data) },
  ];
  return html`<${Table} label="Trace events" columns=${columns} rows=${steps} />`;
}

/** The API counts so many traces of a name. */
const TRACES_COUNTED = 10_000;

const atLeast = (row, number) => count(number) + (row.trace_count < TRACES_COUNTED ? "" : "+");

const NAME_COLUMNS = [
  { title: "Name", cell: ({ trace_name: name }) => html`<a href=${here({ name })}>${name}</a>` },
  { title: "Last event", cell: (row) => html`<${When} at=${row.last_seen} />` },
  { title: "Trace events", kind: "number", cell: (row) => atLeast(row, row.trace_count) },
  { title: "Messages", kind: "number", cell: (row) => atLeast(row, row.message_count) },
];

function Names({ names }) {
  const empty = html`
    <${Empty} title="No traces yet" command=${curl("/api/v1/traces", EXAMPLE)}>
      A consumer records a step with the ids of the message that it popped:
    <//>`;
  return html`<${Table} label="Trace names" columns=${NAME_COLUMNS} rows=${names} id=${(row) => row.trace_name} empty=${empty} />`;
}

async function loadTrace(name, page) {
  const load = (range) =>
    getExact(route`/api/v1/traces/by-name/${name}`, { order: "oldest", ...range });
  const found = await load(page);
  return { ...found, first: (page.offset > 0 ? await load({ limit: 1 }) : found).traces[0] };
}

export default function Traces({ query }) {
  const page = { limit: PAGE, offset: Number(query.offset ?? 0) };
  const loaded = useLoad(
    () => (query.name ? loadTrace(query.name, page) : get("/api/v1/traces/names", page)),
    [query],
  );
  const show = ({ traces, first, trace_names, total }) => html`
    ${traces ? html`<${Steps} traces=${traces} first=${first} overQueues />` : html`<${Names} names=${trace_names} />`}
    <${Pager} query=${query} next=${page.offset + PAGE < total && { offset: page.offset + PAGE }} />`;
  return html`
    <${Screen} title="Traces" about="Processing steps that consumers recorded, by trace name, across all queues.">
      <${Filters}><${Field} label="Name" name="name" value=${query.name} /><//>
      <${Loaded} from=${loaded}>${show}<//>
    <//>`;
}
