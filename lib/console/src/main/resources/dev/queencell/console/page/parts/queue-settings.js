// @ts-nocheck
// A queue's options. Only changes are sent, so that unset options go on following their defaults.
import {
  Field,
  Form,
  Loaded,
  get,
  html,
  notify,
  refresh,
  route,
  session,
  useLoad,
  useState,
} from "../kit.js";
import { DELIVERIES, OPEN_DELIVERIES, isWorkQueue } from "./delivery.js";
import { configure } from "./queue-actions.js";

const FIRST_DELAY_MS = 1000;

/** By heading: name, label, default, and the choices of a word. */
const OPTIONS = {
  "Work queue": [
    ["delivery", "Delivery mode (FIFO or work queue)", "", OPEN_DELIVERIES],
    ["partitionConcurrency", "Maximum in flight per partition", 0],
    ["partitionRate", "Rate limit per partition, messages", 0],
    ["partitionRateSeconds", "Rate limit window, seconds", 1],
  ],
  Delivery: [
    ["leaseTime", "Lease (visibility timeout), seconds", 300],
    ["delayedProcessing", "Delivery delay, seconds", 0],
    ["windowBuffer", "Batching window, seconds", 0],
    ["minPopWaitTime", "Maximum wait for a full batch, ms", 0],
    ["priority", "Priority in multi-queue pops", 0],
    ["leaseDurability", "Lease durability", "strict", ["strict", "relaxed"]],
  ],
  Failures: [
    ["retryLimit", "Retry limit", 3],
    ["retryDelay", "Retry delay, ms", FIRST_DELAY_MS],
    ["retryDelayMax", "Maximum retry delay, ms", 60_000],
    [
      "retryLimitCounts",
      "Count towards the retry limit",
      "",
      [["", "not set"], "failures", "deliveries"],
    ],
    ["deadLetterQueue", "Keep dead letters", true],
  ],
  Retention: [
    ["retentionEnabled", "Enable retention", false],
    ["retentionSeconds", "Retention period, seconds", 0],
    ["completedRetentionSeconds", "Retention after completion, seconds", 0],
    ["maxWaitTimeSeconds", "Maximum message age, seconds", 0],
    ["ttl", "Time to live once due, seconds", 0],
    ["emptyPartitionSeconds", "Empty partition timeout, seconds", 0],
  ],
  Pushes: [
    ["maxSize", "Maximum backlog, messages", 0],
    ["backPressure", "Respond with 429 when full", false],
    ["dedupWindowSeconds", "Deduplication window, seconds", 3600],
    ["encryptionEnabled", "Encrypt payloads", false],
    ["namespace", "Namespace, for multi-queue pops", ""],
    ["task", "Task, for multi-queue pops", ""],
  ],
};

const ZERO_MEANS = {
  partitionConcurrency: "unlimited",
  partitionRate: "unlimited",
  retryDelayMax: "no exponential backoff",
  retentionSeconds: "forever",
  completedRetentionSeconds: "forever",
  maxWaitTimeSeconds: "unlimited",
  emptyPartitionSeconds: "the broker's default",
  ttl: "unlimited",
  maxSize: "unlimited",
  dedupWindowSeconds: "off",
};

const INT_MAX = 2 ** 31 - 1;

/** The API clamps most numbers instead of refusing them. Any other option takes 0 to `INT_MAX`. */
const RANGES = {
  partitionConcurrency: { max: 120_000 },
  partitionRate: { max: 1_000_000 },
  partitionRateSeconds: { min: 1, max: 86_400 },
  leaseTime: { min: 1, max: 86_400 },
  minPopWaitTime: { max: 60_000 },
  priority: { min: -INT_MAX - 1 },
  emptyPartitionSeconds: { max: 31_536_000 },
};

/** SQS has a visibility timeout of 0. */
const rangeOf = (name, isSqs) => ({
  min: 0,
  max: INT_MAX,
  ...RANGES[name],
  ...(isSqs && name === "leaseTime" && { min: 0 }),
});

const YES_NO = [
  ["true", "yes"],
  ["false", "no"],
];
const inWords = (value) => ({ true: "yes", false: "no", "": "none" })[value] ?? value;

/** The defaults that differ between queues. An emptied field returns to its default. */
const VARYING_DEFAULTS = {
  delivery:
    "chosen by each group's first pop. You can change a work queue's mode once its groups have no backlog",
  retentionEnabled: "set by the plan",
  completedRetentionSeconds: "set by the plan",
  retryLimit: "3, or 10 in the modes jobs and shared, or 12 with a target (webhook)",
  retryDelay: "1000, or 5000 with a target",
  retryDelayMax: "60000, or 3600000 with a target, or 0 once retryDelay is set",
};

/** Saves options. If they discard waiting messages, the form asks first. */
const saveOptions = (queue, options, { ask }) =>
  configure(queue, options, true).catch((error) => {
    if (error.code !== "would_discard") throw error;
    ask(`Not saved yet: ${error.message}.`, "Save and discard them");
    return configure(queue, options);
  });

