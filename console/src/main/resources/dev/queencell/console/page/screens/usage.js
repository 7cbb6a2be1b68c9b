// @ts-nocheck
// The cluster's use against the limits of its plan, and the numbers of a month.
import {
  Facts,
  Loaded,
  Refresh,
  Screen,
  Section,
  Tile,
  Tiles,
  get,
  html,
  percent,
  sum,
  useLoad,
} from "../kit.js";
import { LIMITS, MonthFilter, MonthUsage, termText, termTitle, thisMonth } from "../parts/plan.js";

const NEAR = 0.8;
const BUSIEST = "Mean of the last hour's busiest minute";
const MEASURES = {
  monthly_msgs_quota: "Pushed and delivered this month",
  max_retained_bytes: "Measured about once a minute",
  max_queues: "Now",
  max_partitions_per_queue: "Of the queue with the most",
  max_req_per_sec: BUSIEST,
  max_msgs_per_sec: BUSIEST,
};

function busiest(rows, name) {
  const minutes = Object.values(Object.groupBy(rows, (row) => row.minute));
  return Math.max(0, ...minutes.map((kinds) => sum(kinds, (row) => row[name]))) / 60;
}

async function load(month) {
  const [overview, usage, { rows }, { queues }] = await Promise.all([
    get("/api/console/overview"),
    get("/api/console/usage", { month }),
    get("/api/console/usage", { hours: 1 }),
    // Without the broker only the numbers of queues are unknown.
    get("/api/v1/resources/queues").catch(() => ({})),
  ]);
  const used = {
    monthly_msgs_quota: overview.usage.msgs,
    max_retained_bytes: usage.retained_bytes,
    max_queues: queues?.length,
    max_partitions_per_queue: queues?.reduce((most, queue) => Math.max(most, queue.partitions), 0),
    max_req_per_sec: busiest(rows, "reqs"),
    max_msgs_per_sec: busiest(rows, "msgs"),
  };
  return { ...overview, limits: { ...overview.limits, ...overview.plan }, usage, used };
}

function Gauge({ name, used, limit }) {
  const [title, format] = LIMITS[name];
  const share = used == null || limit == null ? null : limit === 0 ? 1 : used / limit;
  const [tone, words] =
    share >= 1
      ? ["bad", ", limit reached"]
      : share >= NEAR
        ? ["warn", ", near the limit"]
        : ["", ""];
  return html`
    <${Tile} label=${title} value=${format(used)} tone=${tone} note=${limit == null ? "(no limit)" : `of ${format(limit)}${words}`}>
      ${share != null && html`<progress value=${share} aria-label="${percent(share)} of the limit" />`}
      <small class="quiet">${MEASURES[name]}</small>
    <//>`;
}

function otherLimits({ limits, features }) {
  const names = Object.keys(LIMITS).filter((name) => !MEASURES[name]);
  return {
    ...Object.fromEntries(names.map((name) => [LIMITS[name][0], termText(name, limits[name])])),
    Features:
      Object.keys(features)
        .filter((name) => features[name])
        .map(termTitle)
        .join(", ") || "queues only",
  };
}

export default function Usage({ query: { month = thisMonth() } }) {
  const loaded = useLoad(() => load(month), [month]);
  return html`
    <${Screen} title="Usage" actions=${html`<${Refresh} />`}
      about=${loaded.data && `Plan ${loaded.data.plan.code}. Requests and messages count when they pass the proxy.`}>
      <${Loaded} from=${loaded}>${(data) => html`
        <${Tiles}>
          ${Object.keys(MEASURES).map((name) => html`<${Gauge} name=${name} used=${data.used[name]} limit=${data.limits[name]} />`)}
        <//>
        <${Section} title="Usage in ${month}" actions=${html`<${MonthFilter} month=${month} />`}>
          <${MonthUsage} usage=${data.usage} />
        <//>
        <${Section} title="Other limits"><div class="card"><${Facts} of=${otherLimits(data)} /></div><//>`}
      <//>
    <//>`;
}
