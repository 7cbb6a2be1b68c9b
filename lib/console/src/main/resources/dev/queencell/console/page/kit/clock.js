// The server's time. A browser's clock may be minutes off, and the API takes delays, not times.

const DATE_PRECISION_MS = 1_000;

let aheadMs = 0;

/** The server's time in milliseconds. */
export const serverNow = () => Date.now() + aheadMs;

/**
 * Corrects the clock by as little as makes it agree with a response's header `Date`.
 * @param {Response} response
 * @param {number} sentMs the browser's time when it sent the request
 */
export function followClock(response, sentMs) {
  const dateMs = Date.parse(response.headers.get("Date") ?? "");
  if (Number.isNaN(dateMs)) return;
  aheadMs = Math.min(Math.max(aheadMs, dateMs - Date.now()), dateMs + DATE_PRECISION_MS - sentMs);
}
