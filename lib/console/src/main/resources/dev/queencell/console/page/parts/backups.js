// The age of the cells' last backups, up to when this cell could be recovered, and the origin of a cluster that was restored from one.
import { Strip, dateTime, duration, get, html, usePoll } from "../kit.js";

/** @typedef {{ slug: string, backup_age_seconds: number | null }} Cell */

/** The threshold of the alert `BackupLate`. */
const AGE_SECONDS_MAX = 26 * 3600;

/** @param {Cell} cell */
export const needsBackup = (cell) => (cell.backup_age_seconds ?? Infinity) > AGE_SECONDS_MAX;

/** @param {Cell} cell */
export function LastBackup(cell) {
  const { slug, backup_age_seconds: age } = cell;
  if (age == null) {
    return html`
      <${Strip} tone="warn" title="Cell ${slug} has never been backed up">
        No backup is recorded. To take one, run <code>vm-cell.sh backup DIR</code>.
      <//>`;
  }
  const title = `The last backup of cell ${slug} was taken ${duration(age)} ago`;
  if (!needsBackup(cell)) return html`<p class="quiet">${title}.</p>`;
  return html`
    <${Strip} tone="warn" title=${title}>
      To take a new one, run <code>vm-cell.sh backup DIR</code>. If the backup fails, the command shows why.
    <//>`;
}

/** @typedef {{ state: string, servers: string[], recoverable_until: string | null, late: boolean }} RecoveryPoint */

/** @type {Record<string, string>} */
const WHY_NEW_BACKUP = {
  needs_first_backup: "The archive has no base backup yet.",
  secrets_changed: "A secret or a key has changed since the last backup.",
  wal_given_up: "The cell has deleted WAL that it could not archive.",
};

export function Recovery() {
  /** @type {{ data?: RecoveryPoint, error?: Error }} */
  const { data } = usePoll(() => get("/api/cp/recovery"));
  if (!data || data.state === "no_archive") return null;
  if (data.state === "switched_off") {
    return html`
      <${Strip} tone="warn" title="WAL archiving is off">
        The cell was restored, rolled back or copied. To turn archiving on, run <code>vm-cell.sh up --archive DIR</code>.
      <//>`;
  }
  if (data.state !== "recoverable") {
    return html`
      <${Strip} tone=${data.state === "wal_given_up" ? "bad" : "warn"} title="Point-in-time recovery needs a new backup">
        ${WHY_NEW_BACKUP[data.state]}${" "}
        To take a new backup, run <code>vm-cell.sh backup DIR</code>.
      <//>`;
  }
  const subject = data.servers.length === 1 ? `The server ${data.servers[0]}` : "The cell";
  const title = `${subject} could be recovered up to ${dateTime(data.recoverable_until)}`;
  if (!data.late) return html`<p class="quiet">${title}.</p>`;
  return html`
    <${Strip} tone="bad" title=${title}>
      WAL archiving is lagging. To see why, run <code>vm-cell.sh status</code>.
    <//>`;
}

/** @param {{ of: { cluster: string, backup: string, backup_at: string } | null }} restored */
export const Origin = ({ of }) =>
  of &&
  html`<div class="quiet">Copy of ${of.cluster} as of ${dateTime(of.backup_at)}, from the backup <bdi>${of.backup}</bdi></div>`;
