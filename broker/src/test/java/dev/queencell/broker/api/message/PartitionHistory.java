package dev.queencell.broker.api.message;

import dev.queencell.broker.engine.PushOutcome;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Records the requests and responses of concurrent clients on one queue's partitions, and checks
 * the delivery rules that must hold in whichever order the broker processed them.
 *
 * <p>An operation took effect at some moment between its request and its response. A rule is broken
 * only when no choice of these moments explains the responses. An operation without a clear
 * response may or may not have happened, at any time from its request on. Recording is thread-safe.
 */
final class PartitionHistory {
  /** How much longer than requested a lease may last after a reload, since it is read back late. */
  static final long LEASE_SLACK_NANOS = 3_000_000_000L;

  static final String UNKNOWN_ID = PushOutcome.UNKNOWN_ID.toString();

  /**
   * A push of one message.
   *
   * @param status queued, duplicate, or null if the outcome is unknown
   */
  record Push(
      String partition,
      String transactionId,
      String status,
      String messageId,
      long start,
      long end) {}

  /** A delivered message. */
  record Delivered(String transactionId, long offset) {}

  /**
   * A pop that brought messages of one partition.
   *
   * @param lease empty when they were acknowledged with their delivery
   */
  record Pop(
      String group,
      String partition,
      String lease,
      long leaseNanos,
      List<Delivered> messages,
      long start,
      long end) {
    boolean isLeased() {
      return !lease.isEmpty();
    }
  }

  /**
   * A recorded acknowledgement.
   *
   * @param lease empty for none
   * @param upTo the highest offset that it completed, -1 for none
   * @param success null if the outcome is unknown
   * @param released whether it ended the lease; true also if the outcome is unknown
   */
  record Ack(
      String group,
      String partition,
      String lease,
      long upTo,
      Boolean success,
      boolean released,
      long start,
      long end) {}

  /** A successful lease renewal. */
  record Renewal(String lease, long leaseNanos, long start, long end) {}

  private final Collection<Push> pushes = new ConcurrentLinkedQueue<>();
  private final Collection<Pop> pops = new ConcurrentLinkedQueue<>();
  private final Collection<Ack> acks = new ConcurrentLinkedQueue<>();
  private final Collection<Renewal> renewals = new ConcurrentLinkedQueue<>();
  private final Collection<String> rolledBack = new ConcurrentLinkedQueue<>();

  void add(Push push) {
    pushes.add(push);
  }

  void add(Pop pop) {
    pops.add(pop);
  }

  void add(Ack ack) {
    acks.add(ack);
  }

  void add(Renewal renewal) {
    renewals.add(renewal);
  }

  /** A transaction that was rolled back would have stored this message. */
  void addRolledBack(String transactionId) {
    rolledBack.add(transactionId);
  }

  /** Counts of all operations, to show that the test did something. */
  String summary() {
    return "%d pushes, %d pops, %d acknowledgements, %d renewals, %d rolled back"
        .formatted(pushes.size(), pops.size(), acks.size(), renewals.size(), rolledBack.size());
  }

  /** Describes every broken rule; empty for a valid history. */
  List<String> violations() {
    var found = new ArrayList<String>();
    var offsets = offsets(found);
    pushesAreStoredOnce(found);
    pushesKeepTheirOrder(offsets, found);
    nothingIsSkipped(found);
    leasesExclude(found);
    acknowledgementsAreFinal(found);
    lateHoldersAreRefused(found);
    whatWasRolledBackNeverComes(found);
    return found;
  }

  /**
   * Accepted messages that never reached a group; valid at the end, when everything was drained.
   */
  List<String> undelivered(String group) {
    Set<String> came = new HashSet<>();
    pops.stream()
        .filter(pop -> pop.group().equals(group))
        .forEach(pop -> pop.messages().forEach(m -> came.add(m.transactionId())));
    return pushes.stream()
        .filter(push -> "queued".equals(push.status()) && !came.contains(push.transactionId()))
        .map(Push::transactionId)
        .toList();
  }

