// @ts-nocheck
// The limits of a plan, and a month's usage.
import { Empty, Field, Filters, Table, bytes, count, duration, html, sum } from "../kit.js";

/** Title, format, and the unit in which one types the limit. */
export const LIMITS = {
  monthly_msgs_quota: ["Messages per month", count],
  max_retained_bytes: ["Stored data", bytes, "bytes"],
  max_queues: ["Queues", count],
  max_partitions_per_queue: ["Partitions with a backlog, per queue", count],
  max_req_per_sec: ["Requests per second", count],
  max_msgs_per_sec: ["Messages per second", count],
  req_burst: ["Request burst size", count],
  msgs_burst: ["Message burst size", count],
  max_parked_pops: ["Concurrent long polls", count],
  max_groups: ["Consumer groups", count],
  max_message_groups: ["SQS FIFO message groups", count],
  max_open_messages: ["In-flight work-queue messages", count],
  max_schedules: ["Schedules", count],
  max_target_calls: ["Concurrent calls to targets (webhooks)", count],
  max_connections: ["Connections", count],
  max_bytes_per_sec: ["Data transfer per second", bytes, "bytes"],
  max_payload_bytes: ["Payload size", bytes, "bytes"],
  max_batch_items: ["Messages per push", count],
  max_retention_seconds: ["Maximum retention period", duration, "seconds"],
  default_retention_seconds: ["Default retention of completed messages", duration, "seconds"],
  max_idle_days: ["Idle days before an inactivity warning", count],
  max_dormant_days: ["Days from inactivity warning to closing", count],
};

/** The terms for which "unlimited" would not say what an empty value does. */
const WITHOUT_VALUE = {
  default_retention_seconds: "forever",
  max_idle_days: "never",
  max_dormant_days: "never",
};

export const FEATURES = {
  kv: "Key-value store",
  timers: "Timers",
  ephemeral: "Ephemeral queues",
  streams: "Streams",
  traces: "Traces",
  sqs: "SQS",
  targets: "Targets (webhooks)",
};

/** The terms of a plan are its limits and its features. */
export const TERMS = Object.keys({ ...LIMITS, ...FEATURES });
export const termTitle = (name) => FEATURES[name] ?? LIMITS[name][0];
export const planText = (plan, name) => termText(name, plan.limits[name] ?? plan.features[name]);

const ALWAYS_ENFORCED = [
  "monthly_msgs_quota",
  "max_retained_bytes",
  "max_payload_bytes",
  "max_batch_items",
  "max_target_calls",
  "default_retention_seconds",
  "max_idle_days",
  "max_dormant_days",
];

export const isOffInShadowMode = (name) => name in LIMITS && !ALWAYS_ENFORCED.includes(name);

/** The stock plans set these limits so high that storage always runs out first. */
const BOUNDED_BY_STORAGE = ["max_partitions_per_queue", "max_message_groups"];
const OUT_OF_REACH = 1_000_000_000;

export const isUnlimited = (name, value) =>
  value == null || (BOUNDED_BY_STORAGE.includes(name) && value >= OUT_OF_REACH);

export function termText(name, value) {
  if (FEATURES[name]) return value ? "on" : "off";
  if (isUnlimited(name, value)) return WITHOUT_VALUE[name] ?? "unlimited";
  return LIMITS[name][1](value);
}

/** The properties of a limit's `Field`, which takes each text of `termText`. */
export function limitField(name) {
  const [title, , unit] = LIMITS[name];
  const words = [...new Set([termText(name, null), "unlimited"])];
  return { label: unit ? `${title}, ${unit}` : title, name, type: "number", min: 0, words };
}

/** The value of a `limitField`: a number, or null for no limit. */
export const limitOf = (text) => (/^\d/.test(text) ? Number(text) : null);

export const thisMonth = () => new Date().toISOString().slice(0, 7);

export const MonthFilter = ({ month }) => html`
  <${Filters}><${Field} label="Month (UTC)" name="month" type="month" value=${month} /><//>`;

const KINDS = {
  push: "Pushes",
  txn: "Transactions",
  delivery: "Deliveries",
  configure: "Queue configuration",
  read: "Reads and acknowledgements",
};
const COUNTS = [
  ["msgs", "Messages", count],
  ["reqs", "Requests", count],
  ["bytes_in", "Data in", bytes],
  ["bytes_out", "Data out", bytes],
];
const countColumns = COUNTS.map(([name, title, format]) => ({
  title,
  kind: "number",
  cell: (row) => format(row[name]),
}));

/** The numbers of an invoice, by kind and by day. */
export function MonthUsage({ usage: { classes, days } }) {
  if (classes.length === 0) {
    return html`<${Empty} title="No usage in this month">Requests appear here within 30 seconds.<//>`;
  }
  const total = Object.fromEntries(
    COUNTS.map(([name]) => [name, sum(classes, (row) => row[name])]),
  );
  const kind = ({ op_class }) => (op_class ? (KINDS[op_class] ?? op_class) : html`<b>Total</b>`);
  return html`
    <${Table} label="Usage by operation" rows=${[...classes, total]} id=${(row) => row.op_class}
      columns=${[{ title: "Operation", kind: "wide", cell: kind }, ...countColumns]} />
    <details>
      <summary>By day</summary>
      <${Table} label="Usage by day" rows=${days} id=${(row) => row.day}
        columns=${[{ title: "Day", kind: "wide", cell: (row) => row.day }, ...countColumns]} />
    </details>`;
}
