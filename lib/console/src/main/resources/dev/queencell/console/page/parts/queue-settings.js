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
  requireUnchanged,
  route,
  session,
  useLoad,
  useRef,
  useState,
  valuesOf,
} from "../kit.js";
import { DELIVERIES, OPEN_DELIVERIES, isWorkQueue } from "./delivery.js";
import { deliveryOf, modeChangeQuestion, valuesOfGroups } from "./group-options.js";
import { configure } from "./queue-actions.js";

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
    ["retryDelay", "Retry delay, ms", 1000],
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
  retryLimitCounts: "failures, and leases that keep expiring",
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

/** The options whose value in force can differ between groups while the queue sets none. */
const OF_GROUPS = ["delivery", "retryLimit", "retryDelay", "retryDelayMax"];

/** In an SQS queue, the redrive policy and the visibility timeout take their place. */
const RETRIES = ["retryLimit", "retryDelay", "retryDelayMax", "retryLimitCounts"];
const FOR_WORK_QUEUES = ["partitionConcurrency", "partitionRate", "partitionRateSeconds"];
const FOR_SPAN = ["windowBuffer", "leaseDurability"];

/** Why an option can't be changed in a queue whose groups have these modes; null when it can. */
function obstacle(name, modes) {
  if (FOR_SPAN.includes(name) && modes.some((delivery) => isWorkQueue({ delivery })))
    return "Only in delivery mode span (cumulative acks).";
  return FOR_WORK_QUEUES.includes(name) && modes.includes("span")
    ? "Only in delivery modes jobs, shared and ordered."
    : null;
}

const loadDetail = (queue) => get(route`/api/v1/resources/queues/${queue}`, { partitionLimit: 1 });

/** The options of a queue's detail, with "" for a mode or a retry option that only has its default. */
function ownOptions({ options, explicitOptions }) {
  const unset = ["delivery", ...RETRIES].filter((name) => !explicitOptions.includes(name));
  return { ...options, ...Object.fromEntries(unset.map((name) => [name, ""])) };
}

function valueOf(name, text, fallback) {
  // The API ignores `encryptionEnabled: false`, which some clients send by default.
  if (text === "" || (name === "encryptionEnabled" && text === "false")) return null;
  if (typeof fallback === "boolean") return text === "true";
  return typeof fallback === "string" ? text : Number(text);
}

/** Saves the fields that have changed, and returns the notice. */
async function saveChanges({ name: queue, groups }, detail, form) {
  const { changes, ask } = form;
  const all = Object.values(OPTIONS).flat();
  const changed = all.filter(([name]) => name in changes);
  if (changed.length === 0) return "Nothing was changed.";
  const question = changes.delivery && modeChangeQuestion(groups, changes.delivery);
  if (question) ask(question, "Change their mode");
  // The form may have filled this one in, only because it was not set.
  if ("retryDelayMax" in changes) {
    const [shown, current] = [detail, await loadDetail(queue)].map(ownOptions);
    requireUnchanged("The maximum retry delay", shown.retryDelayMax, current.retryDelayMax);
  }
  const sent = Object.fromEntries(
    changed.map(([name, , fallback]) => [name, valueOf(name, changes[name], fallback)]),
  );
  const { options: now, warning } = await saveOptions(
    queue,
    { ...sent, dlqAfterMaxRetries: sent.deadLetterQueue },
    form,
  );
  // Some defaults depend on other options.
  const followers = all
    .filter(([name]) => !(name in sent) && name in now && now[name] !== detail.options[name])
    .map(([name, label]) => ` “${label}” is now ${inWords(now[name])}.`);
  const saved = `Saved ${changed.map(([, label]) => `“${label}”`).join(", ")}.${followers.join("")}`;
  return warning ? `${saved} Warning: ${warning}.` : saved;
}

/**
 * A delay without a maximum turns the exponential backoff off. So while the user types a delay, an
 * unset maximum shows the one in force, until the user changes it. Returns the input handler.
 */
function useBackoffMaximum({ options, explicitOptions }) {
  const filled = useRef("");
  const isAtStake = !explicitOptions.includes("retryDelayMax") && options.retryDelayMax > 0;
  if (!isAtStake) filled.current = "";
  return ({ target: { name, form } }) => {
    if (name !== "retryDelay" || !isAtStake) return;
    const maximum = form.elements.retryDelayMax;
    if (maximum.value !== filled.current) return;
    const { retryDelay } = valuesOf(form);
    filled.current = retryDelay && String(Math.max(options.retryDelayMax, Number(retryDelay) || 0));
    maximum.value = filled.current;
  };
}

function Options({ queue, detail }) {
  const { groups, sqs, target } = queue;
  const own = ownOptions(detail);
  const [{ delivery = own.delivery }, setTexts] = useState({});
  const followDelay = useBackoffMaximum(detail);
  const modes = delivery
    ? [delivery]
    : (groups.length > 0 ? groups : [detail.options]).map(deliveryOf);
  const save = (_, form) => saveChanges(queue, detail, form).then(notify).finally(refresh);
  function hint(name, fallback) {
    const isUnset = OF_GROUPS.includes(name) && own[name] === "";
    const inForce = isUnset && (valuesOfGroups(name, groups) || detail.options[name]?.toString());
    return html`
      ${inForce && html`<b>In force: ${inForce}</b><br />`}
      ${name}, default ${VARYING_DEFAULTS[name] ?? inWords(fallback)}${name in ZERO_MEANS ? ` (0 = ${ZERO_MEANS[name]})` : ""}`;
  }
  const textOf = (name, fallback) => String(own[name] ?? fallback);
  // A value that the chosen mode refuses stays open, so that it can be reset in the same call.
  const isLocked = (name, fallback) =>
    obstacle(name, modes) !== null && textOf(name, fallback) === String(fallback);
  // A mode that is set can't be unset once a group has popped.
  const keepsMode = own.delivery && groups.length > 0;
  const field = ([name, label, fallback, choices]) => html`
    <${Field} key=${name} name=${name} label=${label} placeholder=${RETRIES.includes(name) && !choices ? "not set" : null}
      value=${textOf(name, fallback)} hint=${obstacle(name, modes) ?? hint(name, fallback)}
      options=${typeof fallback === "boolean" ? YES_NO : name === "delivery" && keepsMode ? DELIVERIES : choices}
      ...${typeof fallback === "number" && { type: "number", ...rangeOf(name, Boolean(sqs)) }}
      disabled=${!session.may("admin") || isLocked(name, fallback)} />`;
  const isOffered = ([name]) =>
    !sqs || (name !== "delivery" && (target || !RETRIES.includes(name)));
  const cards = Object.entries(OPTIONS).map(
    ([title, options]) => html`
      <section class="card stack" onInput=${followDelay}><h2>${title}</h2><div class="fields">${options.filter(isOffered).map(field)}</div></section>`,
  );
  return session.may("admin")
    ? html`<${Form} action="Save changes" onSubmit=${save} onInput=${setTexts}>${cards}<//>`
    : cards;
}

export function Settings({ queue }) {
  const load = useLoad(() => loadDetail(queue.name), [queue.name]);
  return html`<${Loaded} from=${load}>${(detail) => html`<${Options} queue=${queue} detail=${detail} />`}<//>`;
}
