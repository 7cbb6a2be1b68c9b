// @ts-nocheck
// Why a group stands still, in a sentence, and what to do about it. The broker decides what is an alarm.
import {
  Badge,
  Strip,
  duration,
  html,
  link,
  relative,
  serverNow,
  session,
  some,
  upcoming,
} from "../kit.js";
import { QUEUE_MODE, isWorkQueue, keepsOrder } from "./delivery.js";
import { Interventions, callerText } from "./interventions.js";
import { sourcesText } from "./queue-list.js";
import { standingOfTarget } from "./target-standing.js";

export const groupName = (name) => (name === QUEUE_MODE ? "(default group)" : name);

/** Consumers count as active for so long after a pop or an acknowledgement. */
const ACTIVE_MS = 60_000;
const isRecent = (time) => Boolean(time) && serverNow() - new Date(time) < ACTIVE_MS;

export const hasConsumers = ({ waitingConsumers, leasedPartitions, lastPopAt, lastAckAt }) =>
  waitingConsumers > 0 || leasedPartitions > 0 || isRecent(lastPopAt) || isRecent(lastAckAt);

const LONG_JOB_SECONDS = 300;

const times = (n) => (n === 1 ? "once" : some(n, "time"));
const headOf = (group) =>
  `${keepsOrder(group) ? "the first message" : `message #${group.head.offset}`} of partition ${group.head.partition}`;
const behind = (group) =>
  `The backlog is ${some(group.totalLag, "message")}; the oldest has waited ${duration(group.maxTimeLag)}.`;

export const pauserText = (pauser) =>
  pauser ? `Paused ${relative(pauser.at)} by ${callerText(pauser)}.` : "";

function consuming(group) {
  if (!group.alarm) {
    return { tone: "good", word: "Consuming", why: "Consumers are receiving messages." };
  }
  return {
    tone: "warn",
    word: "Lagging",
    why: `Consumers are receiving messages, but have not caught up. ${behind(group)}`,
    advice: keepsOrder(group)
      ? "Pop larger batches, or add consumers: up to one per partition."
      : "Add workers: any number of them can share a partition.",
  };
}

function retrying(group) {
  const { attempts, failures, retryAt, holder } = group.head;
  const why = [
    `Consumers have failed to process ${headOf(group)}, ${keepsOrder(group) ? "which blocks the messages behind it" : "which blocks no other message"}.`,
    failures > 0 ? `It failed ${times(failures)}.` : `It was delivered ${times(attempts)}.`,
    retryAt ? `The next attempt is due ${upcoming(retryAt)}.` : "",
    holder ? `It is now leased to ${callerText(holder)}.` : "",
  ].join(" ");
  const advice =
    failures > 0
      ? `The ${keepsOrder(group) ? "partition is unblocked" : "retries stop"} when the message reaches the queue's retry limit.`
      : "The consumer may be crashing on this message, or need a longer lease.";
  return {
    tone: keepsOrder(group) ? "bad" : "warn",
    word: "Failing",
    why,
    advice: group.lastError
      ? advice
      : `${advice} No error message was reported: check the consumer's log.`,
    showsHead: true,
    isStuck: true,
  };
}

function leased(group) {
  const acknowledges = isRecent(group.lastAckAt);
  const { holder } = group.head;
  if (acknowledges && !group.alarm) return consuming(group);
  return {
    tone: group.alarm ? "warn" : "",
    word: "Awaiting ack",
    why: `A consumer has leased ${headOf(group)} and has not acknowledged it. The partition is blocked for this group until the lease expires ${upcoming(group.head.leaseExpiresAt)}.${holder ? ` The lease holder is ${callerText(holder)}.` : ""}`,
    advice: acknowledges
      ? "Other messages are being acknowledged. If this partition stays blocked, its consumer is hung; otherwise the consumers are too slow."
      : "Check whether that consumer is hung, has crashed, or never acknowledges.",
    showsHead: true,
    isStuck: true,
  };
}

