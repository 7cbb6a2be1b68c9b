// The figures of some queues, each with a line of the last hour.
import {
  Chart,
  MINUTE_MS,
  Tile,
  Tiles,
  count,
  duration,
  get,
  html,
  link,
  sum,
  useLoad,
} from "../kit.js";
import { oldestUnread } from "./cluster.js";

/** History is a read of the database, and grows by the minute. */
export const HISTORY_POLL_MS = 30_000;

export const startOfMinute = (time) => Math.floor(new Date(time) / MINUTE_MS) * MINUTE_MS;

/** The mean of a count over the last whole minute and the one that runs at `now`. */
export function perMinute(series, name, now) {
  const since = startOfMinute(now) - MINUTE_MS;
  const recent = series.filter((row) => new Date(row.bucket) >= since);
  return (sum(recent, (row) => row[name]) * MINUTE_MS) / (new Date(now) - since);
}

async function loadHour(queue) {
  const { rows, timeRange } = await get("/api/v1/analytics/workload", { groupBy: "all", queue });
  return { series: rows[0]?.series ?? [], now: timeRange.to };
}

/** Of the whole cluster, unless `queue` names one. */
export function Traffic({ queue, queues, groups }) {
  const { data, error } = useLoad(() => loadHour(queue), [queue], HISTORY_POLL_MS);
  const hour = error ? null : data;
  const end = startOfMinute(hour?.now ?? Date.now());
  const times = Array.from({ length: 61 }, (_, i) => end - (60 - i) * MINUTE_MS);
  const byTime = new Map(hour?.series.map((row) => [Date.parse(row.bucket), row]));
  // A minute in which nothing happened has no row: its counts are 0, its samples unknown.
  const line = (name, field, idle) => ({
    name,
    values: times.map((time) => (hour ? (byTime.get(time)?.[field] ?? idle) : null)),
  });
  const chart = (lines, format) =>
    html`<${Chart} times=${times} lines=${lines} format=${format} />`;
  const rate = (field) => count(hour && perMinute(hour.series, field, hour.now));
  const held = (field) => sum(queues, ({ messages }) => messages[field]);
  const pushed = line("pushed", "pushMessages", 0);
  const delivered = line("delivered", "popMessages", 0);
  return html`
    <${Tiles}>
      <${Tile} label="In" value=${rate("pushMessages")} note="a minute">${chart([pushed])}<//>
      <${Tile} label="Out" value=${rate("popMessages")} note="a minute">
        ${chart([delivered, line("failed", "ackFailed", 0)])}
      <//>
      <${Tile} label="Backlog" value=${count(held("pending"))} note="${count(held("processing"))} under lease">
        ${chart([pushed, delivered])}
      <//>
      <${Tile} label="Oldest unread" value=${duration(oldestUnread(groups))} note="old">
        ${chart([line("longest wait at a pop", "maxLagMs")], (ms) => duration(ms && ms / 1000))}
      <//>
      <${Tile} label="Dead letters" value=${count(held("deadLetter"))} note="kept"
        tone=${held("deadLetter") > 0 ? "bad" : ""} href=${link("dead-letters", { queue })}>
        ${chart([line("new", "deadLetters", 0)])}
      <//>
      <${Tile} label="Waiting consumers" value=${count(sum(groups, (group) => group.waitingConsumers))} note="now">
        ${chart([line(queue ? "waiting" : "most at one queue", "parkedCount")])}
      <//>
    <//>`;
}
