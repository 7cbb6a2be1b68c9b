// Says that the cell is a restored copy, which nobody must take for production.
import { Strip, html, session } from "../kit.js";

export const RehearsalNotice = () =>
  session.isRehearsal &&
  html`
    <${Strip} tone="warn" title="This cell is a rehearsal">
      It was restored from a backup, and has not taken over. It sends no mail, calls no target, and leaves other cells alone.
    <//>`;
