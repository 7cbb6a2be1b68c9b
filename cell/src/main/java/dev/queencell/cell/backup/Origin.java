package dev.queencell.cell.backup;

import java.time.Instant;

/**
 * The cell and the home that take a backup. See the same facts of a {@link Backup}.
 *
 * @param homeBorn never before the home was created
 */
record Origin(String cellId, String homeMark, String owner, Instant homeBorn) {
  /**
   * Whether this home has taken the backup of this cell. A home that has lost its external database
   * keeps its mark, so the id must agree too. A backup of release 0.8 has only an owner.
   */
  boolean hasTaken(Backup backup) {
    return backup.homeMark().isEmpty()
        ? backup.owner().equals(owner) && backup.name().compareTo(Backup.nameAt(homeBorn)) > 0
        : backup.homeMark().equals(homeMark) && backup.cellId().equals(cellId);
  }
}
