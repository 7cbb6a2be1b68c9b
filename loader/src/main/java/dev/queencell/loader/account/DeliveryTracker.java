package dev.queencell.loader.account;

import dev.queencell.loader.payload.Stamp;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Tracks every message of a load run: its sequence number, the outcome of its push, and its
 * deliveries. Detects missing, duplicate and reordered messages. Each call touches one partition.
 * Thread-safe.
 */
public final class DeliveryTracker {
  /** How many offenders are named, per kind and tenant and over all. */
  static final int OFFENDERS_MAX = 10;

  private final TenantAccount[] tenants;
  private final int readers;
  private final IntPredicate ordered;

  /** Creates a tracker in which each tenant reads its own messages, in order. */
  public DeliveryTracker(int tenantCount, int partitions, boolean verify) {
    this(tenantCount, partitions, verify, 1, _ -> true);
  }

  /**
   * Creates a tracker.
   *
   * @param verify false keeps counts only, and detects no missing, duplicate or reordered message
   * @param readers the first this many tenants are groups that read the same messages: each of them
   *     must receive the messages of tenant 0
   * @param ordered false for a tenant whose messages leave the queue as they are popped: several
   *     consumers may then hold messages of a partition at once, and there is no order to check
   */
  public DeliveryTracker(
      int tenantCount, int partitions, boolean verify, int readers, IntPredicate ordered) {
    this.readers = readers;
    this.ordered = ordered;
    tenants = new TenantAccount[tenantCount];
    Arrays.setAll(tenants, i -> new TenantAccount(i, partitions, verify));
  }

  public TenantAccount tenant(int index) {
    return tenants[index];
  }

  /** Allocates sequence numbers of a partition; returns the first. */
  public long issue(int tenant, int partition, int count) {
    long base = tenants[tenant].partition(partition).issue(count);
    for (int reader = 1; tenant == 0 && reader < readers; reader++) {
      tenants[reader].partition(partition).issuedElsewhere(base, count);
    }
    return base;
  }

  /** Registers a forwarded message under the sequence that another account gave it. */
  public void passOn(int tenant, int partition, long sequence) {
    tenants[tenant].partition(partition).issuedElsewhere(sequence, 1);
  }

  /**
   * The sequence up to which every push of the partition has got its response; -1 when none has.
   */
  public long confirmedThrough(int tenant, int partition) {
    return tenants[tenant].partition(partition).confirmedThrough();
  }

  /** Records that the server has accepted this message, as stored or spooled. */
  public void accept(int tenant, int partition, long sequence) {
    for (int reader = tenant; reader < (tenant == 0 ? readers : tenant + 1); reader++) {
      tenants[reader].partition(partition).accept(sequence);
    }
  }

  /**
   * Records that the push of these sequences has ended, successfully or not; call it after {@link
   * #accept}.
   */
  public void conclude(int tenant, int partition, long base, int count) {
    tenants[tenant].partition(partition).conclude(base, count);
  }

  /**
   * Classifies one delivery and counts it for the tenant whose consumer received it.
   *
   * @param stamp as read from the payload; not trusted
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
      if (judgement == Column.OUT_OF_ORDER && !ordered.test(consumerTenant)) {
        judgement = Column.DELIVERED;
      }
    }
    if (judgement != Column.DELIVERED) {
      account.offended(judgement, stamp);
    }
    return judgement;
  }

  /**
   * Records that the ack of a delivered message was applied, or may have been. Only messages that
   * were certainly not acked explain what the broker still counts as queued.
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
   * Accepted minus first deliveries. Deliveries that overtake their own push's response, and extra
   * ones, make it smaller than what is undelivered, so zero is confirmed by {@link #undelivered}.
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

  public long duplicates() {
    return Arrays.stream(tenants).mapToLong(t -> t.counts.get(Column.DUPLICATE)).sum();
  }

  /** Every tenant's totals at the end of the run, given the broker's count of queued messages. */
  public List<TenantTotals> totals(IntFunction<Backlog> backlog) {
    return IntStream.range(0, tenants.length)
        .mapToObj(i -> tenants[i].totals(backlog.apply(i)))
        .toList();
  }
}
