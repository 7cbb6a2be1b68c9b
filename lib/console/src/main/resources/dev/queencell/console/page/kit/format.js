// @ts-nocheck
// Numbers and times as people read them. What nobody knows is a dash, never 0.
import { html } from "../preact.js";
import { serverNow } from "./clock.js";

export const UNKNOWN = "–";
const known = (format) => (value) =>
  value == null || Number.isNaN(value) ? UNKNOWN : format(value);

export const count = known((n) =>
  n.toLocaleString("en", { maximumFractionDigits: Math.abs(n) < 10 ? 1 : 0 }),
);

/** "1 message", "2 messages". */
export const some = (n, thing) => `${count(n)} ${thing}${n === 1 ? "" : "s"}`;

export const percent = known((share) => `${count(100 * share)}%`);

export const bytes = known((n) => {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, n)) / 10));
  return `${count(n / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
});

export const duration = known((seconds) => {
  if (seconds > 0 && seconds < 1) return `${count(seconds * 1000)} ms`;
  if (seconds < 120) return `${count(seconds)} s`;
  if (seconds < 2 * 3600) return `${Math.round(seconds / 60)} min`;
  if (seconds < 2 * 86400) return `${count(seconds / 3600)} h`;
  return `${count(seconds / 86400)} days`;
});

/** "5 min ago", "in 20 s". */
export const relative = known((time) => {
  const seconds = Math.round((new Date(time) - serverNow()) / 1000);
  return seconds > 0 ? `in ${duration(seconds)}` : `${duration(Math.abs(seconds))} ago`;
});

/** "in 20 s" for what has yet to happen, and "now" once its time has come. */
export const upcoming = known((time) =>
  new Date(time) - serverNow() < 1_000 ? "now" : relative(time),
);

/** "2026-11-30 14:05:09", in the browser's time zone. */
export const dateTime = known((time) => new Date(time).toLocaleString("sv"));

/** "2026-11-30 14:05:09 Europe/Rome"; in UTC if the browser does not know the zone. */
export function zonedTime(time, timeZone) {
  try {
    return `${new Date(time).toLocaleString("sv", { timeZone })} ${timeZone}`;
  } catch {
    return zonedTime(time, "UTC");
  }
}

/** A time as the value of a `datetime-local` field. */
export const fieldTime = (time) => dateTime(time).replace(" ", "T");

/** A time; "5 min ago" only with `live`, since it goes stale where nothing polls. */
export const When = ({ at, live }) =>
  html`<time datetime=${at} title=${at}>${live ? relative(at) : dateTime(at)}</time>`;

export const cut = (text, chars) => (text.length > chars ? `${text.slice(0, chars)}…` : text);

export const sum = (rows, value) => rows.reduce((total, row) => total + value(row), 0);
