// @ts-nocheck
// The queues and groups of the cluster as they are now, worst first. The broker answers both lists
// from its cursors, so that polling them scans no messages.
import { Empty, Field, curl, get, html, link, sum, useLoad, usePoll } from "../kit.js";
import { keepsOrder } from "./delivery.js";
import { loadQueues } from "./queue-list.js";
import { atAlarm, severity, standingOf } from "./standing.js";
import { isOff, troubleOf } from "./target-standing.js";

function standingOfQueue({ paused, messages, deadLetters, target }, [worst]) {
  if (paused?.pops || paused?.pushes) return { tone: "warn", word: "Paused" };
  if (target && (target.state !== "healthy" || isOff(target))) return troubleOf(target);
  if (worst && severity(worst.standing) > 1) return worst.standing;
  if (deadLetters > 0) return { tone: "warn", word: "Dead letters" };
  if (worst) return worst.standing;
  return messages.pending > 0 ? { tone: "warn", word: "Never consumed" } : { word: "Empty" };
}

/** The messages that need a person: dead letters, and those behind a failing or long-held one. */
function stuck({ deadLetters, groups }) {
  const held = groups.filter(({ standing }) => standing.isStuck && severity(standing) > 1);
  return deadLetters + sum(held, (group) => (keepsOrder(atAlarm(group)) ? group.totalLag : 1));
}

/** The list of queues has only a target's host and state. */
async function withWholeTargets(queues) {
  if (!queues.some(({ target }) => target)) return queues;
  const { targets } = await get("/api/v1/resources/targets");
  const byQueue = new Map(targets.map((target) => [target.queue, target]));
  return queues.map((queue) => ({ ...queue, target: byQueue.get(queue.name) }));
}

async function loadCluster() {
  const [queues, groups] = await Promise.all([
    loadQueues().then(withWholeTargets),
    get("/api/v1/consumer-groups"),
  ]);
  const worse = (a, b) => severity(b.standing) - severity(a.standing);
  const byName = new Map(queues.map((queue) => [queue.name, queue]));
  for (const group of groups) group.standing = standingOf(group, byName.get(group.queueName));
  groups.sort((a, b) => worse(a, b) || b.totalLag - a.totalLag);
  const groupsOf = Map.groupBy(groups, (group) => group.queueName);
  for (const queue of queues) {
    queue.groups = groupsOf.get(queue.name) ?? [];
    queue.standing = standingOfQueue(queue, queue.groups);
  }
  queues.sort(
    (a, b) => stuck(b) - stuck(a) || worse(a, b) || b.messages.pending - a.messages.pending,
  );
  return { queues, groups };
}

export const useCluster = () => usePoll(loadCluster);

/** How long the oldest due message of some groups has waited; unknown without a group. */
export const oldestUnread = (groups) =>
  groups.length > 0 ? Math.max(...groups.map((group) => group.maxTimeLag)) : null;

export const matches = (name, wanted = "") => name.toLowerCase().includes(wanted.toLowerCase());

/** Quotes show the spaces around a name, which the API allows. */
export const QueueLink = ({ queue }) =>
  html`<a href=${link("queue", { queue })}>${queue === queue?.trim() ? queue : `“${queue}”`}</a>`;

export function QueueField(field) {
  const names = useLoad(loadQueues).data?.map((queue) => queue.name);
  return html`<${Field} label="Queue" name="queue" suggestions=${names} ...${field} />`;
}

const firstPush = () => curl("/api/v1/push", '{"items":[{"queue":"orders","payload":{"n":1}}]}');

export const NoQueues = () => html`
  <${Empty} title="No queues yet" command=${firstPush()}>
    A push creates its queue:
  <//>`;

/** The highest `partitionLimit` that the API takes. */
export const PARTITIONS_LISTED = 250;
