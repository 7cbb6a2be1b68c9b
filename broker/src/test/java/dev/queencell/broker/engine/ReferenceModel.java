package dev.queencell.broker.engine;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The simplest possible implementation of one queue, against which the engine is compared: lists
 * and loops, with no memory budget, database or threads. Partitions are popped by name; a group
 * starts at the beginning.
 */
final class ReferenceModel {
  private final Map<String, Partition> partitions = new LinkedHashMap<>();
  private long nowMs;
  int retryLimit = 3;
  boolean deadLetters = true;

  /** The value of {@code retryLimitCounts}; null while no limit has been set. */
  String counts;

  /** One partition: all messages ever stored in it, and the position of the first retained one. */
  private static final class Partition {
    final List<String> messages = new ArrayList<>();
    final Map<String, Integer> offsets = new HashMap<>();
    final List<String> dead = new ArrayList<>();
    final Map<String, Cursor> cursors = new LinkedHashMap<>();
    int first;
  }

  /** A consumer group's position in a partition, and the lease on the following messages. */
  private static final class Cursor {
    int committed;
    String lease = "";
    int leaseEnd = -1;
    long deadlineMs;
    long backoffUntilMs;
    int attempts;
    int attemptBase = -1;
    int retries;
    int unanswered;
    int singlyUpTo = -1;
  }

  private Cursor cursor(String group, String partition) {
    var stored = partitions.computeIfAbsent(partition, key -> new Partition());
    return stored.cursors.computeIfAbsent(
        group,
        key -> {
          var cursor = new Cursor();
          cursor.committed = stored.first - 1;
          return cursor;
        });
  }

  /** True when it is stored, false for a duplicate. */
  boolean push(String partition, String transactionId) {
    var stored = partitions.computeIfAbsent(partition, key -> new Partition());
    if (stored.offsets.containsKey(transactionId)) {
      return false;
    }
    stored.offsets.put(transactionId, stored.messages.size());
    stored.messages.add(transactionId);
    return true;
  }

  /** The messages that a pop of this partition must deliver. */
  List<String> pop(String group, String partition, int batch, boolean autoAck) {
    var stored = partitions.computeIfAbsent(partition, _ -> new Partition());
    if (!cursor(group, partition).lease.isEmpty()) {
      return List.of();
    }
    if (cursor(group, partition).backoffUntilMs > nowMs) {
      return List.of();
    }
    if (stored.first == stored.messages.size()
        && cursor(group, partition).committed + 1 < stored.first) {
      // Retention has taken all that was left.
      giveUp(stored, cursor(group, partition), stored.first - 1, false);
    }
    int from = Math.max(cursor(group, partition).committed + 1, stored.first);
    int most = !autoAck && from <= cursor(group, partition).singlyUpTo ? 1 : batch;
    return List.copyOf(
        stored.messages.subList(from, Math.min(stored.messages.size(), from + most)));
  }

  /** It was delivered and acknowledged at once. */
  void taken(String group, String partition, int count) {
    var cursor = cursor(group, partition);
    cursor.committed = Math.max(cursor.committed + 1, partitions.get(partition).first) + count - 1;
    cursor.attempts = 0;
    cursor.retries = 0;
    cursor.unanswered = 0;
  }

  /** It was delivered under this lease; returns the attempt that it must have been. */
  int leased(String group, String partition, int count, String lease) {
    var cursor = cursor(group, partition);
    int from = Math.max(cursor.committed + 1, partitions.get(partition).first);
    cursor.attempts = cursor.attemptBase == from ? cursor.attempts + 1 : 1;
    cursor.unanswered = cursor.attemptBase == from ? cursor.unanswered : 0;
    cursor.retries = cursor.attemptBase != from && from > cursor.committed + 1 ? 0 : cursor.retries;
    cursor.attemptBase = from;
    cursor.lease = lease;
    cursor.deadlineMs = nowMs;
    cursor.leaseEnd = from + count - 1;
    return cursor.attempts;
  }

  /** Whether the failure of a leased message, by its index in the lease, would give it up. */
  boolean isLastAttempt(String group, String partition, int index) {
    return (index == 0 ? cursor(group, partition).retries : 0) >= retryLimit;
  }

  /** Moves a group to the end or the beginning of what is kept; false without such a partition. */
  boolean seek(String group, String partition, boolean toEnd) {
    var stored = partitions.get(partition);
    if (stored == null) {
      return false;
    }
    var cursor = new Cursor();
    cursor.committed = toEnd ? stored.messages.size() - 1 : stored.first - 1;
    stored.cursors.put(group, cursor);
    return true;
  }

  /** Everything has become too old. */
  void retain() {
    partitions.values().forEach(stored -> stored.first = stored.messages.size());
  }

  /** Whether this is the lease that holds the partition. */
  boolean isHeld(String group, String partition, String lease) {
    return cursor(group, partition).lease.equals(lease);
  }

  /** The messages of the lease never reached anybody. */
  void giveBack(String group, String partition) {
    var cursor = cursor(group, partition);
    cursor.lease = "";
    cursor.attempts--;
  }

