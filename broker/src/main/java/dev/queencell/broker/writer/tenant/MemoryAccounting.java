package dev.queencell.broker.writer.tenant;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Keeps the tenants' state in the writer, chiefly their queues, from exhausting the heap. Code asks
 * {@link #admits} before it creates a queue, a group or a partition, and a refusal makes the writer
 * unload idle tenants. {@link #charge} never refuses, so free bytes may be negative.
 *
 * <p>The largest tenants are refused first. One whose plan caps its partitions must leave as much
 * free as it holds, as in any {@link Budget}. One without a cap need leave only 1/32 of the
 * capacity, so that it can have a broker to itself. Another 1/32 is reserved for open messages.
 *
 * <p>A subscribed group gets a cursor in each partition that it reaches, and is never refused one.
 * The heap of those future cursors is the tenant's <em>potential</em>. It is not charged, but the
 * tenant may grow only if its potential fits too. Other tenants respect it only during the pass
 * that adds it. If several then overdraw the capacity together, the largest are unloaded.
 *
 * <p>For the writer's thread; {@link #use} and {@link #openMessageBytes} for any thread.
 */
public final class MemoryAccounting {
  private static final int RESERVE_PARTS = 32; // The reserve is 1/32, and so on.
  private static final int OVERDRAFT_PARTS = 10;
  private static final int EXTRA_PARTITIONS_PARTS = 16;

  /** For metrics, on any thread: the part of all charges that pays for cursors in advance. */
  public final AtomicLong prepaidBytes = new AtomicLong();

  private final Budget<UUID> budget;
  private final long reserveBytes;

  private final Predicate<UUID> isCapped; // Whether a tenant's plan caps its partitions.

  private boolean lacked; // Some growth was refused in this pass.

  private final Map<UUID, Long> potential = new HashMap<>();

  /** The potential that all tenants have added in this pass; its pops may create those cursors. */
  private long newPotentialBytes;

  /** The potential heap of the tenant last refused, for which unloading must make room too. */
  private long lackingPotentialBytes;

  public MemoryAccounting(long capacityBytes, Predicate<UUID> isCapped) {
    this.reserveBytes = capacityBytes / RESERVE_PARTS;
    this.budget = new Budget<>(capacityBytes - reserveBytes);
    this.isCapped = isCapped;
  }

  public long lackingPotentialBytes() {
    return lackingPotentialBytes;
  }

  /** Whether a tenant may grow by some bytes. A refusal is noted for {@code takeLack}. */
  public boolean admits(UUID tenant, long bytes) {
    if (bytes <= 0) {
      return true;
    }
    long own = potentialBytes(tenant);
    long needed = bytes + Math.max(own, newPotentialBytes); // The new potential may be its own.
    // Without a cap, a tenant leaves free as much as it holds, but at most a thirty-second.
    boolean fits =
        isCapped.test(tenant)
            ? budget.allows(tenant, needed)
            : needed <= budget.free() - Math.min(budget.held(tenant) + own, reserveBytes);
    lackingPotentialBytes = fits ? lackingPotentialBytes : own;
    return noted(fits);
  }

  public long potentialBytes(UUID tenant) {
    return potential.getOrDefault(tenant, 0L);
  }

  public void addPotential(UUID tenant, long moreBytes) {
    potential.merge(tenant, moreBytes, (before, more) -> before + more == 0 ? null : before + more);
    newPotentialBytes += Math.max(0, moreBytes);
  }

  /** Whether new cursors have overdrawn the budget by more than a tenth plus the reserve. */
  public boolean isExceeded() {
    return budget.free() < -budget.capacity() / OVERDRAFT_PARTS - reserveBytes;
  }

  /** Whether bytes fit with a tenth overdrawn, which leases and already accepted pushes may do. */
  public boolean admitsOverdraft(long bytes) {
    return noted(bytes <= 0 || bytes <= budget.free() + budget.capacity() / OVERDRAFT_PARTS);
  }

  /**
   * Whether a tenant has memory to spare for more idle partitions than each queue is granted, as
   * while it works through a large backlog. No cap counts those, so a capped tenant gets little.
   */
  public boolean hasMemoryToSpare(UUID tenant) {
    return budget.held(tenant) + potentialBytes(tenant)
        < budget.free() / (isCapped.test(tenant) ? EXTRA_PARTITIONS_PARTS : 1);
  }

  private boolean noted(boolean admitted) {
    lacked |= !admitted;
    return admitted;
  }

  /** Ends a pass; true if some growth was refused in it, so that the writer must free memory. */
  public boolean takeLack() {
    boolean before = lacked;
    lacked = false;
    newPotentialBytes = 0;
    return before;
  }

  /**
   * Throws unless a tenant may grow by some bytes. Call this before a command changes anything: the
   * writer unloads idle tenants and processes the command again, or refuses it.
   */
  public void require(UUID tenant, long bytes) {
    if (!admits(tenant, bytes)) {
      throw EngineUnavailableException.memoryFull();
    }
  }

  public long bytes(UUID tenant) {
    return budget.held(tenant);
  }

  /** Whether over half of the budget is taken, counting a tenant's potential as taken. */
  public boolean isShort(UUID tenant) {
    return budget.free() - potentialBytes(tenant) < budget.capacity() / 2;
  }

  /** The heap that is left for open messages, with their reserve. */
  public long openMessageBytes() {
    return Math.max(0, budget.free()) + reserveBytes;
  }

  public BudgetUse use() {
    return budget.use();
  }

  public void charge(UUID tenant, long moreBytes) {
    if (moreBytes > 0) {
      budget.take(tenant, moreBytes);
    } else {
      budget.giveBack(tenant, -moreBytes);
    }
  }
}
