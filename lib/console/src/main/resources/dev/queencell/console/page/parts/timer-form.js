// The dialog that creates or edits a timer or a schedule. The API replaces a timer whole, so the form holds all of it.
import {
  Code,
  Dialog,
  Field,
  Opens,
  Strip,
  curl,
  dateTime,
  faultOf,
  fieldTime,
  get,
  go,
  html,
  link,
  notify,
  openDialog,
  post,
  requireUnchanged,
  route,
  serverNow,
  session,
  stringifyExact,
  useState,
  zonedTime,
} from "../kit.js";
import { QueueField } from "./cluster.js";
import { findQueue } from "./queue-list.js";
import { ContentFields, requireJson } from "./payload.js";
import { ScheduleFields } from "./schedule.js";

/**
 * A timer as the API shows it; a schedule also has the fields of `Schedule`.
 * @typedef {Record<string, any>} Timer
 */

const TIMERS = "/api/v1/timers";
const HOUR_MS = 3_600_000;
const HORIZON_MS = 90 * 24 * HOUR_MS;

/** The API appends the planned time to the id of a schedule's next message. */
const RUN_SUFFIX = /:\d{4}-\d\d-\d\dT[\d:.]+Z$/;

/** @param {Timer} timer */
export const timerPath = ({ queue, timerKey }) => route`/api/v1/timers/${queue}/${timerKey}`;

/** @param {Timer} timer */
export const kindOf = ({ cron }) => (cron ? "schedule" : "timer");

/**
 * A schedule's time is given in its own zone.
 * @param {Timer} timer
 */
export const firingTime = ({ deliverAt, timeZone }) =>
  timeZone ? zonedTime(deliverAt, timeZone) : dateTime(deliverAt);

/**
 * The JSON text of a payload; null if it is compressed or encrypted.
 * @param {Timer} timer
 */
export function payloadText({ payload, encrypted, payloadZstd }) {
  const bytes = Uint8Array.from(atob(payload), (char) => char.charCodeAt(0));
  const text = new TextDecoder().decode(bytes);
  return encrypted || payloadZstd || faultOf(text) ? null : text;
}

/** @param {string} text */
const base64Of = (text) =>
  btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCodePoint(byte)).join(""));

/** @param {Timer} values of the form */
function bodyOf({ queue, timerKey, txn, firesAt, partition, headers, payload, ...rule }) {
  const { cron, timeZone, missed, overlap, jitterSeconds } = rule;
  const timing =
    cron === undefined
      ? { delayMs: Date.parse(firesAt) - serverNow(), txn: txn ?? `${timerKey}:${firesAt}` }
      : { cron, timeZone, missed, overlap, jitterSeconds: Number(jitterSeconds) || undefined, txn };
  const operation = stringifyExact({
    op: "schedule",
    queue,
    timerKey,
    ...timing,
    partition: partition || undefined,
    headers: headers || undefined,
    payload: `"${base64Of(payload)}"`,
  });
  return `{"operations":[${operation}]}`;
}

/**
 * What a user can set. The time of a schedule's next run moves by itself.
 * @param {Timer} timer
 */
const settingsOf = (timer) => [
  timer.cron ?? timer.deliverAt,
  ...["timeZone", "missed", "overlap", "jitterSeconds", "partition", "headers", "payload"].map(
    (name) => timer[name],
  ),
];

/**
 * Returns what the notice adds. The timer is saved by now, so a refusal must not fail the form.
 * @param {string} queue
 */
const createQueue = (queue) =>
  post("/api/v1/configure", { queue, options: {} }).then(
    () => "",
    (error) => ` The queue was not created: ${error.message}.`,
  );

/**
 * @param {Timer} values of the form
 * @param {Timer | undefined} loaded the timer that the form edits
 * @param {boolean} createsQueue
 */
async function save(values, loaded, createsQueue) {
  const { queue, timerKey } = values;
  const current = await get(timerPath(values));
  if (current.found && !loaded)
    throw new Error(`${queue} already has ${timerKey}. Choose Edit in its row.`);
  if (!current.found && loaded) throw new Error(`${timerKey} has already fired or been cancelled.`);
  if (loaded) requireUnchanged(timerKey, settingsOf(loaded), settingsOf(current));
  const [saved] = (await post(TIMERS, bodyOf(values))).results;
  const ofQueue = createsQueue ? await createQueue(queue) : "";
  if (!loaded) go(link("timers", { queue }));
  const warning = saved.warning ? ` Warning: ${saved.warning}.` : "";
  return `Saved ${timerKey}, which fires at ${firingTime(saved)}.${warning}${ofQueue}`;
}

