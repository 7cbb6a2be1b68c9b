// @ts-nocheck
// Pause, purge and delete.
import {
  Dialog,
  Field,
  Loaded,
  Strip,
  del,
  get,
  go,
  html,
  link,
  post,
  route,
  some,
  useLoad,
} from "../kit.js";
import { ExpiryWhilePaused } from "./expiry.js";
import { requireQueue } from "./queue-list.js";

/** The most operations that one call of the timers takes. */
const TIMERS_AT_ONCE = 256;

/** With `keepMessages`, options that would discard waiting messages are refused. */
export async function configure(queue, options, keepMessages) {
  await requireQueue(queue);
  return post("/api/v1/configure", { queue, options, keepMessages });
}

export async function loadOptions(queue) {
  await requireQueue(queue);
  return (await get(route`/api/v1/resources/queues/${queue}`, { partitionLimit: 1 })).options;
}

/** A half that is `paused` already stays so. */
export function Pause({ queue, paused: shown, backlogAge }) {
  const options = useLoad(() => loadOptions(queue));
  async function pause(chosen) {
    if (!chosen.pops && !chosen.pushes) throw new Error("Select pops, pushes or both.");
    // The option is one value, and somebody else may have paused the other half.
    const { paused } = await loadOptions(queue);
    const { pops = false, pushes = false } = { ...paused, ...chosen };
    await configure(queue, { paused: { pops, pushes } });
  }
  return html`
    <${Dialog} title="Pause ${queue}" action="Pause selected operations" onSubmit=${pause}>
      <${Field} type="checkbox" name="pops" value=${true} disabled=${shown?.pops} label="Pause pops"
        hint="Consumers receive no messages, and the backlog grows." />
      ${options.data && html`<${ExpiryWhilePaused} options=${options.data} backlogAge=${backlogAge} />`}
      <${Field} type="checkbox" name="pushes" value=${shown?.pops || shown?.pushes} disabled=${shown?.pushes} label="Pause pushes"
        hint="Pushes fail, and their messages are not stored." />
    <//>`;
}

export const Resume = ({ queue }) => html`
  <${Dialog} title="Resume ${queue}" action="Resume pushes and pops" onSubmit=${() => configure(queue, { paused: null })}>
    <p>Pushes and pops work again immediately.</p>
  <//>`;

/** A dialog for what can't be undone: it asks for the queue's name. */
export function Destroy({ queue, onSubmit, fields, children, ...dialog }) {
  async function submit({ name, ...values }) {
    if (name !== queue) throw new Error(`Type ${queue} to confirm.`);
    return onSubmit(values);
  }
  return html`
    <${Dialog} danger onSubmit=${submit} ...${dialog}>
      <p>${children} This can't be undone.</p>
      ${fields}
      <${Field} label="Type the queue's name" name="name" required hint=${queue} />
    <//>`;
}

export function Purge({ queue, partition, sources }) {
  async function purge() {
    const { deleted } = await post("/api/v1/purge", { queue, partition });
    return `Purged ${some(deleted, "message")}.`;
  }
  const place = partition ? `partition ${partition}` : queue;
  return html`
    <${Destroy} title="Purge ${place}" action="Purge" queue=${queue} onSubmit=${purge}>
      Every message of ${place} is deleted, consumed or not.${" "}
      ${sources.length > 0 ? `These messages are the dead letters of ${sources.join(", ")}.` : "Settings, consumer groups and dead letters are kept."}
    <//>`;
}

async function countTimers(queue) {
  const { queues } = await get("/api/v1/timers");
  return queues.find((each) => each.queue === queue)?.timers ?? 0;
}

async function cancelTimers(queue) {
  for (let after; after !== null;) {
    const page = await get(route`/api/v1/timers/${queue}`, { after, limit: TIMERS_AT_ONCE });
    const operations = page.rows.map(({ timerKey }) => ({ op: "cancel", queue, timerKey }));
    if (operations.length > 0) await post("/api/v1/timers", { operations });
    after = page.truncated ? page.nextAfter : null;
  }
}

export function Delete({ queue, sources, hasTimers }) {
  const timers = useLoad(() => (hasTimers ? countTimers(queue) : 0));
  async function remove({ cancelsTimers }) {
    if (cancelsTimers) await cancelTimers(queue);
    const { existed } = await del(route`/api/v1/resources/queues/${queue}`);
    go(link("queues"));
    return existed ? `Deleted the queue ${queue}.` : `The queue ${queue} was already deleted.`;
  }
  const offer = (n) =>
    n > 0 &&
    html`
    <${Field} type="checkbox" name="cancelsTimers" value=${true} label="Cancel its ${some(n, "timer")}"
      hint="Otherwise, a timer that fires recreates the queue, without its settings. Schedules are always cancelled." />`;
  const inUse =
    sources.length > 0 &&
    html`
    <${Strip} tone="warn" title="This is the dead-letter queue of ${sources.join(", ")}">
      If you delete it, messages that exceed their queue's maximum receive count are redelivered until they expire.
    <//>`;
  return html`
    <${Destroy} title="Delete ${queue}" action="Delete" queue=${queue} onSubmit=${remove}
      fields=${html`${inUse}<${Loaded} from=${timers}>${offer}<//>`}>
      The queue is deleted with its messages, dead letters, groups and settings.
    <//>`;
}
