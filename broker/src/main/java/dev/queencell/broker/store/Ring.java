package dev.queencell.broker.store;

import java.util.List;

/**
 * Slots of a table that are written in turn, one for a period each, and truncated when nothing in
 * them is wanted any more: rows that live about equally long share a ring, so that one TRUNCATE
 * removes them, where a DELETE would write each row to the WAL once more. The number of slots is
 * fixed: without a free one the current slot is written for longer.
 *
 * <p>The column {@code bucket} holds a row's slot. Slot 0 belongs to no ring. It holds the rows
 * that are kept for ever, and those whose lives are too short or too unequal for a ring; single
 * rows are deleted from it.
 */
public enum Ring {
  SEGMENTS_HOUR(Kind.SEGMENTS, 1, 6, 900),
  SEGMENTS_DAY(Kind.SEGMENTS, 7, 6, 21_600),
  SEGMENTS_WEEK(Kind.SEGMENTS, 13, 6, 151_200),
  HASHES_HOUR(Kind.HASHES, 1, 4, 1_800),
  HASHES_DAY(Kind.HASHES, 5, 4, 43_200),
  HASHES_WEEK(Kind.HASHES, 9, 4, 302_400);

  /** The slot of rows that belong to no ring. */
  public static final short KEPT = 0;

  /** Dead segments wait for their slot's truncation at most so many times their own lifetime. */
  private static final int WASTE_MAX = 2;

  /** Partitioned tables. */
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

  /** With one slot being written and one being emptied, the others are full for this long. */
  public long longestLifeSeconds() {
    return (lastSlot - firstSlot - 1L) * periodSeconds;
  }
}