/**
 * The form asks before it sets a timer for a missing queue, which may be a typing error. A timer
 * creates its queue only when it fires, and only an admin can do so earlier.
 * @param {string} typed
 * @param {FormContext} form
 */
async function queueOfTimer(typed, form) {
  const { name: queue, isNew } = await findQueue(typed);
  const question = `There is no queue “${queue}” yet.`;
  const createsQueue = isNew && session.may("admin");
  if (createsQueue) {
    form.ask(question, "Create the queue");
  } else if (isNew && (await get(route`/api/v1/timers/${queue}`, { limit: 1 })).rows.length === 0) {
    form.ask(question, "Save anyway");
  }
  return { queue, createsQueue };
}

const UNREADABLE = html`
  <${Strip} tone="warn">The stored payload is encrypted or compressed. Enter the payload and any headers again.<//>`;

/** @param {{ first: Timer, loaded?: Timer }} dialog */
function TimerForm({ first, loaded }) {
  const isNew = !loaded;
  const [typed, setTyped] = useState(first);
  const kind = kindOf(first);
  /** @type {(values: Timer, form: FormContext) => Promise<string>} */
  async function submit(values, form) {
    requireJson(values);
    const { queue, createsQueue } = loaded
      ? { queue: loaded.queue, createsQueue: false }
      : await queueOfTimer(values.queue, form);
    // The field has no milliseconds, and can't tell the two hours apart when the clocks go back.
    const firesAt = form.changes.firesAt ?? loaded?.deliverAt ?? first.firesAt;
    return save({ ...first, ...values, queue, firesAt }, loaded, createsQueue);
  }
  const names = html`
    <${QueueField} value=${first.queue} required />
    <${Field} label="Timer key" name="timerKey" required hint="A name that is unique within the queue." />`;
  const time = html`
    <${Field} label="Fires at" name="firesAt" answersFor="delayMs" type="datetime-local" step="1" required value=${first.firesAt}
      min=${fieldTime(serverNow())} max=${fieldTime(serverNow() + HORIZON_MS)} hint="In your time zone, within 90 days." />`;
  return html`
    <${Dialog} title=${isNew ? `New ${kind}` : `Edit ${first.timerKey}`} action="Save ${kind}" edits=${!isNew} onSubmit=${submit} onInput=${setTyped}>
      <div class="fields">
        ${isNew && names}
        ${first.cron ? html`<${ScheduleFields} of=${first} />` : time}
        <${Field} label="Partition" name="partition" value=${first.partition} placeholder="Default" />
      </div>
      ${!first.payload && UNREADABLE}
      <${ContentFields} headers=${first.headers} payload=${first.payload} typed=${typed.payload} rows="3" />
      <${Code} text=${curl(TIMERS, bodyOf({ ...first, ...typed }))} />
    <//>`;
}

/** @param {Timer} listed a row of the list, which has no payload */
export async function editTimer(listed) {
  const timer = await get(timerPath(listed));
  if (!timer.found) return notify(`${listed.timerKey} has already fired or been cancelled.`);
  const first = {
    ...timer,
    txn: timer.cron ? timer.txn.replace(RUN_SUFFIX, "") : timer.txn,
    firesAt: fieldTime(timer.deliverAt),
    headers: timer.encrypted ? undefined : JSON.stringify(timer.headers),
    payload: payloadText(timer) ?? "",
  };
  openDialog(html`<${TimerForm} first=${first} loaded=${timer} />`);
}

/** @param {{ queue?: string }} buttons */
export function NewTimerButtons({ queue = "" }) {
  /** @param {Timer} timing */
  const of = (timing) => ({ first: { queue, timerKey: "", payload: "{}", ...timing } });
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  return (
    session.mayWriteState() &&
    html`
    <${Opens} dialog=${TimerForm} of=${of({ firesAt: fieldTime(serverNow() + HOUR_MS) })}>New timer<//>
    <${Opens} dialog=${TimerForm} of=${of({ cron: "0 3 * * *", timeZone })}>New schedule<//>`
  );
}
