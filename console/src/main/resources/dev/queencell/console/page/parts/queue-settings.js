// @ts-nocheck
// A queue's options. Only changes are sent: sending `ttl` or `retryDelay` back would turn them on.
import {
  Dialog,
  Field,
  Form,
  Loaded,
  Strip,
  get,
  html,
  notify,
  openDialog,
  refresh,
  route,
  session,
  useLoad,
  useState,
} from "../kit.js";
import { DELIVERIES, isWorkQueue } from "./delivery.js";
import { configure } from "./queue-actions.js";

/** Options that are off until somebody gives them a value. */
const OFF = null;

/** By heading: name, label, default, and the choices of a word. */
const OPTIONS = {
  "Work queue": [
    ["delivery", "Mode of delivery", "span", DELIVERIES],
    ["partitionConcurrency", "In flight in a partition, 0 for any", 0],
    ["partitionRate", "Rate of a partition, 0 for any", 0],
    ["partitionRateSeconds", "Window of that rate, seconds", 1],
  ],
  Delivery: [
    ["leaseTime", "Lease, seconds", 300],
    ["delayedProcessing", "Delay, seconds", 0],
    ["windowBuffer", "Gather a partition for, seconds", 0],
    ["minPopWaitTime", "Wait for a full batch, ms", 0],
    ["priority", "Priority among queues", 0],
    ["leaseDurability", "Durability of leases", "strict", ["strict", "relaxed"]],
  ],
  Failures: [
    ["retryLimit", "Retries", 3],
    ["retryDelay", "Rest before a retry, ms", OFF],
    ["retryDelayMax", "Double the rest up to, ms", 0],
    ["retryLimitCounts", "What counts as a retry", "", [["", "not set"], "failures", "deliveries"]],
    ["deadLetterQueue", "Keep dead letters", true],
    ["dlqAfterMaxRetries", "Dead letter after the last retry", true],
  ],
  Retention: [
    ["retentionEnabled", "Apply the two retention times", false],
    ["retentionSeconds", "Retain any message, seconds", 0],
    ["completedRetentionSeconds", "Retain completed ones, seconds", 0],
    ["maxWaitTimeSeconds", "Evict after, seconds", 0],
    ["ttl", "Skip when overdue by, seconds", OFF],
    ["emptyPartitionSeconds", "Remove an empty partition after, seconds", 0],
  ],
  Pushes: [
    ["maxSize", "Largest backlog, 0 for any", 0],
    ["backPressure", "Answer 429 when full", false],
    ["dedupWindowSeconds", "Find duplicates within, seconds", 3600],
    ["encryptionEnabled", "Encrypt payloads", false],
    ["namespace", "Namespace", ""],
    ["task", "Task", ""],
  ],
};

const YES_NO = [
  ["true", "yes"],
  ["false", "no"],
];
const inWords = (value) => ({ true: "yes", false: "no", null: "off", "": "none" })[value] ?? value;

/** A queue takes their defaults from the plan under which it is made. */
const BY_PLAN = ["retentionEnabled", "completedRetentionSeconds"];

/** @type {(saved: string, warning: string) => void} */
const showDiscards = (saved, warning) =>
  openDialog(html`
    <${Dialog} title="Waiting messages will be discarded">
      <${Strip} tone="warn">${warning.replace(/^the/, "The")}.<//>
      <p>${saved} To keep the messages that have not expired yet, restore the former values.</p>
    <//>`);
const FOR_WORK_QUEUES = ["partitionConcurrency", "partitionRate", "partitionRateSeconds"];
const FOR_SPAN = ["windowBuffer", "leaseDurability"];

/** Why an option can't be changed in a queue of this mode; null when it can. */
function obstacle(name, delivery, hasGroups) {
  if (name === "delivery") return hasGroups ? "Fixed, because the queue has a group." : null;
  if (isWorkQueue({ delivery })) return FOR_SPAN.includes(name) ? "Only in the mode span." : null;
  return FOR_WORK_QUEUES.includes(name) ? "Only in the modes shared and ordered." : null;
}

function Options({ name: queue, options, enforced, hasGroups }) {
  const [{ delivery = options.delivery }, setTexts] = useState({});
  const textOf = (name, fallback) =>
    fallback === OFF && !enforced.includes(name) ? "" : String(options[name] ?? fallback);
  function valueOf(text, fallback) {
    if (text === "") return null;
    if (typeof fallback === "boolean") return text === "true";
    return typeof fallback === "string" ? text : Number(text);
  }
  async function save(texts) {
    const changes = Object.values(OPTIONS)
      .flat()
      .filter(([name, , fallback]) => name in texts && texts[name] !== textOf(name, fallback))
      .map(([name, , fallback]) => [name, valueOf(texts[name], fallback)]);
    if (changes.length === 0) return notify("Nothing was changed.");
    const { warning } = await configure(queue, Object.fromEntries(changes));
    const saved = `Saved ${changes.map(([name]) => name).join(", ")}.`;
    if (warning) showDiscards(saved, warning);
    else notify(saved);
    refresh();
  }
  // A value that the chosen mode refuses stays open, so that it can be reset in the same call.
  const isLocked = (name, fallback) =>
    obstacle(name, delivery, hasGroups) !== null &&
    (name === "delivery" || textOf(name, fallback) === String(fallback));
  const field = ([name, label, fallback, choices]) => html`
    <${Field} key=${name + textOf(name, fallback)} name=${name} label=${label}
      value=${textOf(name, fallback)} hint=${obstacle(name, delivery, hasGroups) ?? `${name}, default ${BY_PLAN.includes(name) ? "by the plan" : inWords(fallback)}`}
      options=${typeof fallback === "boolean" ? YES_NO : choices}
      type=${typeof (fallback ?? 0) === "number" ? "number" : null}
      disabled=${!session.may("admin") || isLocked(name, fallback)} />`;
  const cards = Object.entries(OPTIONS).map(
    ([title, own]) => html`
      <section class="card stack"><h2>${title}</h2><div class="fields">${own.map(field)}</div></section>`,
  );
  return session.may("admin")
    ? html`<${Form} action="Save changes" onSubmit=${save} onInput=${setTexts}>${cards}<//>`
    : cards;
}

export function Settings({ queue }) {
  const load = () => get(route`/api/v1/resources/queues/${queue.name}`, { partitionLimit: 1 });
  const detail = useLoad(load, [queue.name]);
  return html`<${Loaded} from=${detail}>${(data) => html`<${Options} ...${data} hasGroups=${queue.groups.length > 0} />`}<//>`;
}
