package dev.queencell.loader.account;

import dev.queencell.loader.payload.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.ToLongFunction;

/**
 * One tenant's message counters and per-partition tracking in a load run. A partition is created at
 * its first use. Thread-safe.
 */
public final class TenantAccount {
  private final int index;
  private final boolean verify;
  private final AtomicReferenceArray<PartitionAccount> partitions;
  private final List<Offence> offences = new ArrayList<>();
  public final Tally<Column> counts = new Tally<>(Column.class);
  public final Tally<Cause> causes = new Tally<>(Cause.class);

  TenantAccount(int index, int partitions, boolean verify) {
    this.index = index;
    this.verify = verify;
    this.partitions = new AtomicReferenceArray<>(partitions);
  }

  PartitionAccount partition(int partition) {
    var account = partitions.get(partition);
    if (account == null) {
      partitions.compareAndSet(partition, null, new PartitionAccount(verify));
      account = partitions.get(partition);
    }
    return account;
  }

  boolean hasPartition(int partition) {
    return partition >= 0 && partition < partitions.length();
  }

  /** Sums over the partitions that were used. */
  long sum(ToLongFunction<PartitionAccount> count) {
    long sum = 0;
    for (int p = 0; p < partitions.length(); p++) {
      var partition = partitions.get(p);
      sum += partition == null ? 0 : count.applyAsLong(partition);
    }
    return sum;
  }

  /** Records an event that causes redeliveries, and how many messages it can affect. */
  public void caused(Cause cause, int messages) {
    causes.add(cause, 1);
    causes.add(Cause.EXPLAINABLE, messages);
  }

  /** Counts a faulty delivery, and keeps the first few of each column as examples. */
  public synchronized void offended(Column column, Stamp stamp) {
    counts.add(column, 1);
    if (counts.get(column) <= DeliveryTracker.OFFENDERS_MAX) {
      offences.add(new Offence(column.text(), index, stamp.partition, stamp.sequence));
    }
  }

  /** Everything counted so far; walks the bitmaps. */
  synchronized TenantTotals totals(Backlog backlog) {
    long undelivered = 0;
    long stillQueued = 0;
    var found = new ArrayList<Offence>();
    for (int p = 0; p < partitions.length(); p++) {
      var partition = partitions.get(p);
      long outstanding = partition == null ? 0 : partition.undelivered();
      long queued = outstanding == 0 ? 0 : Math.max(0, backlog.pending(p) - partition.held());
      undelivered += outstanding;
      stillQueued += Math.min(outstanding, queued);
      if (outstanding > queued && found.size() < DeliveryTracker.OFFENDERS_MAX) {
        for (int sequence : partition.firstUndelivered()) {
          found.add(new Offence(Column.MISSING.text(), index, p, Integer.toUnsignedLong(sequence)));
        }
      }
    }
    found.addAll(offences);
    stillQueued = Math.clamp(backlog.total() - sum(PartitionAccount::held), 0, stillQueued);
    var totals = counts.copy();
    totals.add(Column.ACCEPTED, sum(PartitionAccount::acceptedCount));
    totals.add(Column.DELIVERED, sum(PartitionAccount::deliveredCount));
    totals.add(Column.MISSING, undelivered - stillQueued);
    totals.add(Column.BACKLOG, stillQueued);
    totals.add(Column.EXTRA, sum(PartitionAccount::extra));
    totals.add(Column.IN_FLIGHT, sum(PartitionAccount::inFlight));
    return new TenantTotals(index, totals, backlog.known(), causes.copy(), found);
  }
}
