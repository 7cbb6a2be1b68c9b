package dev.queencell.cell.status;

import tools.jackson.databind.JsonNode;

/**
 * The ages of a PostgreSQL server's oldest snapshot, replication slots, transaction ids and
 * unarchived WAL, as a service's health response reports them under {@code primary.ages}. Only a
 * process that keeps polling can time the transactions of other roles, so the status command does
 * not query PostgreSQL for them. The services write them from {@code DatabaseAges}; this module
 * depends on no other, and so has its own record.
 *
 * @param snapshotHolder the holder of the oldest snapshot; empty for none
 * @param slotSeconds how long a replication slot has been without a consumer
 * @param slot the name of the slot that keeps the most WAL; empty without slots
 * @param transactionIds the age of the oldest transaction id that is not frozen
 * @param archiveSeconds how long a finished WAL file has waited for the archiver
 * @param archiveFailedWal the WAL file of the archiver's last attempt if that failed; else empty
 */
record Ages(
    long snapshotSeconds,
    long snapshotTransactions,
    String snapshotHolder,
    long slotSeconds,
    long slotWalBytes,
    String slot,
    long transactionIds,
    long archiveSeconds,
    String archiveFailedWal) {
  // The thresholds of the alerts in docs/monitoring/alerts.yml.
  private static final long SNAPSHOT_SECONDS_MAX = 900;
  private static final long SLOT_SECONDS_MAX = 3_600;
  private static final long SLOT_WAL_BYTES_MAX = 512L << 20;
  private static final long ARCHIVE_SECONDS_MAX = 60;
  private static final long TRANSACTION_IDS_MAX = 500_000_000;

  /** The ages in a health response; null when it has none. */
  static Ages of(JsonNode health) {
    var json = health.at("/primary/ages");
    return json.isObject()
        ? new Ages(
            json.path("snapshotSeconds").asLong(0),
            json.path("snapshotTransactions").asLong(0),
            json.path("snapshotHolder").asString(""),
            json.path("slotSeconds").asLong(0),
            json.path("slotWalBytes").asLong(0),
            json.path("slot").asString(""),
            json.path("transactionIds").asLong(0),
            json.path("archiveSeconds").asLong(0),
            json.path("archiveFailedWal").asString(""))
        : null;
  }

  boolean isSnapshotOld() {
    return snapshotSeconds > SNAPSHOT_SECONDS_MAX;
  }

  boolean isSlotBehind() {
    return slotSeconds > SLOT_SECONDS_MAX || slotWalBytes > SLOT_WAL_BYTES_MAX;
  }

  boolean isArchivingFailing() {
    return !archiveFailedWal.isEmpty() || archiveSeconds > ARCHIVE_SECONDS_MAX;
  }

  boolean areTransactionIdsOld() {
    return transactionIds > TRANSACTION_IDS_MAX;
  }
}