/** The API derives either end of the backoff from the other, unless the call or the queue has both. */
function shownBackoff(sent, { retryDelay, retryDelayMax }) {
  if (sent.retryDelay != null && retryDelayMax > 0) return { retryDelayMax };
  const movesDelay = sent.retryDelayMax > 0 && retryDelay > 0 && retryDelay !== FIRST_DELAY_MS;
  return movesDelay ? { retryDelay } : {};
}

/** In an SQS queue, the redrive policy and the visibility timeout take their place. */
const NOT_IN_SQS = ["retryLimit", "retryDelay", "retryDelayMax", "retryLimitCounts"];
const FOR_WORK_QUEUES = ["partitionConcurrency", "partitionRate", "partitionRateSeconds"];
const FOR_SPAN = ["windowBuffer", "leaseDurability"];

/** Why an option can't be changed in a queue of this mode; null when it can. */
function obstacle(name, delivery) {
  if (isWorkQueue({ delivery }))
    return FOR_SPAN.includes(name) ? "Only in delivery mode span (cumulative acks)." : null;
  return FOR_WORK_QUEUES.includes(name) ? "Only in delivery modes jobs, shared and ordered." : null;
}

function Options({ name: queue, options: stored, hasGroups, isSqs, hasTarget }) {
  const options = {
    // The API names the mode span only if that was declared.
    delivery: hasGroups ? "span" : "",
    ...stored,
    // The API keeps dead letters while either of two options is on.
    deadLetterQueue: stored.deadLetterQueue || stored.dlqAfterMaxRetries,
  };
  const [{ delivery = options.delivery }, setTexts] = useState({});
  const textOf = (name, fallback) => String(options[name] ?? fallback);
  function valueOf(name, text, fallback) {
    // The API ignores `encryptionEnabled: false`, which some clients send by default.
    if (text === "" || (name === "encryptionEnabled" && text === "false")) return null;
    if (typeof fallback === "boolean") return text === "true";
    return typeof fallback === "string" ? text : Number(text);
  }
  async function save(_, form) {
    const { changes } = form;
    const all = Object.values(OPTIONS).flat();
    const changed = all.filter(([name]) => name in changes);
    if (changed.length === 0) return notify("Nothing was changed.");
    const sent = Object.fromEntries(
      changed.map(([name, , fallback]) => [name, valueOf(name, changes[name], fallback)]),
    );
    const { options: now, warning } = await saveOptions(
      queue,
      { ...shownBackoff(sent, options), ...sent, dlqAfterMaxRetries: sent.deadLetterQueue },
      form,
    );
    // Some defaults depend on other options.
    const followers = all
      .filter(([name]) => !(name in sent) && name in now && now[name] !== options[name])
      .map(([name, label]) => ` “${label}” is now ${inWords(now[name])}.`);
    const saved = `Saved ${changed.map(([, label]) => `“${label}”`).join(", ")}.${followers.join("")}`;
    notify(warning ? `${saved} Warning: ${warning}.` : saved);
    refresh();
  }
  // A value that the chosen mode refuses stays open, so that it can be reset in the same call.
  const isLocked = (name, fallback) =>
    obstacle(name, delivery) !== null && textOf(name, fallback) === String(fallback);
  const field = ([name, label, fallback, choices]) => html`
    <${Field} key=${name} name=${name} label=${label}
      value=${textOf(name, fallback)} hint=${obstacle(name, delivery) ?? `${name}, default ${VARYING_DEFAULTS[name] ?? inWords(fallback)}${name in ZERO_MEANS ? ` (0 = ${ZERO_MEANS[name]})` : ""}`}
      options=${typeof fallback === "boolean" ? YES_NO : name === "delivery" && hasGroups ? DELIVERIES : choices}
      ...${typeof fallback === "number" && { type: "number", ...rangeOf(name, isSqs) }}
      disabled=${!session.may("admin") || isLocked(name, fallback)} />`;
  const isOffered = ([name]) => !isSqs || hasTarget || !NOT_IN_SQS.includes(name);
  const cards = Object.entries(OPTIONS).map(
    ([title, own]) => html`
      <section class="card stack"><h2>${title}</h2><div class="fields">${own.filter(isOffered).map(field)}</div></section>`,
  );
  return session.may("admin")
    ? html`<${Form} action="Save changes" onSubmit=${save} onInput=${setTexts}>${cards}<//>`
    : cards;
}

export function Settings({ queue }) {
  const load = () => get(route`/api/v1/resources/queues/${queue.name}`, { partitionLimit: 1 });
  const detail = useLoad(load, [queue.name]);
  return html`<${Loaded} from=${detail}>${(data) => html`<${Options} ...${data} hasGroups=${queue.groups.length > 0} isSqs=${Boolean(queue.sqs)} hasTarget=${Boolean(queue.target)} />`}<//>`;
}
