package dev.queencell.broker.writer.queue;

import dev.queencell.api.plan.Holdings;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.HttpProblem;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Enforces a tenant's storage quota on requests, on the runs of schedules, and on the copies that
 * the broker itself makes of stored messages. It measures a tenant's stored bytes at most once a
 * second, and the tenant is <em>full</em> while the last measurement has reached the quota.
 *
 * <p>Consuming goes on while a tenant is full, so messages may still become dead letters until the
 * tenant exceeds its quota by a margin: the quota once more, within bounds. Workers may use the
 * first half of that margin to store the results of the jobs that they complete.
 *
 * <p>A method with {@link QueueCaps} uses the quota that came with the request; the others use the
 * tenant's stored limits.
 */
public final class StorageQuota {
  private static final long MARGIN_BYTES_MIN = 8L << 20;
  private static final long MARGIN_BYTES_MAX = 1L << 30;

  /** A measurement visits all partitions of its tenant, so it is used for this long. */
  private static final long MEASURED_MICROS = 1_000_000;

  private final OpenCommit commit;
  private final Tenants tenants;
  private final ToLongFunction<UUID> storedBytes; // Measures a tenant.
  private final Function<UUID, Holdings> holdings; // Breaks that down, for a refusal.

  /** Each tenant's stored bytes; cleared for all at once. Other threads read it too. */
  private final Map<UUID, Long> measured = new ConcurrentHashMap<>();

  /** What takes up each tenant's storage, as a refusal says it; cleared with {@link #measured}. */
  private final Map<UUID, String> usageTexts = new HashMap<>();

  private volatile long measuredSinceMicros; // When the measurements were last cleared.

  public StorageQuota(
      OpenCommit commit,
      Tenants tenants,
      ToLongFunction<UUID> storedBytes,
      Function<UUID, Holdings> holdings) {
    this.commit = commit;
    this.tenants = tenants;
    this.storedBytes = storedBytes;
    this.holdings = holdings;
  }

  /** Refuses a full tenant's growth with 403, and says what fills it if the caller may know. */
  public void requireRoom(UUID tenant, QueueCaps caps) {
    if (refuses(tenant, caps)) {
      throw refusal(tenant, caps);
    }
  }

  public boolean refuses(UUID tenant, QueueCaps caps) {
    return isFull(tenant, caps.retainedBytesMax);
  }

  /** Whether a job's result of so many bytes fits into the quota plus half of the margin. */
  public boolean marginAdmits(UUID tenant, QueueCaps caps, long bytes) {
    long bytesMax = caps.retainedBytesMax;
    return bytesOf(tenant) + bytes - marginBytes(bytesMax) / 2 <= bytesMax;
  }

  private static long marginBytes(long bytesMax) {
    return Math.clamp(bytesMax, MARGIN_BYTES_MIN, MARGIN_BYTES_MAX);
  }

  /**
   * Like {@link #requireRoom}, for the state of a stream query, such as its running sums. The query
   * can't consume unless that grows, so it gets the largest margin, whatever the quota.
   */
  public void requireForStreamState(UUID tenant, QueueCaps caps) {
    long bytesMax = caps.retainedBytesMax;
    if (bytesMax != TenantLimits.UNLIMITED && bytesOf(tenant) - MARGIN_BYTES_MAX > bytesMax) {
      throw refusal(tenant, caps);
    }
  }

  private HttpProblem refusal(UUID tenant, QueueCaps caps) {
    if (!caps.showsUse) { // The caller may not learn the names of queues.
      return briefRefusal();
    }
    return refusal(
        usageTexts.computeIfAbsent(tenant, _ -> "In use: " + holdings.apply(tenant).inWords()));
  }

  /** The refusal of a full tenant's request that does not say what takes up the storage. */
  public static HttpProblem briefRefusal() {
    return refusal("GET /api/v1/account shows what uses the space, to an API key with scopes");
  }

  private static HttpProblem refusal(String details) {
    var text =
        "the cluster stores as much as max_retained_bytes allows; consuming and deleting still work. ";
    return new HttpProblem(403, text + details, "storage_quota_exceeded")
        .limitedBy(PlanLimit.MAX_RETAINED_BYTES.column());
  }

  /** Whether a current measurement shows that {@link #requireRoom} passes. For any thread. */
  public boolean isKnownToPass(UUID tenant, QueueCaps caps, long nowMicros) {
    return nowMicros - measuredSinceMicros < MEASURED_MICROS
        && measured.getOrDefault(tenant, Long.MAX_VALUE) < caps.retainedBytesMax
        && !tenants.wasFull(tenant); // Else requireRoom must first correct the last verdict.
  }

  /** Whether a tenant is full by the quota that its last request has named. */
  public boolean isFull(UUID tenant) {
    return isFull(tenant, tenants.limits(tenant).get(PlanLimit.MAX_RETAINED_BYTES));
  }

  private boolean isFull(UUID tenant, long bytesMax) {
    if (bytesMax == TenantLimits.UNLIMITED) {
      return false;
    }
    boolean isFull = bytesOf(tenant) >= bytesMax;
    if (isFull != tenants.wasFull(tenant)) {
      tenants.noteFull(tenant, isFull);
    }
    return isFull;
  }

  /** Whether a tenant stores so much that no more of its messages may become dead letters. */
  public boolean isFarOver(UUID tenant) {
    long bytesMax = tenants.limits(tenant).get(PlanLimit.MAX_RETAINED_BYTES);
    return bytesMax != TenantLimits.UNLIMITED && bytesOf(tenant) - marginBytes(bytesMax) > bytesMax;
  }

  public boolean isAboveShare(UUID tenant, double share) {
    long bytesMax = tenants.limits(tenant).get(PlanLimit.MAX_RETAINED_BYTES);
    return bytesMax != TenantLimits.UNLIMITED && bytesOf(tenant) > bytesMax * share;
  }

  /** Adds bytes just stored, such as a dead letter or a job's result, to the measurement. */
  public void countStored(UUID tenant, long bytes) {
    measured.computeIfPresent(tenant, (_, before) -> before + bytes);
  }

  private long bytesOf(UUID tenant) {
    if (commit.nowMicros() - measuredSinceMicros >= MEASURED_MICROS) {
      measured.clear();
      usageTexts.clear();
      measuredSinceMicros = commit.nowMicros();
    }
    return measured.computeIfAbsent(tenant, storedBytes::applyAsLong);
  }
}
