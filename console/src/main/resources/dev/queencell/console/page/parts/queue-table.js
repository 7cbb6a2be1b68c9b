import { MINUTE_MS, Table, bytes, count, duration, get, html, link, useLoad } from "../kit.js";
import { QueueLink, oldestUnread } from "./cluster.js";
import { State } from "./standing.js";
import { HISTORY_POLL_MS, perMinute, startOfMinute } from "./traffic.js";

async function loadRecent() {
  const from = new Date(startOfMinute(Date.now()) - 2 * MINUTE_MS).toISOString();
  const { series, timeRange } = await get("/api/v1/analytics/queue-ops", { from });
  return { byQueue: Map.groupBy(series, (row) => row.queueName), now: timeRange.to };
}

const deadLetters = ({ name, messages: { deadLetter } }) =>
  deadLetter > 0
    ? html`<a href=${link("dead-letters", { queue: name })}>${count(deadLetter)}</a>`
    : count(deadLetter);

export function QueueTable({ queues, empty }) {
  const { data, error } = useLoad(loadRecent, [], HISTORY_POLL_MS);
  const rate = (field) => (queue) =>
    data && !error ? count(perMinute(data.byQueue.get(queue.name) ?? [], field, data.now)) : null;
  const columns = [
    { title: "Queue", cell: (queue) => html`<${QueueLink} queue=${queue.name} />` },
    { title: "State", cell: (queue) => html`<${State} of=${queue.standing} />` },
    { title: "In/min", kind: "number", cell: rate("pushMessages") },
    { title: "Out/min", kind: "number", cell: rate("popMessages") },
    { title: "Backlog", kind: "number", cell: (queue) => count(queue.messages.pending) },
    { title: "Groups", kind: "number", cell: (queue) => count(queue.groups.length) },
    {
      title: "Oldest unread",
      kind: "number",
      cell: (queue) => duration(oldestUnread(queue.groups)),
    },
    { title: "Dead letters", kind: "number", cell: deadLetters },
    { title: "Stored", kind: "number", cell: (queue) => bytes(queue.retainedBytes) },
  ];
  return html`<${Table} label="Queues" columns=${columns} rows=${queues} empty=${empty} />`;
}