  /** The lease, if there is one, runs for at least so long from now. */
  void renew(String group, String partition, int seconds) {
    var cursor = cursor(group, partition);
    cursor.deadlineMs = Math.max(cursor.deadlineMs, nowMs + seconds * 1_000L);
  }

  /** Time passes. */
  void pass(long millis) {
    nowMs += millis;
    for (var stored : partitions.values()) {
      for (var cursor : stored.cursors.values()) {
        if (!cursor.lease.isEmpty() && cursor.deadlineMs <= nowMs) {
          expire(stored, cursor);
        }
      }
    }
  }

  /** The lease has ended without an acknowledgement. */
  private void expire(Partition stored, Cursor cursor) {
    cursor.lease = "";
    boolean single = cursor.leaseEnd == Math.max(cursor.committed + 1, stored.first);
    boolean all = "deliveries".equals(counts);
    boolean wide = "".equals(counts) && deadLetters;
    int most = Math.max(6, 2 * retryLimit + 2);
    cursor.unanswered = Math.min(cursor.unanswered + 1, wide ? most : all ? 2 : 0);
    if (single && (all ? cursor.retries >= retryLimit : wide && cursor.unanswered == most)) {
      giveUp(stored, cursor, cursor.leaseEnd, deadLetters);
      return;
    }
    cursor.retries += all && single ? 1 : 0;
    if (all ? !single || cursor.retries >= retryLimit : wide && cursor.unanswered >= most - 1) {
      cursor.singlyUpTo = Math.max(cursor.singlyUpTo, cursor.leaseEnd);
    }
  }

  private static void giveUp(Partition stored, Cursor cursor, int offset, boolean files) {
    if (files) {
      stored.dead.add(stored.messages.get(offset));
    }
    cursor.committed = offset;
    cursor.retries = 0;
    cursor.attempts = 0;
    cursor.unanswered = 0;
  }

  /** The expected result of each acknowledgement of one call: "ok", "noop", or the error. */
  List<String> ack(String group, String partition, List<AckItem> items) {
    var lease = items.getFirst().leaseId();
    var ids = items.stream().map(item -> item.transactionId().text()).toList();
    var statuses = items.stream().map(AckItem::status).toList();
    var stored = partitions.get(partition);
    var cursor = cursor(group, partition);
    if (!lease.isEmpty() && !lease.equals(cursor.lease)) {
      return ids.stream().map(id -> AckOutcome.LEASE_INVALID).toList();
    }
    int signalAt = Integer.MAX_VALUE;
    AckItem signal = null;
    int ok = cursor.committed;
    for (int i = 0; i < ids.size(); i++) {
      int offset = stored.offsets.getOrDefault(ids.get(i), -1);
      boolean above = !lease.isEmpty() && offset > cursor.leaseEnd;
      if (offset <= cursor.committed || above || statuses.get(i) == AckStatus.COMPLETED) {
        continue;
      }
      if (offset < signalAt) {
        signalAt = offset;
        signal = items.get(i);
      }
    }
    var responses = new ArrayList<String>();
    for (int i = 0; i < ids.size(); i++) {
      int offset = stored.offsets.getOrDefault(ids.get(i), -1);
      boolean above = !lease.isEmpty() && offset > cursor.leaseEnd;
      boolean behind = offset > signalAt;
      responses.add(response(cursor, offset, above, behind, statuses.get(i)));
      if (statuses.get(i) == AckStatus.COMPLETED && !above && offset < signalAt) {
        ok = Math.max(ok, offset);
      }
    }
    int lastFailed = lastFailed(stored, cursor, items);
    spareRetryIfAmongOthers(stored, cursor, items, lastFailed);
    if (signal != null && signal.status() == AckStatus.GIVE_BACK) {
      giveBackRest(cursor, ok);
    } else if (signal != null && signal.status() == AckStatus.POSTPONE) {
      giveBackRest(cursor, ok);
      cursor.unanswered = 0;
      cursor.backoffUntilMs = nowMs + signal.retryDelayMs();
    } else {
      settle(stored, cursor, signal, signalAt, ok);
    }
    if (signal != null && signal.status().isFailure() && cursor.retries >= retryLimit) {
      cursor.singlyUpTo = Math.max(cursor.singlyUpTo, lastFailed);
    }
    return List.copyOf(responses);
  }

  /** The last message that a call fails without having judged it alone; -1 for none. */
  private int lastFailed(Partition stored, Cursor cursor, List<AckItem> items) {
    return items.stream()
        .filter(item -> isCharged(item.status()) && !item.retriesPerMessage())
        .mapToInt(item -> stored.offsets.getOrDefault(item.transactionId().text(), -1))
        .filter(offset -> offset > cursor.committed)
        .filter(offset -> items.getFirst().leaseId().isEmpty() || offset <= cursor.leaseEnd)
        .max()
        .orElse(-1);
  }