  /** An offset holds one message for everybody, and no offset is left out. */
  private Map<String, Map<String, Long>> offsets(List<String> found) {
    Map<String, Map<Long, String>> byOffset = new HashMap<>();
    Map<String, Map<String, Long>> byId = new HashMap<>();
    for (var pop : pops) {
      for (var message : pop.messages()) {
        var there =
            byOffset
                .computeIfAbsent(pop.partition(), key -> new HashMap<>())
                .putIfAbsent(message.offset(), message.transactionId());
        if (there != null && !there.equals(message.transactionId())) {
          found.add("offset %d was %s and %s".formatted(message.offset(), there, message));
        }
        var at =
            byId.computeIfAbsent(pop.partition(), key -> new HashMap<>())
                .putIfAbsent(message.transactionId(), message.offset());
        if (at != null && at != message.offset()) {
          found.add("%s was at %d and at %d".formatted(message, at, message.offset()));
        }
      }
    }
    byOffset.forEach((partition, all) -> {
      for (long offset = 0; offset < all.size(); offset++) {
        if (!all.containsKey(offset)) {
          found.add("partition %s has no offset %d".formatted(partition, offset));
        }
      }
    });
    return byId;
  }

  private void pushesAreStoredOnce(List<String> found) {
    Map<String, String> originals = new HashMap<>();
    Map<String, Integer> stored = new HashMap<>();
    for (var push : pushes) {
      if (push.status() == null) {
        continue;
      }
      var key = push.partition() + "/" + push.transactionId();
      if (push.status().equals("queued") && stored.merge(key, 1, Integer::sum) > 1) {
        found.add(key + " was queued twice");
      }
      // The id of a duplicate's original can't be read while the database is away.
      if (push.status().equals("duplicate") && push.messageId().equals(UNKNOWN_ID)) {
        continue;
      }
      var original = originals.putIfAbsent(key, push.messageId());
      if (original != null && !original.equals(push.messageId())) {
        found.add("%s has the ids %s and %s".formatted(key, original, push.messageId()));
      }
    }
  }

  /** A push that began after another one's response is ordered after it. */
  private void pushesKeepTheirOrder(Map<String, Map<String, Long>> offsets, List<String> found) {
    for (var later : pushes) {
      var laterAt = at(offsets, later);
      for (var earlier : pushes) {
        var earlierAt = at(offsets, earlier);
        if (earlier.end() < later.start()
            && later.partition().equals(earlier.partition())
            && earlierAt != null
            && laterAt != null
            && earlierAt > laterAt) {
          found.add("%s stands before %s".formatted(later, earlier));
        }
      }
    }
  }

  private static Long at(Map<String, Map<String, Long>> offsets, Push push) {
    return "queued".equals(push.status())
        ? offsets.getOrDefault(push.partition(), Map.of()).get(push.transactionId())
        : null;
  }

  /** A pop's messages follow those that the group has received before. */
  private void nothingIsSkipped(List<String> found) {
    for (var ofCursor : popsByCursor().values()) {
      for (var pop : ofCursor) {
        long next = pop.messages().getFirst().offset();
        for (var message : pop.messages()) {
          if (message.offset() != next++) {
            found.add("a gap inside " + pop);
          }
        }
        long before = pop.messages().getFirst().offset();
        var given = new HashSet<Long>();
        for (var other : ofCursor) {
          if (other.start() <= pop.end()) {
            other.messages().forEach(message -> given.add(message.offset()));
          }
        }
        for (long offset = 0; offset < before; offset++) {
          if (!given.contains(offset) && pop.isLeased()) {
            found.add("offset %d was skipped by %s".formatted(offset, pop));
          }
        }
      }
    }
  }

