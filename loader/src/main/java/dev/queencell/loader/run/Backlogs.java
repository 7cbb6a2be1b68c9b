package dev.queencell.loader.run;

import dev.queencell.client.QueenException;
import dev.queencell.client.QueenStatusException;
import dev.queencell.loader.account.Backlog;
import dev.queencell.platform.Interrupts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;

/**
 * Queries the broker for the backlog of tenants that have undelivered messages at the end of a run:
 * the group's depth per partition, or the queue's total if the broker reports no depth. Retries a
 * failed query for 15 s, since a broker that was just killed restarts.
 */
final class Backlogs {
  private static final long RETRY_TIMEOUT_NANOS = 15_000_000_000L;

  /** The default consumer group. */
  private static final String QUEUE_MODE = "__QUEUE_MODE__";

  private static final long PAUSE_MS = 500;

  private Backlogs() {}

  /** Backlogs by tenant index, for these members. */
  static Map<Integer, Backlog> fetch(List<Member> members) {
    var found = new ConcurrentHashMap<Integer, Backlog>();
    long deadline = System.nanoTime() + RETRY_TIMEOUT_NANOS;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var member : members) {
        threads.execute(() -> found.put(member.index(), fetch(member, deadline)));
      }
    }
    return found;
  }

  private static Backlog fetch(Member member, long deadline) {
    while (true) {
      try {
        return fetchOnce(member);
      } catch (QueenException e) {
        if (System.nanoTime() - deadline > 0 || !Interrupts.sleep(PAUSE_MS)) {
          return Backlog.UNKNOWN;
        }
      }
    }
  }

  private static Backlog fetchOnce(Member member) {
    var group = member.group().isEmpty() ? QUEUE_MODE : member.group();
    try {
      var depth = member.client().depth(member.queue(), group);
      var byPartition = new HashMap<Integer, Long>();
      for (var pending : depth.pendingByPartition().entrySet()) {
        byPartition.put(member.partitionIndex(pending.getKey()), pending.getValue());
      }
      byPartition.remove(-1);
      return new Backlog(true, depth.pending(), byPartition);
    } catch (QueenStatusException e) {
      if (e.status() != 404 && e.status() != 403) {
        throw e;
      }
      return new Backlog(true, member.client().queue(member.queue()).pending(), Map.of());
    }
  }
}
