// Says that the cell is a restored copy, which nobody must take for production.
import { Strip, html, session } from "../kit.js";

export const RehearsalNotice = () =>
  session.isRehearsal &&
  html`
    <${Strip} tone="warn" title="This cell is a rehearsal (a test restore)">
      It was restored from a backup, and has not replaced the original. It sends no email, and does not call targets (webhooks) or other cells.
    <//>`;
