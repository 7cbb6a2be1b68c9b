package dev.queencell.broker.writer.ack;

import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueMinutes;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.function.LongPredicate;

/**
 * Caches, in memory only, the error text of the latest failed acknowledgement for each consumer
 * group and partition, so that users can see why a message is redelivered. Each of the tenants that
 * failed last has its own small capacity, so one tenant's many failures don't displace the others'.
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

  private final SequencedMap<UUID, SequencedMap<CursorId, Failure>> byTenant =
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
    own.putLast(CursorId.of(cursor), new Failure(offset, cut(text), commit.nowMicros()));
    byTenant.putLast(tenant, own);
    if (own.size() > ERRORS_PER_TENANT_MAX) {
      own.pollFirstEntry();
    }
    if (byTenant.size() > TENANTS_MAX) {
      byTenant.pollFirstEntry();
    }
  }

  /** The last failure of a message that the cursor has yet to complete; null when none is known. */
  public Failure of(GroupCursor cursor) {
    var own = byTenant.get(cursor.tenant());
    var failure = own == null ? null : own.get(CursorId.of(cursor));
    return failure != null && cursor.isPending(failure.offset) ? failure : null;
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
