// @ts-nocheck
// A queue's options. Only changes are sent: sending `ttl` or `retryDelay` back would turn them on.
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
} from "../kit.js";
import { configure } from "./queue-actions.js";

/** Options that are off until somebody gives them a value. */
const OFF = null;

/** By heading: name, label, default, and the choices of a word. */
const OPTIONS = {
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

function Options({ name: queue, options, enforced }) {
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
      .filter(([name, , fallback]) => texts[name] !== textOf(name, fallback))
      .map(([name, , fallback]) => [name, valueOf(texts[name], fallback)]);
    if (changes.length === 0) return notify("Nothing was changed.");
    await configure(queue, Object.fromEntries(changes));
    notify(`Saved ${changes.map(([name]) => name).join(", ")}.`);
    refresh();
  }
  const field = ([name, label, fallback, choices]) => html`
    <${Field} key=${name + textOf(name, fallback)} name=${name} label=${label}
      value=${textOf(name, fallback)} hint="${name}, default ${inWords(fallback)}"
      options=${typeof fallback === "boolean" ? YES_NO : choices}
      type=${typeof (fallback ?? 0) === "number" ? "number" : null}
      disabled=${!session.may("admin")} />`;
  const cards = Object.entries(OPTIONS).map(
    ([title, own]) => html`
      <section class="card stack"><h2>${title}</h2><div class="fields">${own.map(field)}</div></section>`,
  );
  return session.may("admin")
    ? html`<${Form} action="Save changes" onSubmit=${save}>${cards}<//>`
    : cards;
}

export function Settings({ queue }) {
  const detail = useLoad(() => get(route`/api/v1/resources/queues/${queue.name}`), [queue.name]);
  return html`<${Loaded} from=${detail}>${(data) => html`<${Options} ...${data} />`}<//>`;
}
