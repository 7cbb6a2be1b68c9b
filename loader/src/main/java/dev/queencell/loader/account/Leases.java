package dev.queencell.loader.account;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Tracks the leases that the workers of a load run hold, and counts violations of a work queue's
 * guarantees, such as two workers holding one job. Thread-safe.
 *
 * <p>A worker can't see when the broker began or ended a lease, so only certain violations count. A
 * lease counts as held from its pop's response until its ack is sent, and no longer than a lease
 * that began when the pop was sent. A count above 0 is therefore a fault of the broker on any
 * machine.
 */
public final class Leases {
  /**
   * The work-queue guarantees that a run can find violated, under their names in the run's record.
   */
  public enum Breach {
    HELD_TWICE("held by two workers at once"),
    ACK_FORGOTTEN("delivered after a confirmed acknowledgement"),
    OVER_CONCURRENCY("leased beyond their partition's concurrency"),
    OVER_RATE("delivered beyond their partition's rate");

    private final String description;

    Breach(String description) {
      this.description = description;
    }
  }

  /** The limits on concurrent leases and on the delivery rate of each partition; 0 is no limit. */
  public record Limits(int concurrency, int rate, long rateWindowNanos) {}

  public final Tally<Breach> breaches = new Tally<>(Breach.class);
  private final Map<Key, Partition> partitions = new ConcurrentHashMap<>();
  private final Limits limits;
  private final LongSupplier nanoTime;

  private record Key(int tenant, int partition) {}

  public Leases(Limits limits, LongSupplier nanoTime) {
    this.limits = limits;
    this.nanoTime = nanoTime;
  }

  /**
   * Checks a delivery whose response has just arrived.
   *
   * @param notBeforeNanos an instant that the delivery did not precede
   * @param leaseNanos the lease's length
   */
  public Lease take(int tenant, int partition, long offset, long notBeforeNanos, long leaseNanos) {
    var account = partitions.computeIfAbsent(new Key(tenant, partition), _ -> new Partition());
    var lease = new Lease(account, offset, notBeforeNanos + leaseNanos);
    account.take(lease, notBeforeNanos);
    return lease;
  }

  /** The reasons why the run fails; empty when no guarantee was violated. */
  public List<String> failures() {
    return Stream.of(Breach.values())
        .filter(breach -> breaches.get(breach) > 0)
        .map(breach -> breaches.get(breach) + " " + breach.description)
        .toList();
  }

  /** Tracks one worker's lease on one message, from its delivery to its ack. */
  public static final class Lease {
    private final Partition partition;
    private final long offset;
    private volatile long untilNanos;

    private Lease(Partition partition, long offset, long untilNanos) {
      this.partition = partition;
      this.offset = offset;
      this.untilNanos = untilNanos;
    }

    /** Records a confirmed renewal, which keeps the lease at least until then. */
    public void renewed(long newUntilNanos) {
      untilNanos = newUntilNanos;
    }

    /** Whether the lease certainly lasts at this instant. */
    private boolean isLiveAt(long nanoTime) {
      return nanoTime - untilNanos < 0;
    }

    /** The worker is about to send an ack. */
    public void release() {
      synchronized (partition) {
        partition.held.remove(offset, this);
      }
    }

    /** Records that the broker has confirmed the message's completion. */
    public void completed() {
      synchronized (partition) {
        partition.completed.add(offset);
      }
    }
  }

  /**
   * Checks a series of deliveries against the partition's rate limit, from their number and an
   * instant that none of them preceded.
   */
  private final class Deliveries {
    private long count;
    private long notBeforeNanos;

    /** Adds one; true when that many don't fit into the time that has passed. */
    boolean addExceeds(long ownNotBeforeNanos, long nowNanos) {
      if (count == 0 || ownNotBeforeNanos - notBeforeNanos < 0) {
        notBeforeNanos = ownNotBeforeNanos;
      }
      long windowsNeeded = count++ / limits.rate();
      return (nowNanos - notBeforeNanos) / limits.rateWindowNanos() < windowsNeeded;
    }
  }

  private final class Partition {
    private final Map<Long, Lease> held = new HashMap<>();
    private final SequenceSet completed = new SequenceSet();

    /**
     * The count of all deliveries detects a sustained excess rate, that of the recent ones a burst.
     */
    private final Deliveries all = new Deliveries();

    private Deliveries recent = new Deliveries();

    synchronized void take(Lease lease, long notBeforeNanos) {
      long now = nanoTime.getAsLong();
      if (limits.rate() > 0) {
        judgeRate(notBeforeNanos, now);
      }
      if (!lease.isLiveAt(now)) {
        return;
      }
      var other = held.put(lease.offset, lease);
      count(Breach.HELD_TWICE, other != null && other.isLiveAt(now));
      count(Breach.ACK_FORGOTTEN, completed.contains(lease.offset));
      if (limits.concurrency() > 0 && held.size() > limits.concurrency()) {
        held.values().removeIf(each -> !each.isLiveAt(now));
        count(Breach.OVER_CONCURRENCY, held.size() > limits.concurrency());
      }
    }

    private void judgeRate(long notBeforeNanos, long nowNanos) {
      boolean forLong = all.addExceeds(notBeforeNanos, nowNanos);
      boolean inBurst = recent.addExceeds(notBeforeNanos, nowNanos);
      count(Breach.OVER_RATE, forLong || inBurst);
      if (recent.count > limits.rate()) {
        recent = new Deliveries();
      }
    }

    private void count(Breach breach, boolean happened) {
      breaches.add(breach, happened ? 1 : 0);
    }
  }
}
