package dev.queencell.broker.writer.span;

import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.platform.process.BudgetUse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Keeps ended leases for transactions that come late. Say a consumer processes the leased messages
 * 1 and 2 in parallel, and acknowledges each in a transaction. That of 2 comes first, completes
 * both, and ends the lease. That of 1 must still commit, but only once. Only the lease knows which
 * messages have had a transaction, so without it {@link LateAcks} must refuse this one. A lease is
 * kept until at most a minute after its deadline, within its tenant's share of a small budget.
 */
public final class EndedLeases {
  private static final long AFTER_DEADLINE_NANOS = 60_000_000_000L;
  private static final int LEASES_PER_CURSOR_MAX = 64;

  private final TenantShares budget;

  private final Map<GroupCursor, List<Kept>> byCursor = new HashMap<>(); // Oldest first.

  private final WriterClock clock;

  private record Kept(Lease lease, TenantShares.Share share) {}

  public EndedLeases(WriterClock clock, LongSupplier budgetBytes) {
    this.budget = new TenantShares(budgetBytes, "too many leases have ended");
    this.clock = clock;
  }

  /** Keeps a lease that has just ended, if a transaction may still come for it. */
  void keepIfAwaited(GroupCursor cursor, Lease lease) {
    if (!lease.awaitsTransactions()) {
      return;
    }
    var earlier = byCursor.getOrDefault(cursor, List.of());
    if (!lease.hasTransactions()) {
      // No transaction has used this lease, so a late one is unlikely: its consumer probably
      // acknowledges only each batch's last message. Keep the lease only if the cursor has no other
      // ended one, and three quarters of the budget are free.
      if (!earlier.isEmpty() || budget.freeBytes() < budget.budgetBytes() * 3 / 4) {
        return;
      }
    } else if (earlier.size() == LEASES_PER_CURSOR_MAX) {
      removeIfKept(cursor, earlier.getFirst().lease());
    }
    var tenant = cursor.tenant();
    if (budget.allowance(tenant) > 0) { // Else the lease is lost, and a late transaction refused.
      var share = budget.open(tenant);
      share.resize(lease.shrink());
      byCursor.computeIfAbsent(cursor, _ -> new ArrayList<>(1)).add(new Kept(lease, share));
      long until = lease.deadlineNanos + AFTER_DEADLINE_NANOS;
      lease.wakeup = clock.at(until, () -> removeIfKept(cursor, lease));
    }
  }

  /** How much of the budget the kept leases take; for any thread. */
  public BudgetUse use() {
    return budget.use();
  }

  boolean keepsAnyOf(GroupCursor cursor) {
    return byCursor.containsKey(cursor);
  }

  /**
   * Whether a cursor's ended leases keep its partition in memory. Those without a transaction don't
   * while the queue has too many idle partitions there: ordinary consumers leave such a lease on
   * every partition, which would leave no room to load the partitions that still have a backlog.
   */
  boolean needsMemory(GroupCursor cursor) {
    return keepsAnyOf(cursor)
        && (!cursor.partition.queue.activity.isOverfull()
            || of(cursor).stream().anyMatch(Lease::hasTransactions));
  }

  /** A cursor's kept leases, oldest first; a copy. */
  List<Lease> of(GroupCursor cursor) {
    return byCursor.getOrDefault(cursor, List.of()).stream().map(Kept::lease).toList();
  }

  void removeIfKept(GroupCursor cursor, Lease lease) {
    var kept = byCursor.getOrDefault(cursor, List.of());
    for (int i = 0; i < kept.size(); i++) {
      if (kept.get(i).lease() == lease) {
        lease.wakeup.cancel();
        kept.remove(i).share().close();
        if (kept.isEmpty()) {
          byCursor.remove(cursor);
        }
        return;
      }
    }
  }
}
