// Schedules, the timers that set themselves again: their facts and columns, and the dialog that sets one.
import {
  Code,
  Dialog,
  Field,
  Opens,
  count,
  curl,
  dateTime,
  go,
  html,
  link,
  post,
  relative,
  session,
  useState,
} from "../kit.js";
import { QueueField } from "./cluster.js";
import { faultOf } from "./push.js";

/**
 * A row of a queue's timers. Only a schedule has `cron` and the fields after it.
 * @typedef {object} Schedule
 * @property {string} cron
 * @property {string} timeZone
 * @property {string} missed
 * @property {string} overlap
 * @property {number} jitterSeconds
 * @property {string[]} nextRuns
 * @property {number} runs
 * @property {string | null} lastRunAt
 * @property {Record<string, number>} skipped
 */

const TIMERS = "/api/v1/timers";

/** @type {Record<string, string>} */
const MISSED = { once: "Catch up with one run", skip: "Wait for the next run" };

/** @type {Record<string, string>} */
const OVERLAP = { allow: "Run anyway", skip: "Skip the run" };

/** @type {Record<string, string>} */
const SKIP_REASONS = {
  missed: "during an outage",
  overlap: "while the previous run was unfinished",
  queueFull: "while the queue was full",
  queuePaused: "while the queue was paused",
  blocked: "while pushes were blocked",
  failed: "with an unreadable payload",
};

/** @param {string[]} texts */
const lines = (texts) => texts.map((text) => html`<div>${text}</div>`);

/** @param {string} time */
const timeText = (time) => `${dateTime(time)}, ${relative(time)}`;

/** @param {Schedule} schedule */
export function scheduleFacts(schedule) {
  const skips = Object.entries(schedule.skipped)
    .filter(([, runs]) => runs > 0)
    .map(([reason, runs]) => `${count(runs)} ${SKIP_REASONS[reason]}`);
  return {
    "Cron expression": html`<code>${schedule.cron}</code>`,
    "Time zone": schedule.timeZone,
    "Next runs": lines(schedule.nextRuns.map(timeText)),
    Jitter: schedule.jitterSeconds > 0 ? `up to ${count(schedule.jitterSeconds)} s` : "none",
    "Runs missed in an outage": MISSED[schedule.missed],
    "On overlap": OVERLAP[schedule.overlap],
    Runs: count(schedule.runs),
    "Last run": schedule.lastRunAt ? timeText(schedule.lastRunAt) : "none",
    Skipped: skips.length > 0 ? lines(skips) : "none",
  };
}

/** @type {{ title: string, kind?: string, cell: (row: Schedule) => unknown }[]} */
export const SCHEDULE_COLUMNS = [
  {
    title: "Schedule",
    cell: ({ cron, timeZone }) =>
      cron ? html`<span><code>${cron}</code> ${timeZone}</span>` : "once",
  },
  { title: "Runs so far", kind: "number", cell: ({ cron, runs }) => (cron ? count(runs) : "") },
  {
    title: "Skipped runs",
    kind: "number",
    cell: ({ cron, skipped }) =>
      cron ? count(Object.values(skipped).reduce((all, runs) => all + runs, 0)) : "",
  },
];

/** @param {string} text */
const base64Of = (text) =>
  btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCodePoint(byte)).join(""));

/** @param {Record<string, string>} values of the form */
function bodyOf({ queue, timerKey, cron, timeZone, missed, overlap, jitter, partition, payload }) {
  const operation = {
    op: "schedule",
    queue,
    timerKey,
    cron,
    timeZone,
    missed,
    overlap,
    jitterSeconds: Number(jitter) || undefined,
    partition: partition || undefined,
    payload: base64Of(payload),
  };
  return JSON.stringify({ operations: [operation] });
}

/** @param {Record<string, string>} values of the form */
async function setSchedule(values) {
  if (faultOf(values.payload)) throw new Error("The payload is not JSON. Nothing was sent.");
  const [{ status, deliverAt }] = (await post(TIMERS, bodyOf(values))).results;
  go(link("timers", { queue: values.queue }));
  const did = status === "scheduled" ? "Created" : "Replaced";
  return `${did} ${values.timerKey}. Its next run is at ${dateTime(deliverAt)}.`;
}

/** @param {{ queue?: string }} dialog */
function NewSchedule({ queue = "" }) {
  const first = {
    queue,
    timerKey: "",
    cron: "0 3 * * *",
    timeZone: new Intl.DateTimeFormat().resolvedOptions().timeZone,
    payload: "{}",
  };
  const [values, setValues] = useState(first);
  return html`
    <${Dialog} title="New schedule" action="Save schedule" onSubmit=${setSchedule} onInput=${setValues}>
      <div class="fields">
        <${QueueField} value=${queue} required />
        <${Field} label="Timer key" name="timerKey" required hint="Replaces any timer or schedule with the same key in this queue." />
        <${Field} label="Cron expression" name="cron" value=${first.cron} required
          hint="Minute, hour, day of the month, month, day of the week." />
        <${Field} label="Time zone" name="timeZone" value=${first.timeZone} required
          suggestions=${Intl.supportedValuesOf("timeZone")} />
        <${Field} label="Runs missed in an outage" name="missed" options=${Object.entries(MISSED)} />
        <${Field} label="If the previous run is unfinished" name="overlap" options=${Object.entries(OVERLAP)} />
        <${Field} label="Jitter, seconds" name="jitter" type="number" min="0" max="86400" placeholder="0" />
        <${Field} label="Partition" name="partition" placeholder="Default" />
      </div>
      <${Field} label="Payload" name="payload" rows="3" value=${first.payload}
        hint=${faultOf(values.payload) ?? "Valid JSON."} />
      <${Code} text=${curl(TIMERS, bodyOf(values))} />
    <//>`;
}

/** @param {{ queue?: string }} button */
export const NewScheduleButton = ({ queue }) =>
  session.may("produce") && html`<${Opens} dialog=${NewSchedule} of=${{ queue }}>New schedule<//>`;
