// The operator's warning while the last attempts to send mail have failed.
import { Strip, dateTime, get, html, some, usePoll } from "../kit.js";

export function FailingMail() {
  /** @type {{ data?: { consecutive_failures: number, last_error: string, last_failed_at: string } }} */
  const { data } = usePoll(() => get("/api/cp/mail"));
  if (!data?.consecutive_failures) return null;
  return html`
    <${Strip} tone="bad" title="Email delivery is failing">
      ${some(data.consecutive_failures, "failed attempt")} since the last email was sent. Last error, on ${dateTime(data.last_failed_at)}: ${data.last_error}
    <//>`;
}