  /** While one consumer certainly holds a partition, no other receives its messages. */
  private void leasesExclude(List<String> found) {
    for (var ofCursor : popsByCursor().values()) {
      for (var holder : ofCursor) {
        for (var other : ofCursor) {
          if (holder.isLeased()
              && holder.end() < other.start()
              && other.end() < surelyUntil(holder)
              && !mayBeReleased(holder, other.end())) {
            found.add("%s was served while %s held the partition".formatted(other, holder));
          }
        }
      }
    }
  }

  /** Until when a lease lives whatever the broker's moments were. */
  private long surelyUntil(Pop pop) {
    long until = pop.start() + pop.leaseNanos();
    for (var renewal : renewals) {
      if (renewal.lease().equals(pop.lease())) {
        until = Math.max(until, renewal.start() + renewal.leaseNanos());
      }
    }
    return until;
  }

  private long possiblyUntil(Pop pop) {
    long until = pop.end() + pop.leaseNanos();
    for (var renewal : renewals) {
      if (renewal.lease().equals(pop.lease())) {
        until = Math.max(until, renewal.end() + renewal.leaseNanos());
      }
    }
    return until + LEASE_SLACK_NANOS;
  }

  private boolean mayBeReleased(Pop holder, long before) {
    return acks.stream()
        .anyMatch(ack ->
            ack.released()
                && ack.group().equals(holder.group())
                && ack.partition().equals(holder.partition())
                && ack.start() < before
                && ack.end() > holder.start());
  }

  private void acknowledgementsAreFinal(List<String> found) {
    for (var ack : acks) {
      if (!Boolean.TRUE.equals(ack.success())) {
        continue;
      }
      for (var pop : pops) {
        if (pop.start() > ack.end()
            && pop.group().equals(ack.group())
            && pop.partition().equals(ack.partition())
            && pop.messages().getFirst().offset() <= ack.upTo()) {
          found.add("%s came again after %s".formatted(pop, ack));
        }
      }
    }
    for (var ofCursor : popsByCursor().values()) {
      var once = new HashSet<Long>();
      for (var pop : ofCursor) {
        for (var message : pop.messages()) {
          if (!pop.isLeased() && !once.add(message.offset())) {
            found.add("%s came twice though it was acknowledged at once".formatted(message));
          }
        }
      }
    }
  }

  /** Under a lease that has surely ended, or that another one has followed, nothing is done. */
  private void lateHoldersAreRefused(List<String> found) {
    for (var ack : acks) {
      if (!Boolean.TRUE.equals(ack.success()) || ack.lease().isEmpty()) {
        continue;
      }
      var own = popOf(ack);
      for (var pop : pops) {
        boolean sameCursor =
            pop.group().equals(ack.group()) && pop.partition().equals(ack.partition());
        if (pop.lease().equals(ack.lease()) && sameCursor && ack.start() > possiblyUntil(pop)) {
          found.add("%s succeeded after its lease %s".formatted(ack, pop));
        }
        if (own != null
            && sameCursor
            && !pop.lease().equals(ack.lease())
            && pop.start() > own.end()
            && pop.end() < ack.start()) {
          found.add("%s succeeded though %s has followed it".formatted(ack, pop));
        }
      }
    }
  }

  private void whatWasRolledBackNeverComes(List<String> found) {
    var never = new HashSet<>(rolledBack);
    for (var pop : pops) {
      for (var message : pop.messages()) {
        if (never.contains(message.transactionId())) {
          found.add("%s came though it was rolled back".formatted(message));
        }
      }
    }
  }

  private Pop popOf(Ack ack) {
    return pops.stream()
        .filter(pop -> pop.lease().equals(ack.lease()) && pop.partition().equals(ack.partition()))
        .findFirst()
        .orElse(null);
  }

  private Map<String, List<Pop>> popsByCursor() {
    Map<String, List<Pop>> byCursor = new HashMap<>();
    for (var pop : pops) {
      byCursor
          .computeIfAbsent(pop.group() + "/" + pop.partition(), key -> new ArrayList<>())
          .add(pop);
    }
    byCursor.values().forEach(ofCursor -> ofCursor.sort(Comparator.comparingLong(Pop::start)));
    return byCursor;
  }
}
