package dev.queencell.broker.storage;

import java.util.List;

/**
 * A ring of child tables (slots) of a partitioned PostgreSQL table, for rows with a similar
 * lifetime. The slots are written in rotation, one period each, and a slot is truncated once all
 * its rows have expired. TRUNCATE is cheap, whereas DELETE would write each row to the WAL again.
 * The number of slots is fixed: without a free one, the current slot is written for longer.
 *
 * <p>The column {@code bucket} holds a row's slot. Slot 0 belongs to no ring. It holds the rows
 * that are kept forever, and those whose lifetimes are too short or too varied for a ring; its rows
 * are deleted one by one. The rings of a table are listed by rising lifetime.
 */
public enum Ring {
  SEGMENTS_MINUTES(Kind.SEGMENTS, 19, 6, 120),
  SEGMENTS_HOUR(Kind.SEGMENTS, 1, 6, 900),
  SEGMENTS_DAY(Kind.SEGMENTS, 7, 6, 21_600),
  SEGMENTS_WEEK(Kind.SEGMENTS, 13, 6, 151_200),
  HASHES_MINUTES(Kind.HASHES, 13, 4, 450),
  HASHES_HOUR(Kind.HASHES, 1, 4, 1_800),
  HASHES_DAY(Kind.HASHES, 5, 4, 43_200),
  HASHES_WEEK(Kind.HASHES, 9, 4, 302_400);

  /** The slot of rows that belong to no ring. */
  public static final short KEPT = 0;

  /** Expired segments wait for their slot's truncation at most this many times their lifetime. */
  private static final int WASTE_MAX = 2;

  /** The tables that are split into rotating slots: message segments, and deduplication keys. */
  public enum Kind {
    SEGMENTS("segments"),
    HASHES("transaction_hashes");

    public final String table;

    Kind(String table) {
      this.table = table;
    }

    /** The tables whose slots are truncated together. */
    public List<String> tables() {
      return this == HASHES ? List.of(table, "transaction_keys") : List.of(table);
    }
  }

  public final Kind kind;
  public final short firstSlot;
  public final short lastSlot;

  /** How long a slot is written before the next one is. */
  public final int periodSeconds;

  Ring(Kind kind, int first, int slots, int periodSeconds) {
    this.kind = kind;
    this.firstSlot = (short) first;
    this.lastSlot = (short) (first + slots - 1);
    this.periodSeconds = periodSeconds;
  }

  /** The ring for rows of a table that live this long, or null for slot 0. */
  public static Ring of(Kind kind, long lifeSeconds) {
    for (var ring : values()) {
      if (ring.kind == kind && lifeSeconds <= ring.longestLifeSeconds()) {
        boolean waits = kind == Kind.HASHES || ring.periodSeconds <= WASTE_MAX * lifeSeconds;
        return waits ? ring : null;
      }
    }
    return null;
  }

  /** The longest lifetime that fits, with one slot being written and one being emptied. */
  public long longestLifeSeconds() {
    return (lastSlot - firstSlot - 1L) * periodSeconds;
  }
}