/** A work queue's oldest job is in flight or waits for its second attempt. */
function underWay(group) {
  const { leaseExpiresAt, retryAt, holder } = group.head;
  const why = leaseExpiresAt
    ? `A consumer is processing ${headOf(group)}. The lease expires ${upcoming(leaseExpiresAt)}.${holder ? ` The lease holder is ${callerText(holder)}.` : ""}`
    : `The first attempt at ${headOf(group)} failed. The retry is due ${retryAt ? upcoming(retryAt) : "now"}.`;
  return { word: leaseExpiresAt ? "In flight" : "Retrying", why, showsHead: true, isStuck: true };
}

const longJob = ({ head, longestJob: { partition, offset, seconds, holder } }) => ({
  tone: "warn",
  word: "Long job",
  why: `Message #${offset} of partition ${partition} has been in flight for ${duration(seconds)}.${holder ? ` The lease holder is ${callerText(holder)}.` : ""}`,
  advice: "If its handler is hung, restart that worker, and give its jobs a time limit.",
  ...(partition === head.partition && offset === head.offset && { showsHead: true, isStuck: true }),
});

/** The oldest job is in order, and others have waited long behind it. */
const waitingBehind = (group, oldest) => ({
  ...oldest,
  tone: "warn",
  word: "Lagging",
  why: `Due messages have waited for a minute or more, in a backlog of ${some(group.totalLag, "message")}. ${oldest.why}`,
  advice: keepsOrder(group)
    ? "A partition's messages are processed in order. Spread them over more partitions, or speed up the workers."
    : "Add workers: any number of them can share a partition.",
});

function caughtUp(group, { messages, redriven, redrivenTo }) {
  const skipped = group.state === "Dead" && group.subscriptionMode === "new" && messages.total > 0;
  if (skipped && group.name !== QUEUE_MODE) {
    return {
      word: "No new messages",
      why: `The group started at the end of the queue ${relative(group.subscriptionCreatedAt)}, and has had nothing to read since.`,
      advice: "To get the earlier messages, reset the group's offsets to the earliest message.",
    };
  }
  return {
    tone: "good",
    word: "Up to date",
    why: "This group has no backlog.",
    advice:
      redriven > 0
        ? `Its dead-letter queue ${redrivenTo} holds ${some(redriven, "message")}.`
        : messages.deadLetter > 0 && `The queue has ${some(messages.deadLetter, "dead letter")}.`,
  };
}

const BY_REASON = {
  consuming,
  retrying,
  leased,
  paused: ({ pausedBy, pauser, waitingConsumers }) => ({
    tone: "warn",
    word: "Paused",
    why: `Pops are paused for ${pausedBy === "cell" ? "all tenants" : "this queue"}, so consumers receive no messages.${pausedBy !== "cell" && waitingConsumers === 0 ? " No consumer is polling either." : ""} ${pauserText(pauser)}`,
    advice:
      pausedBy === "cell"
        ? "The operator can resume pops on the Cell page."
        : "An admin can choose Resume on the queue's page.",
  }),
  delayed: (group) => ({
    word: "Delayed",
    why:
      new Date(group.head.dueAt) > serverNow()
        ? `${group.alarm ? "In addition," : "No message is due:"} ${headOf(group)} is delayed, and becomes due ${upcoming(group.head.dueAt)}.`
        : `The batching window (windowBuffer) delays ${headOf(group)} to collect a larger batch.`,
    advice: "No action is needed. The delay was set by the push or by the queue's settings.",
    showsHead: true,
  }),
  limited: (group) => ({
    tone: group.alarm ? "warn" : "",
    word: "Throttled",
    why: `Partition ${group.head.partition} has reached a concurrency or rate limit, with ${some(group.leasedMessages, "message")} in flight in the whole group. ${behind(group)}`,
    advice:
      "More workers will not help. Check the per-partition limits in the queue's settings. The plan also limits the messages in flight.",
    showsHead: true,
  }),
  no_consumer: (group) => ({
    tone: "bad",
    word: "No consumer",
    why: `No consumer is polling${group.lastPopAt ? `: the last pop was ${relative(group.lastPopAt)}` : ""}. ${behind(group)}`,
    advice: "Start the consumer, and check its API key, queue name and group name.",
  }),
  caught_up: caughtUp,
};

