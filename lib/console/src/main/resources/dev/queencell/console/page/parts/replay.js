// @ts-nocheck
// Replaying many dead letters. The broker does the work; the page starts, shows and stops it.
import {
  Dialog,
  Field,
  POLL_MS,
  Strip,
  count,
  del,
  duration,
  get,
  html,
  notify,
  post,
  refresh,
  relative,
  serverNow,
  session,
  some,
  useEffect,
  useLoad,
  useRef,
  useState,
} from "../kit.js";
import { QueueField } from "./cluster.js";
import { destination } from "./queue-list.js";
import { groupName } from "./standing.js";

const JOBS = "/api/v1/dlq/replay";
const PER_SECOND = 100;
const RUNNING_POLL_MS = 1_000;
const ENDED_SHOWN = 2;
const ENDED_SHOWN_MS = 24 * 3_600_000;

export const causeText = (signature) =>
  signature == null ? "All causes" : signature || "No error message";

/** The dead letters that a filter or a replay covers. */
export const coverText = ({ signature, errorContains, consumerGroup }) =>
  causeText(signature) +
  (errorContains ? `, with “${errorContains}” in the error` : "") +
  (consumerGroup ? `, only of the group ${groupName(consumerGroup)}` : "");

export const AllGroups = () => html`
  <${Field} type="checkbox" name="allGroups" label="Replay to all groups"
    hint="Groups in which a message did not fail also process it again. To avoid that, choose another destination queue." />`;

/** A replay is a new message for every group, whichever group's dead letter it comes from. */
export function OtherGroups({ queue, group }) {
  const { data } = useLoad(() => get("/api/v1/analytics/dlq-signatures", { queue }));
  const failed = data?.groups.map((each) => each.group) ?? [];
  const others = failed.filter((name) => name !== group).map(groupName);
  return (
    failed.length > 1 &&
    html`
    <${Strip} tone="warn" title="${group ? "Other" : "Several"} groups have dead letters in ${queue}: ${others.join(", ")}">
      If the same messages failed in another group, that group also processes them again. It keeps any dead letters that this replay does not include. To avoid the redelivery, choose another destination queue.
    <//>`
  );
}

/** `filter` is { queue, consumerGroup, signature, errorContains }, and `n` letters match it; a search is not counted. */
export function ReplayAll({ filter, n = Infinity }) {
  const [{ perSecond, limit }, setValues] = useState({ perSecond: PER_SECOND });
  const wanted = Math.min(n, Number(limit) || n);
  const isCounted = wanted < Infinity;
  const start = async ({ perSecond, limit, toQueue, allGroups }, form) =>
    post(JOBS, {
      ...filter,
      perSecond: Number(perSecond),
      limit: Number(limit) || undefined,
      toQueue: toQueue.trim() ? await destination(toQueue, form) : undefined,
      allGroups: Boolean(allGroups),
    });
  return html`
    <${Dialog} title="Replay ${isCounted ? some(wanted, "dead letter") : "all matching dead letters"}" action="Start the replay" onSubmit=${start} onInput=${setValues}>
      <pre class="code">${coverText(filter)}</pre>
      <div class="fields">
        <${Field} label="Messages per second" name="perSecond" type="number" min="1" max="10000" required
          value=${PER_SECOND} hint=${isCounted && perSecond > 0 && `Takes about ${duration(Math.ceil(wanted / perSecond))}.`} />
        <${Field} label="Maximum messages to replay" name="limit" type="number" min="1" placeholder="All"
          hint="Replay a few first, to check that they now succeed." />
      </div>
      <${QueueField} label="Destination queue" name="toQueue" placeholder=${filter.queue} />
      <${AllGroups} />
      <${OtherGroups} queue=${filter.queue} group=${filter.consumerGroup} />
      <p>The replay continues if you close this page. Stopping it neither loses nor duplicates messages.</p>
    <//>`;
}

const TITLES = {
  running: "Replaying",
  done: "Replay done",
  stopped: "Replay stopped",
  failed: "Replay failed",
};

function Job({ job }) {
  const runs = job.state === "running";
  const stop = () => del(`${JOBS}/${job.job}`).then(refresh, (error) => notify(error.message));
  const notes = [
    coverText(job),
    job.toQueue ? `from ${job.queue} to ${job.toQueue}` : `in ${job.queue}`,
    job.skipped > 0 && `${count(job.skipped)} already replayed or deleted`,
    runs &&
      !job.waitsFor &&
      `${count(job.perSecond)} per second, about ${duration(Math.ceil(job.remaining / job.perSecond))} left`,
    job.waitsFor && `waiting: ${job.waitsFor}`,
    job.error,
    !runs && relative(job.endedAt),
  ];
  return html`
    <${Strip} tone=${job.waitsFor ? "warn" : { done: "good", failed: "bad" }[job.state]} role=${null}
      title="${TITLES[job.state]}: ${count(job.moved)} of ${count(job.total)}"
      actions=${runs && session.may("admin") && html`<button onClick=${stop}>Stop the replay</button>`}>
      ${runs && html`<progress aria-label="Replay" max=${job.total} value=${job.total - job.remaining} />`}
      <span class="quiet">${notes.filter(Boolean).join(" · ")}</span>
    <//>`;
}

/** The replays that run and the last that ended. The page refreshes when one ends. */
export function Replays({ queue }) {
  const endedBefore = useRef(null);
  const [everyMs, setEveryMs] = useState(POLL_MS);
  const { data, error } = useLoad(() => get(JOBS, { queue }), [queue], everyMs);
  const jobs = data?.jobs ?? [];
  const running = jobs.filter((job) => job.state === "running");
  const ended = jobs.filter(
    (job) => job.endedAt && serverNow() - new Date(job.endedAt) < ENDED_SHOWN_MS,
  );
  useEffect(() => {
    if (!data) return;
    const ids = ended.map((job) => job.job).join();
    if (ids !== (endedBefore.current ?? ids)) refresh();
    endedBefore.current = ids;
    setEveryMs(running.length > 0 ? RUNNING_POLL_MS : POLL_MS);
  }, [data]);
  return html`
    ${error && html`<${Strip} tone="warn" title="The progress of replays is unknown">${error.message}<//>`}
    ${[...running, ...ended.slice(0, ENDED_SHOWN)].map((job) => html`<${Job} key=${job.job} job=${job} />`)}`;
}
