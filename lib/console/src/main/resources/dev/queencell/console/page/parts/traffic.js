// @ts-nocheck
// The figures of some queues, each with a line over the range of time that the address names.
import {
  Chart,
  MINUTE_MS,
  Strip,
  Tabs,
  Tile,
  Tiles,
  address,
  count,
  dateTime,
  duration,
  get,
  here,
  html,
  link,
  serverNow,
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

const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/** Up to the 90 days for which the broker keeps hours. */
const RANGES = {
  "1 h": HOUR_MS,
  "6 h": 6 * HOUR_MS,
  "24 h": DAY_MS,
  "7 days": 7 * DAY_MS,
  "30 days": 30 * DAY_MS,
  "90 days": 90 * DAY_MS,
};
const LONG_RANGE_POLL_MS = 5 * MINUTE_MS;

/** The last hour unless `spanMs` is longer. The broker chooses the width of a bucket. */
async function loadHistory(queue, spanMs = HOUR_MS) {
  const from = spanMs > HOUR_MS ? new Date(serverNow() - spanMs + MINUTE_MS).toISOString() : null;
  const { rows, backlog, timeRange, bucketMinutes } = await get("/api/v1/analytics/workload", {
    groupBy: "all",
    queue,
    from,
  });
  return { series: rows[0]?.series ?? [], backlog, now: timeRange.to, bucketMinutes };
}

const rangeTabs = (range) =>
  Object.keys(RANGES).map((title) => ({
    title,
    href: here({ range: title }),
    current: title === range,
  }));

/** Of the whole cluster, unless `queue` names one. */
export function Traffic({ queue, queues, groups }) {
  const range = Object.hasOwn(RANGES, address().query.range) ? address().query.range : "1 h";
  const spanMs = RANGES[range];
  const isLong = spanMs > HOUR_MS;
  const known = ({ data, error }) => (error ? null : data);
  const hour = known(useLoad(() => loadHistory(queue), [queue], HISTORY_POLL_MS));
  const long = useLoad(
    () => (isLong ? loadHistory(queue, spanMs) : null),
    [queue, range],
    LONG_RANGE_POLL_MS,
  );
  const history = isLong ? known(long) : hour;
  const minutes = history?.bucketMinutes ?? spanMs / HOUR_MS;
  const bucketMs = minutes * MINUTE_MS;
  const bucketOf = (time) => Math.floor(new Date(time) / bucketMs) * bucketMs;
  const steps = Math.floor(spanMs / bucketMs);
  const end = bucketOf(history?.now ?? serverNow());
  const times = Array.from({ length: steps + 1 }, (_, i) => end - (steps - i) * bucketMs);
  const byTime = new Map(history?.series.map((row) => [Date.parse(row.bucket), row]));
  // A bucket in which nothing happened has no row: its counts are 0, its samples unknown.
  const line = (name, field, idle) => ({
    name,
    values: times.map((time) => (history ? (byTime.get(time)?.[field] ?? idle) : null)),
  });
  const formatTime = (time) => dateTime(time).slice(spanMs < DAY_MS ? 11 : 5, 16);
  const chart = (title, lines, format) =>
    html`<${Chart} title="${title}, ${range}" times=${times} lines=${lines} format=${format} formatTime=${formatTime} />`;
  const rate = (field) => hour && perMinute(hour.series, field, hour.now);
  const held = (field) => sum(queues, ({ messages }) => messages[field]);
  // Of all queues, the dead-letter queues are counted themselves.
  const redriven = queue ? queues[0].redriven : 0;
  const dead = sum(queues, ({ deadLetters }) => deadLetters) + redriven;
  // The running bucket is not full: its own count would look like a fall.
  const endingIn = (now, { name, values }) => ({ name, values: values.with(-1, now) });
  function flow(name, field) {
    const values = line(name, field, 0).values.map((n) => n && n / minutes);
    return endingIn(rate(field), { name, values });
  }
  const samples = new Map(history?.backlog.map((row) => [bucketOf(row.bucket), row.pending]));
  const backlog = { name: "unacknowledged", values: times.map((time) => samples.get(time)) };
  const age = oldestUnread(groups);
  const ages = line("oldest delivered message", "maxLagMs");
  const knownAges = ages.values.filter((ms) => ms != null);
  const durationMs = (ms) => duration(ms && ms / 1000);
  return html`
    <${Tabs} label="Time range" tabs=${rangeTabs(range)} />
    ${long.error && html`<${Strip} tone="warn" title="This range could not be loaded">${long.error.message}<//>`}
    <${Tiles}>
      <${Tile} label="Messages in" value=${count(rate("pushMessages"))} note="per minute">
        ${chart("Messages in per minute", [flow("pushed", "pushMessages")])}
      <//>
      <${Tile} label="Messages out" value=${count(rate("popMessages"))} note="per minute">
        ${chart("Messages out per minute", [flow("delivered", "popMessages"), flow("failures", "failures")])}
      <//>
      <${Tile} label="Backlog" value=${count(held("pending"))}
        note="including ${count(held("processing"))} in flight${age > 0 ? `; oldest ${duration(age)}` : ""}">
        ${chart("Backlog", [endingIn(held("pending"), backlog)])}
      <//>
      <${Tile} label="Age at delivery" value=${durationMs(knownAges.length > 0 ? Math.max(...knownAges) : null)} note="maximum in ${range}">
        ${chart("Age at delivery", [ages], durationMs)}
      <//>
      <${Tile} label="Dead letters" value=${count(dead)} note=${redriven > 0 ? `stored in ${queues[0].redrivenTo}` : "stored"}
        tone=${dead > 0 ? "bad" : ""} href=${link("dead-letters", { queue })}>
        ${chart("New dead letters", [line("new", "deadLetters", 0)])}
      <//>
      <${Tile} label="Waiting consumers" value=${count(sum(groups, (group) => group.waitingConsumers))} note="now">
        ${chart("Waiting consumers", [line(queue ? "waiting" : "maximum per queue", "parkedCount")])}
      <//>
    <//>`;
}
