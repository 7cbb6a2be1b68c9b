// The age of the cells' last backups, and the origin of a cluster that was restored from one.
import { Strip, dateTime, duration, get, html, useLoad } from "../kit.js";

/** @typedef {{ slug: string, backup_age_seconds: number | null }} Cell */

/** The threshold of the alert `BackupLate`. */
const AGE_SECONDS_MAX = 26 * 3600;

/** @param {Cell} cell */
export const backupAge = ({ backup_age_seconds: age }) =>
  age == null ? "none recorded" : `${duration(age)} ago`;

export function LateBackups() {
  /** @type {{ data?: { cells: Cell[] } }} */
  const { data } = useLoad(() => get("/api/cp/cells"));
  const late = data?.cells.filter((cell) => (cell.backup_age_seconds ?? 0) > AGE_SECONDS_MAX);
  return (late ?? []).map(
    (cell) => html`
      <${Strip} key=${cell.slug} tone="warn" title="The last backup of cell ${cell.slug} was taken ${backupAge(cell)}">
        <code>vm-cell.sh backup DIR</code> takes one, or shows why it fails.
      <//>`,
  );
}

/** @param {{ of: { cluster: string, backup: string, backup_at: string } | null }} restored */
export const Origin = ({ of }) =>
  of &&
  html`<div class="quiet">Copy of ${of.cluster} as of ${dateTime(of.backup_at)}, from the backup <bdi>${of.backup}</bdi></div>`;
