package dev.queencell.broker.writer.tenant;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * The heap that the writer keeps for each tenant: its queues' {@code QueueCharge}s, the ids of its
 * leases, and its {@code FormerIds}. Whoever would make a queue, a group or a partition asks first.
 * What exists is charged whatever the room, so it always loads and goes on.
 *
 * <p>The largest holders are refused first. A tenant whose plan caps its partitions may hold as
 * much as stays free, as in any {@link Budget}. A tenant without a cap leaves a thirty-second of
 * the ledger at most, so that it can have a cell to itself. Another thirty-second is kept for the
 * open messages of what exists.
 *
 * <p>For the writer's thread; {@link #use} and {@link #openMessageBytes} for any thread.
 */
public final class Ledger {
  private static final int RESERVE_PARTS = 32;
  private static final int OVERDRAFT_PARTS = 10;

  /** The part of all charges that pays for cursors that are not needed yet; for any thread. */
  public final AtomicLong prepaidBytes = new AtomicLong();

  private final Budget<UUID> budget;
  private final long reserveBytes;
  private final Predicate<UUID> isCapped;
  private boolean lacked;

  /**
   * @param isCapped tells whether a tenant's plan caps its partitions
   */
  public Ledger(long capacityBytes, Predicate<UUID> isCapped) {
    this.reserveBytes = capacityBytes / RESERVE_PARTS;
    this.budget = new Budget<>(capacityBytes - reserveBytes);
    this.isCapped = isCapped;
  }

  /** Whether a tenant may grow by some bytes. */
  public boolean admits(UUID tenant, long bytes) {
    return noted(
        bytes <= 0
            || (isCapped.test(tenant)
                ? budget.allows(tenant, bytes)
                : bytes <= budget.free() - Math.min(budget.held(tenant), reserveBytes)));
  }

  /** Whether some bytes fit the overdraft, a tenth of the ledger, for spooled pushes and leases. */
  public boolean admitsOverdraft(long bytes) {
    return noted(bytes <= 0 || bytes <= budget.free() + budget.capacity() / OVERDRAFT_PARTS);
  }

  private boolean noted(boolean admitted) {
    lacked |= !admitted;
    return admitted;
  }

  /** Whether some growth has lacked room since the last call. */
  public boolean takeLack() {
    boolean before = lacked;
    lacked = false;
    return before;
  }

  /**
   * Throws unless a tenant may grow by some bytes. Call this before a work changes anything: the
   * writer unloads silent tenants and processes the work again, or refuses it.
   */
  public void require(UUID tenant, long bytes) {
    if (!admits(tenant, bytes)) {
      throw EngineUnavailableException.memoryFull();
    }
  }

  /** What a tenant is charged now. */
  public long bytes(UUID tenant) {
    return budget.held(tenant);
  }

  /** Whether more than half is taken. Until then no tenant is refused for what others hold. */
  public boolean isShort() {
    return budget.free() < budget.capacity() / 2;
  }

  /** The heap that is left for open messages. */
  public long openMessageBytes() {
    return Math.max(0, budget.free()) + reserveBytes;
  }

  public BudgetUse use() {
    return budget.use();
  }

  /** Charges a tenant, or refunds it for a negative number. */
  public void charge(UUID tenant, long moreBytes) {
    if (moreBytes > 0) {
      budget.take(tenant, moreBytes);
    } else {
      budget.giveBack(tenant, -moreBytes);
    }
  }
}
