// @ts-nocheck
// The cluster's use against the limits of its plan, and the numbers of a month.
import {
  Facts,
  Loaded,
  Refresh,
  Screen,
  Section,
  Strip,
  Tile,
  Tiles,
  count,
  get,
  html,
  percent,
  some,
  sum,
  usePoll,
} from "../kit.js";
import {
  LIMITS,
  MonthFilter,
  MonthUsage,
  isUnlimited,
  termText,
  termTitle,
  thisMonth,
} from "../parts/plan.js";

const NEAR = 0.8;
const BUSIEST = "Average over the busiest minute of the last hour";
const MEASURES = {
  monthly_msgs_quota:
    "Pushed and delivered this month. Saving a timer counts as a message, also when you edit it, and so does each run of a schedule",
  max_retained_bytes: "Measured about once a minute",
  max_queues: "Current count",
  max_partitions_per_queue: "Highest count in any queue. Fully consumed partitions do not count",
  max_req_per_sec: BUSIEST,
  max_msgs_per_sec: BUSIEST,
};

/** The API's word for each limit that can refuse a request. */
const REFUSED_FOR = {
  requests: "max_req_per_sec",
  messages: "max_msgs_per_sec",
  bytes: "max_bytes_per_sec",
  parked_pops: "max_parked_pops",
  queues: "max_queues",
  partitions: "max_partitions_per_queue",
  message_groups: "max_message_groups",
  open_messages: "max_open_messages",
  retention: "max_retention_seconds",
  storage: "max_retained_bytes",
  monthly: "monthly_msgs_quota",
};
const OTHER_REASONS = { size: "Request size", share: "Fair share of proxy capacity" };
const reasonTitle = (reason) =>
  REFUSED_FOR[reason] ? termTitle(REFUSED_FOR[reason]) : (OTHER_REASONS[reason] ?? reason);

/** A mean hides bursts, so the gauges alone can look well while requests are refused. */
function Refusals({ refusals }) {
  const reasons = Object.entries(refusals).sort(([, a], [, b]) => b - a);
  if (reasons.length === 0)
    return html`<p class="quiet">No request was refused in the last minute.</p>`;
  const total = sum(reasons, ([, n]) => n);
  return html`
    <${Strip} tone="bad" role=${null} title="${some(total, "request")} refused in the last minute">
      ${reasons.map(([reason, n]) => `${reasonTitle(reason)}: ${count(n)}`).join(" · ")}
    <//>`;
}

/** A quota refuses while its block is in force. Of any other limit, only the last minute tells. */
function refuses({ blocks, recent_refusals }, name) {
  const reasons = Object.entries({ ...recent_refusals, ...blocks });
  return reasons.some(([reason, refusing]) => refusing && REFUSED_FOR[reason] === name);
}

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
    max_partitions_per_queue: overview.partitions_per_queue,
    max_req_per_sec: busiest(rows, "reqs"),
    max_msgs_per_sec: busiest(rows, "msgs"),
  };
  return { ...overview, limits: { ...overview.limits, ...overview.plan }, usage, used };
}

function Gauge({ name, used, limit, isRefusing }) {
  const [title, format] = LIMITS[name];
  const share = used == null || isUnlimited(name, limit) ? null : limit === 0 ? 1 : used / limit;
  const [tone, words] = isRefusing
    ? ["bad", ", refusing requests"]
    : share >= 1
      ? ["bad", ", limit reached"]
      : share >= NEAR
        ? ["warn", ", near the limit"]
        : ["", ""];
  return html`
    <${Tile} label=${title} value=${format(used)} tone=${tone} note=${isUnlimited(name, limit) ? "(no limit)" : `of ${format(limit)}${words}`}>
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
  const loaded = usePoll(() => load(month), [month]);
  return html`
    <${Screen} title="Usage" actions=${html`<${Refresh} />`}
      about=${loaded.data && `Plan ${loaded.data.plan.code}. Requests and messages are counted at the proxy.`}>
      <${Loaded} from=${loaded}>${(data) => html`
        <${Refusals} refusals=${data.recent_refusals} />
        <${Tiles}>
          ${Object.keys(MEASURES).map(
            (name) => html`<${Gauge} name=${name} used=${data.used[name]} limit=${data.limits[name]}
            isRefusing=${refuses(data, name)} />`,
          )}
        <//>
        <${Section} title="Usage in ${month}" actions=${html`<${MonthFilter} month=${month} />`}>
          <${MonthUsage} usage=${data.usage} />
        <//>
        <${Section} title="Other limits"><div class="card"><${Facts} of=${otherLimits(data)} /></div><//>`}
      <//>
    <//>`;
}
