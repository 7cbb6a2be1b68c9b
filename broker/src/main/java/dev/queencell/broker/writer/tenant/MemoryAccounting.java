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
 * Tracks and limits the heap that each tenant's state takes in the writer: its queues, the ids of
 * its leases, and its partition ids from before a move. Code asks {@link #admits} before it creates
 * a queue, a group or a partition. {@link #charge} never refuses, so free bytes may be negative.
 *
 * <p>The largest tenants are refused first. A tenant whose plan caps its partitions may hold as
 * much as stays free, as in any {@link Budget}. A tenant without a cap may fill all but a
 * thirty-second of the capacity, so that it can have a broker to itself. Another thirty-second is
 * reserved for <em>open</em> messages, which are leased, retrying or delayed.
 *
 * <p>The cursors that a tenant's groups may still need are its <em>potential</em> heap. In the pass
 * that adds it, it counts against everybody's growth, and later only against that tenant's. So each
 * tenant fits by itself, and when several together overdraw the capacity, the largest are unloaded.
 *
 * <p>For the writer's thread; {@link #use} and {@link #openMessageBytes} for any thread.
 */
public final class MemoryAccounting {
  private static final int RESERVE_PARTS = 32; // Each of these is a divisor.
  private static final int OVERDRAFT_PARTS = 10;
  private static final int EXTRA_PARTITIONS_PARTS = 16;

  /** For metrics, on any thread: the part of all charges that pays for cursors in advance. */
  public final AtomicLong prepaidBytes = new AtomicLong();

  private final Budget<UUID> budget;
  private final long reserveBytes;

  /** Whether a tenant's plan caps its partitions. */
  private final Predicate<UUID> isCapped;

  private boolean lacked; // Some growth was refused in this pass.

  /** Each tenant's potential heap; none for 0. */
  private final Map<UUID, Long> potential = new HashMap<>();

  /** The growth of all tenants' potential heap in this pass, whose end may create the cursors. */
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

  /** Whether a tenant may grow by some bytes. A refusal is noted, and has tenants unloaded. */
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

  /** Whether new cursors, which are never refused, have overdrawn a tenth and the reserve too. */
  public boolean isExceeded() {
    return budget.free() < -budget.capacity() / OVERDRAFT_PARTS - reserveBytes;
  }

  /** Whether bytes fit with a tenth overdrawn, as leases and already accepted pushes may. */
  public boolean admitsOverdraft(long bytes) {
    return noted(bytes <= 0 || bytes <= budget.free() + budget.capacity() / OVERDRAFT_PARTS);
  }

  /**
   * Whether a tenant may keep more idle partitions in memory than each queue's fixed allowance, as
   * its consumers do when they work through a backlog that memory does not hold. No cap counts
   * those, so a tenant with a cap may hold only a small part of what is free.
   */
  public boolean admitsExtraPartitions(UUID tenant) {
    return budget.held(tenant) + potentialBytes(tenant)
        < budget.free() / (isCapped.test(tenant) ? EXTRA_PARTITIONS_PARTS : 1);
  }

  private boolean noted(boolean admitted) {
    lacked |= !admitted;
    return admitted;
  }

  /** Ends a pass; returns whether some growth was refused in it. */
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

  /** Whether over half is taken, with a tenant's potential; only then may others crowd it out. */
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

  /** Charges a tenant, or refunds it for a negative number. */
  public void charge(UUID tenant, long moreBytes) {
    if (moreBytes > 0) {
      budget.take(tenant, moreBytes);
    } else {
      budget.giveBack(tenant, -moreBytes);
    }
  }
}
