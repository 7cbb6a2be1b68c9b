package dev.queencell.loader.account;

import dev.queencell.loader.payload.Stamp;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * The account of a whole run: every message issued, its push's end, its deliveries. Each call
 * touches one partition. Thread-safe.
 */
public final class DeliveryTracker {
  /** How many offenders are named, per kind and tenant and over all. */
  public static final int OFFENDERS_MAX = 10;

  private final TenantAccount[] tenants;
  private final int readers;
  private final boolean ordered;

  /** Opens an account in which each tenant reads its own messages, in order. */
  public DeliveryTracker(int tenantCount, int partitions, boolean verify) {
    this(tenantCount, partitions, verify, 1, true);
  }

  /**
   * Opens an account.
   *
   * @param verify false keeps counts only: nothing can be told missing, duplicate or out of order
   * @param readers the first so many tenants are groups that read the same messages: the messages
   *     of tenant 0 are owed to each of them
   * @param ordered false for messages that leave the queue as they are popped: several consumers
   *     may then hold messages of a partition at once, and there is no order to judge
   */
  public DeliveryTracker(
      int tenantCount, int partitions, boolean verify, int readers, boolean ordered) {
    this.readers = readers;
    this.ordered = ordered;
    tenants = new TenantAccount[tenantCount];
    Arrays.setAll(tenants, i -> new TenantAccount(i, partitions, verify));
  }

  public TenantAccount tenant(int index) {
    return tenants[index];
  }

  /** Hands out sequences of a partition; returns the first. */
  public long issue(int tenant, int partition, int count) {
    long base = tenants[tenant].partition(partition).issue(count);
    for (int reader = 1; tenant == 0 && reader < readers; reader++) {
      tenants[reader].partition(partition).issuedElsewhere(base, count);
    }
    return base;
  }

  /** A message goes on under the sequence that another account gave it. */
  public void passOn(int tenant, int partition, long sequence) {
    tenants[tenant].partition(partition).issuedElsewhere(sequence, 1);
  }

  /** Up to which sequence every push of the partition has been answered; -1 when none has. */
  public long confirmedThrough(int tenant, int partition) {
    return tenants[tenant].partition(partition).confirmedThrough();
  }

  /** The server said that it has this message, or will have it. */
  public void accept(int tenant, int partition, long sequence) {
    for (int reader = tenant; reader < (tenant == 0 ? readers : tenant + 1); reader++) {
      tenants[reader].partition(partition).accept(sequence);
    }
  }

  /** The push of these sequences has ended, well or not; call it after {@link #accept}. */
  public void conclude(int tenant, int partition, long base, int count) {
    tenants[tenant].partition(partition).conclude(base, count);
  }

  /**
   * Judges one delivery and counts it, with the tenant whose consumer received it.
   *
   * @param stamp as read from the payload; believed in nothing
   */
  public Column deliver(int consumerTenant, Stamp stamp) {
    var account = tenants[consumerTenant];
    Column judgement;
    if (stamp.tenant != consumerTenant) {
      judgement = Column.CROSS;
    } else if (!account.hasPartition(stamp.partition)) {
      judgement = Column.NEVER_ISSUED;
    } else {
      judgement =
          account.partition(stamp.partition).deliver(stamp.sequence, stamp.confirmed, stamp.base);
      if (judgement == Column.OUT_OF_ORDER && !ordered) {
        judgement = Column.DELIVERED;
      }
    }
    if (judgement != Column.DELIVERED) {
      account.offended(judgement, stamp);
    }
    return judgement;
  }

  /**
   * The consumer is done with a delivered message and its ack was carried out, or may have been.
   * Only what was certainly not acked explains what the broker still counts as queued.
   */
  public void complete(int tenant, int partition, long sequence) {
    var account = tenants[tenant];
    if (account.hasPartition(partition)) {
      account.partition(partition).complete(sequence);
    }
  }

  /** Whether this message has been delivered before. */
  public boolean wasDelivered(Stamp stamp) {
    var account = tenants[stamp.tenant];
    return account.hasPartition(stamp.partition)
        && account.partition(stamp.partition).wasDelivered(stamp.sequence);
  }

  /**
   * Accepted minus first deliveries. Deliveries that overtake their own push's answer and extras
   * make it smaller than what is undelivered, so zero is confirmed by {@link #undelivered}.
   */
  public long open() {
    return sum(PartitionAccount::open);
  }

  /** How many accepted messages have not been delivered; walks the bitmaps. */
  public long undelivered() {
    return sum(PartitionAccount::undelivered);
  }

  /** How many accepted messages have not been completed; walks the sets. */
  public long uncompleted() {
    return sum(PartitionAccount::uncompleted);
  }

  private long sum(ToLongFunction<PartitionAccount> count) {
    return Arrays.stream(tenants).mapToLong(tenant -> tenant.sum(count)).sum();
  }

  /** Duplicates so far. */
  public long duplicates() {
    return Arrays.stream(tenants).mapToLong(t -> t.counts.get(Column.DUPLICATE)).sum();
  }

  /** Every tenant's account at the cutoff, given what the broker says is still queued. */
  public List<TenantTotals> totals(IntFunction<Backlog> backlog) {
    return IntStream.range(0, tenants.length)
        .mapToObj(i -> tenants[i].totals(backlog.apply(i)))
        .toList();
  }
}