/** A redrive reads a dead-letter queue as its default group, which then stays without a consumer. */
const holdingDeadLetters = ({ totalLag }, { sources }) => ({
  tone: "warn",
  word: "Dead letters",
  why: `This dead-letter queue of ${sourcesText(sources)} holds ${some(totalLag, "message")}.`,
  advice: "Fix the cause, and redrive them on the page “Dead letters”.",
});

const WITHOUT_QUEUE = {
  tone: "warn",
  word: "No such queue",
  why: "The group is subscribed to a queue that has never received a push.",
  advice: "Check that the consumer and the producer use the same queue name.",
};

/** A group's row with the facts of the partition that raises its alarm, or of a job that keeps failing. */
export function atAlarm(row) {
  const { failingJob: head, alarm } = row;
  return head && (!alarm || alarm === "behind")
    ? { ...row, head, lastError: head.lastError, reason: "retrying", alarm: "failing" }
    : { ...row, ...row.alarmAt };
}

/** { tone, word, why, advice } for a row of /consumer-groups, and its queue if that exists. */
export function standingOf(row, queue) {
  if (!queue) return WITHOUT_QUEUE;
  const group = atAlarm(row);
  const ofWorkers = standingOfWorkers(group, queue);
  return isOfTarget(group, queue) ? standingOfTarget(queue.target, group, ofWorkers) : ofWorkers;
}

/** A target reads as consumers without a group do. */
export const isOfTarget = (group, queue) => Boolean(queue.target) && group.name === QUEUE_MODE;

function standingOfWorkers(group, queue) {
  if (queue.isDeadLetterQueue && group.name === QUEUE_MODE && group.reason === "no_consumer")
    return holdingDeadLetters(group, queue);
  if (!group.alarm && group.longestJob?.seconds >= LONG_JOB_SECONDS) return longJob(group);
  const byReason = BY_REASON[group.reason] ?? consuming;
  const isJob = isWorkQueue(group) && ["leased", "retrying", "delayed"].includes(group.reason);
  if (!isJob || group.alarm === "failing") return byReason(group, queue);
  const oldest = group.reason === "delayed" ? byReason(group) : underWay(group);
  return group.alarm ? waitingBehind(group, oldest) : oldest;
}

export const severity = ({ tone }) => ({ bad: 3, warn: 2, good: 0 })[tone] ?? 1;

export const State = ({ of }) => html`<${Badge} tone=${of.tone}>${of.word}<//>`;

export const groupLink = (group) => link("group", { group: group.name, queue: group.queueName });

/** Says so where the error is of another message than `head`. */
export function LastError({ error: { message, partition, offset }, head }) {
  const isOfHead = partition === head.partition && offset === head.offset;
  return html`
    <pre class="error-text" aria-label="Last error">${!isOfHead && `Error of another message (${partition} #${offset}): `}${message}</pre>`;
}

export function Why({ group: row }) {
  const group = atAlarm(row);
  const { why, advice, error, showsHead, isStuck } = group.standing;
  const { partition, offset } = group.head ?? {};
  const lastError = group.head?.lastError ?? group.lastError;
  const place = { queue: group.queueName, partition };
  const head = session.may("consume")
    ? html`<a href=${link("partition", { ...place, offset })}>Show the message</a>`
    : html`<a href=${link("messages", place)}>Show the partition</a>`;
  return html`
    <p>${why}</p>
    ${error ? html`<pre class="error-text" aria-label="Last error">${error}</pre>` : lastError && html`<${LastError} error=${lastError} head=${group.head} />`}
    <p class="quiet">${advice} ${showsHead && head}</p>
    ${isStuck && html`<div class="actions interventions"><${Interventions} group=${group} head=${group.head} /></div>`}`;
}

export const Standing = ({ group, actions }) => html`
  <${Strip} tone=${group.standing.tone} role=${null} actions=${actions}
    title="${groupName(group.name)}: ${group.standing.word}">
    <${Why} group=${group} />
  <//>`;
