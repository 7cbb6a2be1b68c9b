package dev.queencell.broker.http;

import dev.queencell.http.HttpProblem;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A budget of heap for requests under way. A tenant may hold as much as is still free, so one
 * tenant gets half at most and always leaves some for the next. Thread-safe.
 */
public final class TenantShares {
  private final Map<UUID, Long> held = new HashMap<>();
  private final String refusal;
  private long freeBytes;

  /**
   * @param refusal tells a client what there is too much of
   */
  public TenantShares(long budgetBytes, String refusal) {
    this.freeBytes = budgetBytes;
    this.refusal = refusal;
  }

  /** The bytes of one request, held until {@link #close()}. */
  public final class Share implements AutoCloseable {
    private final UUID tenant;
    private long bytes;

    private Share(UUID tenant) {
      this.tenant = tenant;
    }

    public long bytes() {
      return bytes;
    }

    /** Corrects the share to the bytes that are in use; never refuses. */
    public void resize(long usedBytes) {
      add(tenant, usedBytes - bytes);
      bytes = usedBytes;
    }

    /** Takes more, if the tenant has room for it; else returns the 429 to answer with. */
    public Optional<HttpProblem> growTo(long wantedBytes) {
      synchronized (TenantShares.this) {
        if (wantedBytes - bytes > Math.max(0, room(tenant))) {
          return Optional.of(noRoom());
        }
        resize(Math.max(bytes, wantedBytes));
        return Optional.empty();
      }
    }

    @Override
    public void close() {
      resize(0);
    }
  }

  /**
   * Takes {@code bytesMax}, or less when room gets short.
   *
   * @throws HttpProblem 429 when the tenant has no room for {@code bytesMin}
   */
  public synchronized Share take(UUID tenant, long bytesMin, long bytesMax) {
    long room = room(tenant);
    if (room < bytesMin) {
      throw noRoom();
    }
    var share = new Share(tenant);
    share.resize(Math.clamp(room / 8, bytesMin, bytesMax));
    return share;
  }

  private synchronized void add(UUID tenant, long bytes) {
    freeBytes -= bytes;
    held.merge(tenant, bytes, Long::sum);
    held.remove(tenant, 0L);
  }

  private long room(UUID tenant) {
    return (freeBytes - held.getOrDefault(tenant, 0L)) / 2;
  }

  private HttpProblem noRoom() {
    return new HttpProblem(429, refusal, "rate_limited", 1);
  }
}
