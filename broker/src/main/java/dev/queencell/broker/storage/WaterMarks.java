package dev.queencell.broker.storage;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The two thresholds of free space at which the database's disk stops accepting new data. Below the
 * first, writes of the largest tenants are refused, and of more tenants as space shrinks. Below the
 * second, all are refused.
 *
 * @param firstBytes the higher threshold
 * @param secondBytes the lower threshold
 */
public record WaterMarks(long firstBytes, long secondBytes) {
  private static final long FIRST_BYTES_MAX = 2L << 30;

  /** Refusing a tenant that stores less than the remaining space divided by this gains nothing. */
  private static final int SMALL_HOLDER_DIVISOR = 64;

  /** The watermarks for a disk of the given size. */
  public static WaterMarks of(long sizeBytes) {
    long first = Math.min(sizeBytes / 8, FIRST_BYTES_MAX);
    return new WaterMarks(first, first / 4);
  }

  /**
   * The number of watermarks that are passed. Once passed, the first one is a sixteenth higher, so
   * that the state does not flap.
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
   * The tenants that are refused between the watermarks. In the upper half of that range only dead
   * bytes count, if compacting them would end the shortage. Otherwise all of a tenant's bytes
   * count.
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
   * The largest tenants, more of them the less space is free. Halfway between the watermarks, these
   * are the tenants that store at least half as much as the largest.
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
