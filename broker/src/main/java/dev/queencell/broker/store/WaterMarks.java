package dev.queencell.broker.store;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The two levels of free space at which a disk stops taking new data. Between them the refusal
 * spreads from the tenant that takes most to all tenants.
 *
 * @param firstBytes with less free space the largest holders are refused
 * @param secondBytes with less free space everybody is refused
 */
public record WaterMarks(long firstBytes, long secondBytes) {
  private static final long FIRST_BYTES_MAX = 2L << 30;

  /** Refusing a tenant that stores less than this part of the remaining room would gain nothing. */
  private static final int SMALL_HOLDER_DIVISOR = 64;

  /** The marks of a disk of a size. */
  public static WaterMarks of(long sizeBytes) {
    long first = Math.min(sizeBytes / 8, FIRST_BYTES_MAX);
    return new WaterMarks(first, first / 4);
  }

  /**
   * The number of marks that are passed. A passed first mark ends a sixteenth higher, so that the
   * state does not flap.
   */
  public int passed(long freeBytes, int passedBefore) {
    if (freeBytes < secondBytes) {
      return 2;
    }
    return freeBytes < firstBytes + (passedBefore > 0 ? firstBytes / 16 : 0) ? 1 : 0;
  }

  /** Compaction begins with less free space than this. */
  public long compactionBytes() {
    return 4 * firstBytes;
  }

  /**
   * The tenants that are refused between the marks. On the first half of the way, only the holders
   * of dead bytes are refused, if compacting those would end the shortage. Otherwise all of a
   * tenant's bytes count.
   */
  public Set<UUID> refused(long freeBytes, Map<UUID, DiskUsage.Use> uses) {
    long halfwayBytes = (firstBytes + secondBytes) / 2;
    long deadBytes = uses.values().stream().mapToLong(DiskUsage.Use::deadBytes).sum();
    boolean onlyDead = freeBytes > halfwayBytes && halfwayBytes + deadBytes >= firstBytes;
    var bytes = new HashMap<UUID, Long>();
    uses.forEach((tenant, use) -> bytes.put(tenant, onlyDead ? use.deadBytes() : use.totalBytes()));
    return (onlyDead ? new WaterMarks(firstBytes, halfwayBytes) : this)
        .largestHolders(freeBytes, bytes);
  }

  /**
   * The largest holders, more of them the less is free. Halfway between the marks, these are the
   * tenants that store at least half as much as the largest holder.
   */
  Set<UUID> largestHolders(long freeBytes, Map<UUID, Long> storedBytes) {
    long available = Math.min(freeBytes, firstBytes) - secondBytes;
    long largest = storedBytes.values().stream().max(Long::compare).orElse(0L);
    double wayLeft = (double) available / (firstBytes - secondBytes);
    double bound = Math.max(wayLeft * largest, (double) available / SMALL_HOLDER_DIVISOR);
    return storedBytes.keySet().stream()
        .filter(tenant -> storedBytes.get(tenant) >= bound)
        .collect(Collectors.toUnmodifiableSet());
  }
}
