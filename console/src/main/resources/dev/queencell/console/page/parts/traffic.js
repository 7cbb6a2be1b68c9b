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
  const { rows, backlog, timeRange } = await get("/api/v1/analytics/workload", {
    groupBy: "all",
    queue,
  });
  return { series: rows[0]?.series ?? [], backlog, now: timeRange.to };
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
  const rate = (field) => hour && perMinute(hour.series, field, hour.now);
  const held = (field) => sum(queues, ({ messages }) => messages[field]);
  // The running minute is not full: its own count would look like a fall.
  const endingIn = (now, { name, values }) => ({ name, values: values.with(-1, now) });
  const flow = (name, field) => chart([endingIn(rate(field), line(name, field, 0))]);
  const samples = new Map(hour?.backlog.map((row) => [Date.parse(row.bucket), row.pending]));
  const backlog = { name: "not completed", values: times.map((time) => samples.get(time)) };
  return html`
    <${Tiles}>
      <${Tile} label="In" value=${count(rate("pushMessages"))} note="a minute">
        ${flow("pushed", "pushMessages")}
      <//>
      <${Tile} label="Out" value=${count(rate("popMessages"))} note="a minute">
        ${flow("delivered", "popMessages")}
      <//>
      <${Tile} label="Backlog" value=${count(held("pending"))}
        note="with ${count(held("processing"))} under lease">
        ${chart([endingIn(held("pending"), backlog)])}
      <//>
      <${Tile} label="Oldest unread" value=${duration(oldestUnread(groups))}>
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
