package dev.queencell.broker.writer.residency;

import dev.queencell.broker.writer.tenant.MemoryAccounting;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.process.BudgetUse;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Decides whether a tenant that is to be loaded fits in memory. It records the size of the largest
 * one that did not fit when loads were last considered, so that {@link Eviction} makes room for it.
 */
public final class LoadAdmission {
  /** A tenant of up to this much heap is <em>small</em>, and so is one without a summary. */
  static final long SMALL_BYTES_MAX = 256L << 10;

  /**
   * A load may overdraw the memory for tenants by this fraction, so that a tenant that once fitted
   * can be loaded again. Half of that is a reserve, for wanted small tenants and for tenants larger
   * than the whole capacity.
   */
  private static final double OVERDRAFT = 0.1;

  private final Tenants tenants;
  private final MemoryAccounting accounting;

  /** The free heap that a tenant's next load waits for, after one that found too little. */
  private final Map<UUID, Long> neededBytes = new HashMap<>();

  private long lackingBytes; // The heap of the largest tenant that waits for memory, or 0.

  /**
   * The size from which a busy tenant is unloaded for a wanted one; {@code Long.MAX_VALUE} if none
   * waits. Any tenant gives way to a small one; else only one of twice the size, so that two don't
   * keep displacing each other.
   */
  long givesWayFromBytes = Long.MAX_VALUE;

  public LoadAdmission(Tenants tenants, MemoryAccounting accounting) {
    this.tenants = tenants;
    this.accounting = accounting;
  }

  BudgetUse use() {
    return accounting.use(); // The used and total heap for tenants.
  }

  /** Forgets the tenants that did not fit; those that still wait are checked again. */
  void beginRound() {
    lackingBytes = 0;
    givesWayFromBytes = Long.MAX_VALUE;
  }

  /**
   * Admits a tenant's load, or else notes the memory that it lacks. A tenant that can never fit is
   * admitted too, since waiting would not help: its read then exceeds its bound, and it is refused.
   */
  boolean admit(UUID tenant, boolean isWanted, BudgetUse use) {
    long bytes = heapBytes(tenant);
    boolean mayUseReserve = (isWanted && isSmall(tenant)) || bytes > use.capacity();
    long available =
        availableBytes(use) - (mayUseReserve ? 0 : (long) (use.capacity() * OVERDRAFT / 2));
    boolean canNeverFit = bytes >= availableBytes(use) + use.used();
    if (bytes < available || canNeverFit) {
      return true;
    }
    lackingBytes = Math.max(lackingBytes, bytes);
    if (isWanted) {
      givesWayFromBytes = Math.min(givesWayFromBytes, isSmall(tenant) ? 0 : 2 * bytes);
    }
    return false;
  }

  /** The free heap with the overdraft. A load's read is aborted beyond this bound. */
  static long availableBytes(BudgetUse use) {
    return (long) (use.capacity() * (1 + OVERDRAFT)) - use.used();
  }

  /** After a read that exceeded {@code triedBytes}: whether unloading others may make room. */
  boolean mayFitLater(UUID tenant, long triedBytes) {
    long mostBytes = neededBytesMax();
    return triedBytes < mostBytes && heapBytes(tenant) < mostBytes;
  }

  /** Makes a tenant's next load wait for twice the memory that was too little. */
  void raiseEstimate(UUID tenant, long triedBytes) {
    neededBytes.put(tenant, Math.min(neededBytesMax(), 2 * triedBytes + 1)); // Grows from 0 too.
  }

  void forgetEstimate(UUID tenant) {
    neededBytes.remove(tenant);
  }

  private long neededBytesMax() {
    return (long) (use().capacity() * (1 - OVERDRAFT)); // Estimates stay below the capacity.
  }

  boolean isSmall(UUID tenant) {
    return heapBytes(tenant) <= SMALL_BYTES_MAX;
  }

  private long heapBytes(UUID tenant) {
    return Math.max(tenants.summary(tenant).heapBytes(), neededBytes.getOrDefault(tenant, 0L));
  }

  /** The use of memory, as if the largest tenant that waits for it were loaded. */
  BudgetUse demand() {
    var use = use();
    return new BudgetUse(use.used() + lackingBytes, use.capacity());
  }
}
