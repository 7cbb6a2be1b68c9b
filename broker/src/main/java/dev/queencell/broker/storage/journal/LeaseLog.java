package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Rows.OpenKey;
import dev.queencell.broker.storage.Rows.OpenRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A commit's entry in the log of first leases, which is the column {@code leases} of {@code
 * cursor_log}. Most jobs end within seconds of their first lease, and so never need a row in {@code
 * open_messages}. The entry names the ranges of offsets that leave the log, because they are
 * completed or get a row, and then those that are newly leased.
 *
 * <p>The format is big-endian: the number of ended ranges, those ranges, and then each leased range
 * with its lease, followed by each of its messages' transaction key and creation time.
 */
public final class LeaseLog {
  private static final int RANGE_BYTES = 4 * Long.BYTES;
  private static final int LEASE_BYTES = 4 * Long.BYTES + Integer.BYTES;
  private static final int MESSAGE_BYTES = 3 * Long.BYTES;

  private record Range(long partitionId, long groupId, long first, long last) {
    boolean isFollowedBy(long partition, long group, long offset) {
      return partition == partitionId && group == groupId && offset - 1 == last;
    }

    void write(ByteBuffer out) {
      out.putLong(partitionId).putLong(groupId).putLong(first).putLong(last);
    }

    static Range read(ByteBuffer in) {
      return new Range(in.getLong(), in.getLong(), in.getLong(), in.getLong());
    }

    OpenKey key(long offset) {
      return new OpenKey(partitionId, groupId, offset);
    }
  }

  private final List<Range> ended = new ArrayList<>();

  /** Each list has consecutive messages of one lease. */
  private final List<List<OpenRow>> leased = new ArrayList<>();

  private int leaseCount;

  /** Whether the log's format holds all of this row: a pop has opened it, and nothing else. */
  public static boolean isFirstLease(OpenRow row) {
    var key = new OpenKey(row.partitionId(), row.groupId(), row.offset());
    return row.equals(Lease.of(row).row(key, row.keyHigh(), row.keyLow(), row.createdAtMicros()));
  }

  private record Lease(long high, long low, long atMicros, long dueMicros, int size) {
    static Lease of(OpenRow row) {
      return new Lease(
          row.leaseHigh(),
          row.leaseLow(),
          row.leasedAtMicros(),
          row.dueAtMicros(),
          row.leaseSize());
    }

    void write(ByteBuffer out) {
      out.putLong(high).putLong(low).putLong(atMicros).putLong(dueMicros).putInt(size);
    }

    static Lease read(ByteBuffer in) {
      return new Lease(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getInt());
    }

    OpenRow row(OpenKey key, long keyHigh, long keyLow, long createdAtMicros) {
      return new OpenRow(
          key.partitionId(),
          key.groupId(),
          key.offset(),
          keyHigh,
          keyLow,
          createdAtMicros,
          /* openedAtMicros= */ atMicros,
          high,
          low,
          /* leased= */ true,
          /* leasedAtMicros= */ atMicros,
          dueMicros,
          /* deliveries= */ 1,
          /* failures= */ 0,
          /* firstDeliveredMicros= */ atMicros,
          /* copyBytes= */ 0,
          /* deferred= */ false,
          /* unanswered= */ 0,
          size,
          /* alone= */ false);
    }
  }

  /** Logs a {@linkplain #isFirstLease first lease}. */
  public void add(OpenRow row) {
    var last = leased.isEmpty() ? null : leased.getLast();
    if (last == null
        || !rangeOf(last).isFollowedBy(row.partitionId(), row.groupId(), row.offset())
        || !Lease.of(last.getFirst()).equals(Lease.of(row))) {
      leased.add(new ArrayList<>());
    }
    leased.getLast().add(row);
    leaseCount++;
  }

  /** Takes a cursor's offsets from {@code first} to {@code last} out of the earlier entries. */
  public void end(long partitionId, long groupId, long first, long last) {
    boolean continues =
        !ended.isEmpty() && ended.getLast().isFollowedBy(partitionId, groupId, first);
    ended.add(new Range(partitionId, groupId, continues ? ended.removeLast().first : first, last));
  }

  public int leaseCount() {
    return leaseCount;
  }

  boolean isEmpty() {
    return ended.isEmpty() && leased.isEmpty();
  }

  private static Range rangeOf(List<OpenRow> rows) {
    var first = rows.getFirst();
    return new Range(first.partitionId(), first.groupId(), first.offset(), rows.getLast().offset());
  }

  byte[] encode() {
    var out =
        ByteBuffer.allocate(
            Integer.BYTES
                + ended.size() * RANGE_BYTES
                + leased.size() * (RANGE_BYTES + LEASE_BYTES)
                + leaseCount * MESSAGE_BYTES);
    out.putInt(ended.size());
    ended.forEach(range -> range.write(out));
    for (var rows : leased) {
      rangeOf(rows).write(out);
      Lease.of(rows.getFirst()).write(out);
      rows.forEach(
          row -> out.putLong(row.keyHigh()).putLong(row.keyLow()).putLong(row.createdAtMicros()));
    }
    return out.array();
  }

  /** Finds the leases that a log holds, from its entries in their order. */
  static final class Reader {
    private final NavigableMap<OpenKey, OpenRow> open =
        new TreeMap<>(
            Comparator.comparingLong(OpenKey::partitionId)
                .thenComparingLong(OpenKey::groupId)
                .thenComparingLong(OpenKey::offset));

    void read(byte[] entry) {
      var in = ByteBuffer.wrap(entry);
      for (int left = in.getInt(); left > 0; left--) {
        var range = Range.read(in);
        open.subMap(range.key(range.first), true, range.key(range.last), true).clear();
      }
      while (in.hasRemaining()) {
        var range = Range.read(in);
        var lease = Lease.read(in);
        for (long offset = range.first; offset <= range.last; offset++) {
          var key = range.key(offset);
          open.put(key, lease.row(key, in.getLong(), in.getLong(), in.getLong()));
        }
      }
    }

    Collection<OpenRow> leases() {
      return open.values();
    }
  }
}
