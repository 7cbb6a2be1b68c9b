// Schedules, the timers that set themselves again: their facts and columns, and their fields in a form.
import { Field, count, html, relative, upcoming, zonedTime } from "../kit.js";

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

/** @param {Schedule} schedule */
export function scheduleFacts(schedule) {
  const { timeZone, nextRuns, lastRunAt } = schedule;
  const skips = Object.entries(schedule.skipped)
    .filter(([, runs]) => runs > 0)
    .map(([reason, runs]) => `${count(runs)} ${SKIP_REASONS[reason]}`);
  return {
    "Cron expression": html`<code>${schedule.cron}</code>`,
    "Time zone": timeZone,
    "Next runs": lines(nextRuns.map((run) => `${zonedTime(run, timeZone)}, ${upcoming(run)}`)),
    Jitter: schedule.jitterSeconds > 0 ? `up to ${count(schedule.jitterSeconds)} s` : "none",
    "Runs missed in an outage": MISSED[schedule.missed],
    "On overlap": OVERLAP[schedule.overlap],
    Runs: count(schedule.runs),
    "Last run": lastRunAt ? `${zonedTime(lastRunAt, timeZone)}, ${relative(lastRunAt)}` : "none",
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

/** @param {{ of: Partial<Schedule> }} fields */
export const ScheduleFields = ({ of }) => html`
  <${Field} label="Cron expression" name="cron" value=${of.cron} required
    hint="Minute, hour, day of the month, month, day of the week." />
  <${Field} label="Time zone" name="timeZone" value=${of.timeZone} required
    suggestions=${Intl.supportedValuesOf("timeZone")} />
  <${Field} label="Runs missed in an outage" name="missed" value=${of.missed} options=${Object.entries(MISSED)} />
  <${Field} label="If the previous run is unfinished" name="overlap" value=${of.overlap} options=${Object.entries(OVERLAP)} />
  <${Field} label="Jitter, seconds" name="jitterSeconds" type="number" min="0" max="86400" value=${of.jitterSeconds} placeholder="0" />`;