  /** A message that fails with others keeps a retry, which it gets alone. */
  private void spareRetryIfAmongOthers(
      Partition stored, Cursor cursor, List<AckItem> items, int lastFailed) {
    int head = Math.max(cursor.committed + 1, stored.first);
    long failures =
        items.stream()
            .filter(item -> item.status() == AckStatus.FAILED || item.status() == AckStatus.RETRY)
            .filter(item -> !item.retriesPerMessage())
            .count();
    if (lastFailed > head || (lastFailed >= 0 && failures > 1 && head > cursor.singlyUpTo)) {
      cursor.retries = Math.clamp(retryLimit - 1, 0, cursor.retries);
    }
  }

  private boolean isCharged(AckStatus status) {
    return status == AckStatus.FAILED || (status == AckStatus.RETRY && "deliveries".equals(counts));
  }

  private static String response(
      Cursor cursor, int offset, boolean above, boolean behind, AckStatus status) {
    if (offset < 0 || above) {
      return AckOutcome.UNRESOLVABLE;
    }
    if (offset > cursor.committed) {
      boolean comesAgain = status != AckStatus.COMPLETED && status != AckStatus.DLQ;
      return behind && !comesAgain ? AckOutcome.BEHIND_FAILURE : "ok";
    }
    return status == AckStatus.COMPLETED ? "noop" : AckOutcome.ALREADY_COMMITTED;
  }

  /** The consumer has completed the messages up to an offset, and not begun the others. */
  private static void giveBackRest(Cursor cursor, int ok) {
    if (!cursor.lease.isEmpty() && ok < cursor.attemptBase) {
      cursor.attempts = Math.max(0, cursor.attempts - 1);
    } else {
      cursor.unanswered = 0;
    }
    cursor.retries = ok > cursor.committed ? 0 : cursor.retries;
    cursor.committed = ok;
    cursor.lease = "";
  }

  private void settle(Partition stored, Cursor cursor, AckItem failure, int signalAt, int ok) {
    var signal = failure == null ? AckStatus.COMPLETED : failure.status();
    cursor.retries = ok > cursor.committed ? 0 : cursor.retries;
    cursor.unanswered = 0;
    cursor.committed = ok;
    if (signal == AckStatus.COMPLETED) {
      if (!cursor.lease.isEmpty() && ok >= cursor.leaseEnd) {
        cursor.lease = "";
        cursor.attempts = 0;
        cursor.retries = 0;
      }
      return;
    }
    cursor.lease = "";
    boolean charged = isCharged(signal);
    if (charged && cursor.retries < retryLimit) {
      cursor.retries++;
    } else if (charged || signal == AckStatus.DLQ) {
      giveUp(stored, cursor, signalAt, signal == AckStatus.DLQ || deadLetters);
    }
    if (cursor.committed < signalAt && failure.retryDelayMs() > 0) {
      cursor.backoffUntilMs = nowMs + failure.retryDelayMs();
    }
  }

  /** Describes the options and one cursor, for debugging a history. */
  String describe(String group, String partition) {
    var stored = partitions.get(partition);
    var cursor = stored == null ? null : stored.cursors.get(group);
    var options = "%d ms, retryLimit %d of '%s'".formatted(nowMs, retryLimit, counts);
    return cursor == null
        ? options
        : "%s, committed %d, lease '%s' up to %d until %d, %d retries, %d unanswered"
            .formatted(
                options,
                cursor.committed,
                cursor.lease,
                cursor.leaseEnd,
                cursor.deadlineMs,
                cursor.retries,
                cursor.unanswered);
  }

  /** The ids of all jobs that a partition has ever stored. */
  List<String> jobs(String partition) {
    var stored = partitions.get(partition);
    return stored == null ? List.of() : List.copyOf(stored.messages);
  }

  /** Whether a job is a dead letter of any group. */
  boolean isDead(String partition, String id) {
    return partitions.get(partition).dead.contains(id);
  }

  /** The state for a group of a job that is no dead letter. */
  String state(String group, String partition, String id) {
    var stored = partitions.get(partition);
    var cursor = stored.cursors.get(group);
    int offset = stored.offsets.get(id);
    if (offset < stored.first) {
      return "unknown";
    }
    if (cursor == null) {
      return "waiting";
    }
    if (offset <= cursor.committed) {
      return "finished";
    }
    return !cursor.lease.isEmpty() && offset <= cursor.leaseEnd ? "running" : "waiting";
  }

  List<String> deadLetters() {
    return partitions.values().stream().flatMap(stored -> stored.dead.stream()).sorted().toList();
  }

  /**
   * What is left for a group. Once it has met a partition, and so has another group, only the
   * partitions that it has met count.
   */
  long pending(String group) {
    var groups = new HashSet<String>();
    partitions.values().forEach(stored -> groups.addAll(stored.cursors.keySet()));
    boolean coversAll = !groups.contains(group) || groups.size() == 1;
    long pending = 0;
    for (var stored : partitions.values()) {
      var cursor = stored.cursors.get(group);
      int from = cursor == null ? stored.first : Math.max(cursor.committed + 1, stored.first);
      pending += cursor != null || coversAll ? stored.messages.size() - from : 0;
    }
    return pending;
  }
}
