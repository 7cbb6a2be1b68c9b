package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.writer.delivery.Leases;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import java.util.Collections;
import java.util.Map;

/** Lets the simulation look into cursors with a lease for each message. */
public final class JobInvariants {
  private JobInvariants() {}

  public static int inMemory(GroupCursor cursor) {
    return cursor instanceof MessageCursor messages ? messages.open.size() : 0;
  }

  public static int offloadedRedeliveries(GroupCursor cursor) {
    return cursor instanceof MessageCursor messages ? messages.redeliveries.count : 0;
  }

  public static boolean isDeferred(GroupCursor cursor, long offset) {
    return ((MessageCursor) cursor).deferred.contains(offset);
  }

  /** Drops the recent deliveries that count towards {@code partitionRate}. */
  public static void forgetRate(GroupCursor cursor) {
    if (cursor instanceof MessageCursor messages) {
      messages.rate = PartitionRate.load(new byte[0], 0);
      messages.charge();
    }
  }

  /** Checks the open messages of a cursor, if it has any, against their rows by offset. */
  public static void check(
      GroupCursor any, Map<Long, OpenRow> stored, Leases leases, long nowMicros) {
    if (!(any instanceof MessageCursor cursor)) {
      return;
    }
    var partition = cursor.partition;

    require(
        stored.size() == cursor.openCount(),
        "each open message has a row, and no other",
        partition);
    int due = 0;
    for (var row : stored.values()) {
      boolean isDeferred = cursor.deferred.contains(row.offset());
      boolean isRedelivery = cursor.redeliveries.contains(row.offset());
      require(
          (isDeferred ? 1 : 0) + (isRedelivery ? 1 : 0)
              == (cursor.open.at(row.offset()) == null ? 1 : 0),
          "an open message is in memory, deferred or shelved",
          row);
      require(
          !isRedelivery
              || (!row.leased() && (row.copyBytes() > 0 || row.offset() > cursor.committed())),
          "a shelved message has no lease, and keeps its segment or has a copy",
          row);
      require(
          !isDeferred || (row.deferred() && row.copyBytes() > 0 && row.offset() <= cursor.passed()),
          "a deferred message was handed out, and has a copy",
          row);
      due += isDeferred && row.dueAtMicros() <= nowMicros ? 1 : 0;
    }
    require(
        cursor.deferred.dueCount() <= due + 1,
        "deferred messages count as due at their time",
        partition);
    int leased = 0;
    for (var message : cursor.open.all()) {
      var row = message.toRow(cursor);
      require(
          row.equals(stored.get(message.offset)),
          "an open message has one lease, in memory and in the database",
          row);
      require(message.offset <= cursor.passed(), "an open message was handed out", row);
      require(
          message.copyBytes > 0 || message.offset > cursor.committed(),
          "an open message keeps its segment, or has a copy",
          row);
      if (message.state() == OpenMessage.State.LEASED) {
        var holders = leases.held(partition.queue.key.tenant(), message.leaseId);
        require(Collections.frequency(holders, cursor) == 1, "a lease is found by its id", row);
        leased++;
      }
    }
    require(leased == cursor.leasedCount(), "leased messages add up", partition);
  }

  private static void require(boolean holds, String invariant, Object subject) {
    if (!holds) {
      var where = subject instanceof Partition p ? p.queue.key + " " + p.name : subject;
      throw new AssertionError("broken invariant: " + invariant + ", at " + where);
    }
  }
}
