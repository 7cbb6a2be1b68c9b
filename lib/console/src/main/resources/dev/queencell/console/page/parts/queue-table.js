// @ts-nocheck
import {
  MINUTE_MS,
  Table,
  bytes,
  count,
  duration,
  get,
  html,
  link,
  numbers,
  serverNow,
  useLoad,
} from "../kit.js";
import { QueueLink, oldestUnread } from "./cluster.js";
import { deadLettersText } from "./queue-list.js";
import { State } from "./standing.js";
import { HISTORY_POLL_MS, perMinute, startOfMinute } from "./traffic.js";

async function loadRecent() {
  const from = new Date(startOfMinute(serverNow()) - 2 * MINUTE_MS).toISOString();
  const { series, timeRange } = await get("/api/v1/analytics/queue-ops", { from });
  return { byQueue: Map.groupBy(series, (row) => row.queueName), now: timeRange.to };
}

const deadLetters = (queue) =>
  queue.deadLetters + queue.redriven > 0
    ? html`<a href=${link("dead-letters", { queue: queue.name })}>${deadLettersText(queue)}</a>`
    : count(0);

export function QueueTable({ queues, empty }) {
  const { data, error } = useLoad(loadRecent, [], HISTORY_POLL_MS);
  const rate = (field) => (queue) =>
    data && !error ? perMinute(data.byQueue.get(queue.name) ?? [], field, data.now) : null;
  const columns = [
    {
      title: "Queue",
      by: (queue) => queue.name,
      cell: (queue) => html`<${QueueLink} queue=${queue.name} />`,
    },
    {
      title: "State",
      by: (queue) => queue.standing.word,
      cell: (queue) => html`<${State} of=${queue.standing} />`,
    },
    numbers("In/min", rate("pushMessages")),
    numbers("Out/min", rate("popMessages")),
    numbers("Backlog", (queue) => queue.messages.pending),
    numbers("Groups", (queue) => queue.groups.length),
    numbers("Backlog age", (queue) => oldestUnread(queue.groups), duration),
    {
      ...numbers("Dead letters", (queue) => queue.deadLetters + queue.redriven),
      cell: deadLetters,
    },
    numbers("Stored", (queue) => queue.retainedBytes, bytes),
  ];
  return html`<${Table} label="Queues" columns=${columns} rows=${queues} empty=${empty} />`;
}
