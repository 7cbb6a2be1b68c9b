// Why a group stands still, in a sentence, and what to do about it.
import { Badge, Strip, duration, html, link, relative, some } from "../kit.js";

export const QUEUE_MODE = "__QUEUE_MODE__";
export const groupName = (name) => (name === QUEUE_MODE ? "(no group)" : name);

/** Work on a message that has waited longer counts as slow. */
const SLOW_SECONDS = 60;

const headOf = ({ head }) => `the first message of partition ${head.partition}`;
const behind = (group) =>
  `The backlog is ${some(group.totalLag, "message")}; the oldest has waited ${duration(group.maxTimeLag)}.`;

function consuming(group) {
  if (group.maxTimeLag < SLOW_SECONDS) {
    return { tone: "good", word: "Working", why: "Consumers take messages." };
  }
  return {
    tone: "warn",
    word: "Behind",
    why: `Consumers take messages, and have not caught up. ${behind(group)}`,
    advice: "Pop larger batches, or add consumers: each partition keeps one consumer busy.",
  };
}

const retrying = (group) => ({
  tone: "bad",
  word: "Failing",
  why: `Consumers do not complete ${headOf(group)}, and the rest of the partition waits behind it. It was delivered ${some(group.head.attempts, "time")} and failed ${some(group.head.failures, "time")}.${group.head.retryAt ? ` The next attempt is ${relative(group.head.retryAt)}.` : ""}`,
  advice:
    group.head.failures > 0
      ? "Look at the message and at the consumer's log. The partition goes on when the queue's retry limit is reached."
      : "The consumer may crash on the message, or need longer than its lease. Look at its log, or raise the queue's lease time.",
  showsHead: true,
});

function leased(group) {
  if (group.head.attempts > 1) return retrying(group);
  const acknowledges =
    group.lastAckAt && Date.now() - new Date(group.lastAckAt) < SLOW_SECONDS * 1000;
  const isSlow = group.maxTimeLag >= SLOW_SECONDS;
  if (acknowledges && !isSlow) return consuming(group);
  return {
    tone: isSlow ? "warn" : "",
    word: "Held",
    why: `A consumer holds ${headOf(group)} and has not acknowledged it. Nobody else gets this partition until the lease ends ${relative(group.head.leaseExpiresAt)}.`,
    advice: acknowledges
      ? "Other messages are acknowledged. If this partition stays here, its consumer hangs; otherwise the consumers are too slow."
      : "Check whether that consumer hangs, has died, or forgets to acknowledge.",
    showsHead: true,
  };
}

function caughtUp(group, { messages }) {
  const skipped = group.state === "Dead" && group.subscriptionMode === "new" && messages.total > 0;
  if (skipped && group.name !== QUEUE_MODE) {
    return {
      word: "Nothing new",
      why: `The group began at the end of the queue ${relative(group.subscriptionCreatedAt)}, and has had nothing to read since.`,
      advice: "To get the earlier messages, move the group to the start.",
    };
  }
  return {
    tone: "good",
    word: "Up to date",
    why: "No message waits for this group.",
    advice: messages.deadLetter > 0 && `The queue has ${some(messages.deadLetter, "dead letter")}.`,
  };
}

const BY_REASON = {
  consuming,
  retrying,
  leased,
  paused: ({ pausedBy }) => ({
    tone: "warn",
    word: "Paused",
    why: `Pops are paused for ${pausedBy === "cell" ? "the whole cell" : "this queue"}, so consumers get nothing.`,
    advice:
      pausedBy === "cell"
        ? "The operator resumes them on the screen Cell."
        : "An admin resumes them on the queue's screen.",
  }),
  delayed: (group) => ({
    word: "Delayed",
    why: `Nothing is due: ${headOf(group)} is delayed, and becomes due ${relative(group.head.dueAt)}.`,
    advice: "Wait. The delay comes from the push or from the queue's settings.",
    showsHead: true,
  }),
  no_consumer: (group) => ({
    tone: "bad",
    word: "No consumer",
    why: `No consumer asks for messages${group.lastPopAt ? `: the last pop was ${relative(group.lastPopAt)}` : ""}. ${behind(group)}`,
    advice: "Start the consumer, and check its key and the names of its queue and group.",
  }),
  caught_up: caughtUp,
};

const WITHOUT_QUEUE = {
  tone: "warn",
  word: "No such queue",
  why: "The group reads a queue to which nothing was ever pushed.",
  advice: "Compare the queue's name in the consumer and in the producer.",
};

/** { tone, word, why, advice } for a row of /consumer-groups, and its queue if that exists. */
export const standingOf = (group, queue) =>
  queue ? (BY_REASON[group.reason] ?? consuming)(group, queue) : WITHOUT_QUEUE;

export const severity = ({ tone }) => ({ bad: 3, warn: 2, good: 0 })[tone] ?? 1;

export const State = ({ of }) => html`<${Badge} tone=${of.tone}>${of.word}<//>`;

export const groupLink = (group) => link("group", { group: group.name, queue: group.queueName });

export function Why({ group }) {
  const { why, advice, showsHead } = group.standing;
  const messages = link("messages", { queue: group.queueName, partition: group.head?.partition });
  return html`
    <p>${why}</p>
    <p class="quiet">${advice} ${showsHead && html`<a href=${messages}>Show the partition</a>`}</p>`;
}

export const Standing = ({ group, actions }) => html`
  <${Strip} tone=${group.standing.tone} role=${null} actions=${actions}
    title="${groupName(group.name)}: ${group.standing.word}">
    <${Why} group=${group} />
  <//>`;
