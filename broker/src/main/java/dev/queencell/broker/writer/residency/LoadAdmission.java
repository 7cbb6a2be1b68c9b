package dev.queencell.broker.writer.residency;

import dev.queencell.broker.writer.tenant.MemoryAccounting;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.process.BudgetUse;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Tells {@code Residency} whether a tenant fits in memory before its rows are read. If not, it
 * waits, and {@link Eviction} makes room for the largest waiting one. A tenant's size is only an
 * estimate, so the read is aborted if it exceeds the free heap. The estimate is then raised, and
 * the tenant waits for that much room.
 */
public final class LoadAdmission {
  /** A tenant of up to this much heap is <em>small</em>, and so is one without a summary. */
  static final long SMALL_BYTES_MAX = 256L << 10;

  /**
   * Loads may exceed the capacity by this fraction, so that a tenant that once fitted fits again.
   * Half of it is reserved for wanted small tenants, and for those larger than the capacity.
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
    return accounting.use();
  }

  /** Begins a planning of loads, in which the tenants that still wait are checked again. */
  void beginRound() {
    lackingBytes = 0;
    givesWayFromBytes = Long.MAX_VALUE;
  }

  /**
   * Admits a tenant's load, or else notes the memory that it lacks. Waiting would not help one that
   * can never fit, so it is admitted too: its read is then aborted, and its requests are refused.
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
    return (long) (use().capacity() * (1 - OVERDRAFT));
  }

  boolean isSmall(UUID tenant) {
    return heapBytes(tenant) <= SMALL_BYTES_MAX;
  }

  private long heapBytes(UUID tenant) {
    return Math.max(tenants.summary(tenant).heapBytes(), neededBytes.getOrDefault(tenant, 0L));
  }

  BudgetUse useWithLargestWaiting() {
    var use = use();
    return new BudgetUse(use.used() + lackingBytes, use.capacity());
  }
}
