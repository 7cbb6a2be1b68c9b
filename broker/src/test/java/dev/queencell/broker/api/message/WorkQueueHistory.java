package dev.queencell.broker.api.message;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Records the requests and responses of one group's concurrent workers on a {@code shared} or
 * {@code ordered} queue, and checks the delivery rules. As in {@link PartitionHistory}, an
 * operation took effect between its request and its response, and a rule is broken only when no
 * choice of these moments explains the responses. Recording is thread-safe.
 */
final class WorkQueueHistory {
  /** The queue's options. */
  record Rules(boolean ordered, int concurrency, int rate, long rateWindowNanos, long leaseNanos) {}

  /** One message of a pop's response. */
  record Delivery(String partition, long offset, String lease, int attempt, long start, long end) {
    boolean isOfSameMessage(Delivery other) {
      return offset == other.offset && partition.equals(other.partition);
    }
  }

  /**
   * The acknowledgement of a delivery.
   *
   * @param completes false if it returns the message to the queue
   * @param success null if the outcome is unknown
   */
  record Ack(Delivery of, boolean completes, Boolean success, long start, long end) {
    boolean mayHaveCompleted() {
      return completes && !Boolean.FALSE.equals(success);
    }
  }

  /** A successful lease renewal. */
  record Renewal(String lease, long start, long end) {}

  /** The interval in which a worker certainly held a message's lease; may be empty. */
  private record Hold(Delivery of, long until) {
    boolean includes(long instant) {
      return of.end() <= instant && instant < until;
    }
  }

  private final Rules rules;
  private final Collection<Delivery> deliveries = new ConcurrentLinkedQueue<>();
  private final Collection<Ack> acks = new ConcurrentLinkedQueue<>();
  private final Collection<Renewal> renewals = new ConcurrentLinkedQueue<>();

  WorkQueueHistory(Rules rules) {
    this.rules = rules;
  }

  void add(Delivery delivery) {
    deliveries.add(delivery);
  }

  void add(Ack ack) {
    acks.add(ack);
  }

  void add(Renewal renewal) {
    renewals.add(renewal);
  }

  String summary() {
    return "%d deliveries, %d acknowledgements, %d renewals"
        .formatted(deliveries.size(), acks.size(), renewals.size());
  }

  /** Describes every broken rule; empty for a valid history. */
  List<String> violations() {
    var found = new ArrayList<String>();
    for (var own :
        deliveries.stream().collect(Collectors.groupingBy(Delivery::partition)).values()) {
      leasesExcludeAndStayWithinTheConcurrency(own, found);
      deliveriesStayWithinTheRate(own, found);
      attemptsAreCounted(own, found);
      acknowledgementsAreFinalAndTheHolders(own, found);
      if (rules.ordered()) {
        popsBeginAtTheFirstOpenMessage(own, found);
      }
    }
    return found;
  }

  /** The first offsets of a partition that nobody can have completed by an instant. */
  List<Long> open(String partition, long offsets, long instant) {
    var completed =
        acks.stream()
            .filter(ack -> ack.of().partition().equals(partition))
            .filter(ack -> ack.mayHaveCompleted() && ack.start() < instant)
            .map(ack -> ack.of().offset())
            .collect(Collectors.toSet());
    return LongStream.range(0, offsets).boxed().filter(o -> !completed.contains(o)).toList();
  }

  private void leasesExcludeAndStayWithinTheConcurrency(List<Delivery> own, List<String> found) {
    var holds = own.stream().map(this::hold).toList();
    for (var delivery : own) {
      var holders = holds.stream().filter(hold -> hold.includes(delivery.end())).toList();
      if (holders.stream().filter(hold -> hold.of().isOfSameMessage(delivery)).count() > 1) {
        found.add("%s was held by two workers".formatted(delivery));
      }
      if (rules.concurrency() > 0 && holders.size() > rules.concurrency()) {
        found.add("%d leases exceeded the concurrency at %s".formatted(holders.size(), delivery));
      }
    }
  }

  private Hold hold(Delivery delivery) {
    long until = delivery.start() + rules.leaseNanos();
    for (var renewal : renewals) {
      if (renewal.lease().equals(delivery.lease()) && renewal.end() < until) {
        until = Math.max(until, renewal.start() + rules.leaseNanos());
      }
    }
    for (var ack : acks) {
      until = ack.of().equals(delivery) ? Math.min(until, ack.start()) : until;
    }
    return new Hold(delivery, until);
  }

  private void deliveriesStayWithinTheRate(List<Delivery> own, List<String> found) {
    for (var first : own) {
      long end = first.start() + rules.rateWindowNanos();
      long within = own.stream().filter(d -> d.start() >= first.start() && d.end() < end).count();
      if (rules.rate() > 0 && within > rules.rate()) {
        found.add("%d deliveries exceeded the rate from %s on".formatted(within, first));
      }
    }
  }

  private static void attemptsAreCounted(List<Delivery> own, List<String> found) {
    for (var earlier : own) {
      for (var later : own) {
        if (earlier.isOfSameMessage(later)
            && earlier.end() < later.start()
            && earlier.attempt() >= later.attempt()) {
          found.add("%s did not count %s".formatted(later, earlier));
        }
      }
    }
  }

  private void acknowledgementsAreFinalAndTheHolders(List<Delivery> own, List<String> found) {
    for (var ack : acks) {
      for (var other : own) {
        if (!Boolean.TRUE.equals(ack.success()) || !other.isOfSameMessage(ack.of())) {
          continue;
        }
        if (ack.completes() && other.start() > ack.end()) {
          found.add("%s came again after %s".formatted(other, ack));
        }
        if (other.start() > ack.of().end() && other.end() < ack.start()) {
          found.add("%s succeeded though %s has followed it".formatted(ack, other));
        }
      }
    }
  }

  private void popsBeginAtTheFirstOpenMessage(List<Delivery> own, List<String> found) {
    for (var pop : own.stream().collect(Collectors.groupingBy(Delivery::lease)).values()) {
      var first = pop.stream().min(Comparator.comparingLong(Delivery::offset)).orElseThrow();
      var overtaken = open(first.partition(), first.offset(), first.end());
      if (!overtaken.isEmpty()) {
        found.add("%s overtook the offsets %s".formatted(first, overtaken));
      }
    }
  }
}
