package dev.queencell.cell.status;

import java.util.List;

/**
 * What the status says about the archive of a cell's write-ahead log (WAL).
 *
 * @param directory that of {@code up --archive}; null when the cell does not archive into one
 * @param sizeBytes of this cell's folders there; null when they can't be read
 * @param oldestBackup the backup since which the WAL is kept; null without one
 * @param recoverableUntil in RFC 3339; null when the cell can't be recovered, or that is unknown
 * @param hasGap whether WAL was given up or lost since the last base backup
 * @param warnings what keeps the archive from protecting the cell, each with its remedy
 */
record ArchiveStatus(
    String directory,
    Long sizeBytes,
    String oldestBackup,
    String recoverableUntil,
    boolean hasGap,
    List<String> warnings) {

  String text() {
    var text = new StringBuilder();
    if (directory != null) {
      text.append("archive ").append(directory);
      text.append(sizeBytes == null ? "" : ", " + StatusText.bytes(sizeBytes));
      text.append(oldestBackup == null ? "" : ", kept since the backup " + oldestBackup);
      text.append('\n');
    }
    if (recoverableUntil != null) {
      text.append("archive the cell could be recovered up to %s%n".formatted(recoverableUntil));
    }
    warnings.forEach(warning -> text.append("archive *** %s ***%n".formatted(warning)));
    return text.toString();
  }
}
