package dev.queencell.platform.sql;

import dev.queencell.platform.Json;
import java.util.List;
import java.util.function.ToLongFunction;
import tools.jackson.databind.JsonNode;

/**
 * Health indicators of a PostgreSQL server that become harmful as they grow: the ages of snapshots,
 * replication slots, transaction ids and unarchived WAL. Each number is the largest of its kind, or
 * 0.
 *
 * @param snapshotSeconds how long a transaction has been open, or a replica has held its snapshot
 * @param snapshotTransactions how many transactions have begun since such a snapshot was taken
 * @param snapshotHolder the holder of the oldest snapshot; empty for none
 * @param slotSeconds how long a replication slot has been without a consumer
 * @param slotWalBytes the WAL that a replication slot keeps
 * @param slot the name of the slot that keeps the most WAL; empty without slots
 * @param transactionIds the age of the oldest transaction id or multixact id that is not frozen
 * @param archiveSeconds how long a finished WAL file has waited for the archiver
 * @param archiveFailedWal the WAL file of the archiver's last attempt if that failed; else empty
 */
public record DatabaseAges(
    long snapshotSeconds,
    long snapshotTransactions,
    String snapshotHolder,
    long slotSeconds,
    long slotWalBytes,
    String slot,
    long transactionIds,
    long archiveSeconds,
    String archiveFailedWal) {
  /** Before the first reading. */
  public static final DatabaseAges NONE = new DatabaseAges(0, 0, "", 0, 0, "", 0, 0, "");

  /**
   * The definition of a Prometheus gauge for one of the database's ages: its name, help text and
   * accessor.
   */
  public record Gauge(String name, String help, ToLongFunction<DatabaseAges> value) {}

  /** The metrics of both databases, which the label {@code database} distinguishes. */
  public static final List<Gauge> GAUGES =
      List.of(
          new Gauge(
              "queencell.db.oldest.snapshot.age.seconds",
              "How long the oldest snapshot or transaction has been held",
              DatabaseAges::snapshotSeconds),
          new Gauge(
              "queencell.db.oldest.snapshot.age.transactions",
              "Transactions since the oldest snapshot",
              DatabaseAges::snapshotTransactions),
          new Gauge(
              "queencell.db.replication.slot.age.seconds",
              "The longest time that a replication slot has been without a consumer",
              DatabaseAges::slotSeconds),
          new Gauge(
              "queencell.db.replication.slot.wal.bytes",
              "The most WAL that a replication slot keeps",
              DatabaseAges::slotWalBytes),
          new Gauge(
              "queencell.db.transaction.id.age",
              "Transactions since the oldest transaction id that is not frozen",
              DatabaseAges::transactionIds),
          new Gauge(
              "queencell.db.wal.archive.age.seconds",
              "How long a finished WAL file has waited for the archiver",
              DatabaseAges::archiveSeconds));

  /** The record as services report it; null before the first reading. */
  public JsonNode json() {
    return equals(NONE) ? null : Json.mapper().valueToTree(this);
  }

  /** Reads another service's {@link #json}. */
  public static DatabaseAges of(JsonNode json) {
    return new DatabaseAges(
        json.path("snapshotSeconds").asLong(0),
        json.path("snapshotTransactions").asLong(0),
        json.path("snapshotHolder").asString(""),
        json.path("slotSeconds").asLong(0),
        json.path("slotWalBytes").asLong(0),
        json.path("slot").asString(""),
        json.path("transactionIds").asLong(0),
        json.path("archiveSeconds").asLong(0),
        json.path("archiveFailedWal").asString(""));
  }
}
