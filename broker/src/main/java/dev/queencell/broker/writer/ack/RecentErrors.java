package dev.queencell.broker.writer.ack;

import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueMinutes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.function.LongPredicate;

/**
 * Caches, in memory only, the error text of the latest failed acknowledgement for each consumer
 * group and message, so that users can see why a message is redelivered. Each of the tenants that
 * failed last has its own small capacity, so one tenant's many failures don't displace the others'.
 * Within a tenant, the cursor with the most errors gives way.
 */
public final class RecentErrors {
  static final int ERRORS_PER_TENANT_MAX = 64;
  static final int TEXT_CHARS_MAX = 300;

  /** Beyond so many tenants, the one whose last failure is oldest is forgotten. */
  private static final int TENANTS_MAX = 256;

  public record Failure(long offset, String text, long atMicros) {}

  private record CursorId(long groupId, long partitionId) {
    static CursorId of(GroupCursor cursor) {
      return new CursorId(cursor.group.id, cursor.partition.id);
    }
  }

  /**
   * The tenants, their cursors and each cursor's failures are in the order of their last failure.
   */
  private final SequencedMap<UUID, SequencedMap<CursorId, List<Failure>>> byTenant =
      new LinkedHashMap<>();

  private final OpenCommit commit;
  private final QueueMinutes history;

  public RecentErrors(OpenCommit commit, QueueMinutes history) {
    this.commit = commit;
    this.history = history;
  }

  /** Counts a failed delivery, and keeps its error unless that is null. */
  public void failed(GroupCursor cursor, long offset, String text) {
    history.add(cursor.partition.queue, QueueCount.FAILURES, 1);
    if (text == null) {
      return;
    }
    var tenant = cursor.tenant();
    var own = byTenant.computeIfAbsent(tenant, _ -> new LinkedHashMap<>());
    var id = CursorId.of(cursor);
    var failures = own.computeIfAbsent(id, _ -> new ArrayList<>(1));
    if (cursor.group.conflates()) { // It gets only the newest message, so earlier errors are void.
      failures.clear();
    }
    failures.removeIf(failure -> failure.offset == offset || !cursor.isPending(failure.offset));
    failures.add(new Failure(offset, cut(text), commit.nowMicros()));
    own.putLast(id, failures);
    byTenant.putLast(tenant, own);
    if (own.values().stream().mapToInt(List::size).sum() > ERRORS_PER_TENANT_MAX) {
      Collections.max(own.values(), Comparator.comparingInt(List::size)).removeFirst();
      own.values().removeIf(List::isEmpty);
    }
    if (byTenant.size() > TENANTS_MAX) {
      byTenant.pollFirstEntry();
    }
  }

  /**
   * The last failure of a message, or else of any other that the cursor has yet to complete; null
   * when none is known.
   */
  public Failure of(GroupCursor cursor, long offset) {
    var own = byTenant.get(cursor.tenant());
    var failures = own == null ? null : own.get(CursorId.of(cursor));
    if (failures == null) {
      return null;
    }
    Failure found = null;
    for (var failure : failures) {
      if ((found == null || found.offset != offset) && cursor.isPending(failure.offset)) {
        found = failure;
      }
    }
    return found;
  }

  public void forget(GroupCursor cursor) {
    var own = byTenant.get(cursor.tenant());
    if (own != null) {
      own.remove(CursorId.of(cursor));
    }
  }

  /** Forgets the errors of a group's cursors in some partitions, given by their ids. */
  public void forget(Group group, LongPredicate partitions) {
    var own = byTenant.get(group.queue.tenant());
    if (own != null) {
      own.keySet().removeIf(id -> id.groupId == group.id && partitions.test(id.partitionId));
    }
  }

  private static String cut(String text) {
    if (text.length() <= TEXT_CHARS_MAX) {
      return text;
    }
    boolean splitsPair = Character.isHighSurrogate(text.charAt(TEXT_CHARS_MAX - 1));
    return text.substring(0, splitsPair ? TEXT_CHARS_MAX - 1 : TEXT_CHARS_MAX);
  }
}
