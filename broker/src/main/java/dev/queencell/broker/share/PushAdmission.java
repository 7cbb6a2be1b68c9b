package dev.queencell.broker.share;

import dev.queencell.platform.share.FairQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the pushes that a tenant has in flight while one of its queues is throttled. Further
 * pushes wait, with their bodies unread and oldest first, until an earlier one has its response.
 * Delaying responses alone would not slow a producer that opens a new connection for each push.
 *
 * <p>A push that has waited for the maximum time is <em>overdue</em>. It waits only for the pushes
 * that are still being stored, since admitting it beside those would finish none sooner.
 *
 * <p>The limit lasts until the tenant's last waiting push is admitted, so that the end of
 * throttling does not admit them all at once. Only {@link #due} advances the time. Thread-safe.
 */
public final class PushAdmission {
  /** The total body size of a tenant's admitted pushes: enough to fill a commit. */
  private static final long ADMITTED_BYTES_MAX = 8 * 1024 * 1024;

  /** A smaller push counts as this size, so at most 512 are admitted. */
  private static final long PUSH_BYTES_MIN = 16 * 1024;

  /** Against overdue pushes one counts as this size at most, so a slow upload blocks none. */
  private static final long STORING_PUSH_BYTES_MAX = 256 * 1024;

  private static final long UNANNOUNCED_BYTES = 256 * 1024;

  /**
   * The admission state of a tenant that has a throttled queue, or pushes that are still waiting.
   */
  private static final class Tenant {
    final UUID id;
    int slowedQueues;
    long waitNanosMax;
    long longestWaitNanos;
    long admittedBytes;

    /** What the admitted pushes that are not stored yet count against overdue ones. */
    long storingBytes;

    Tenant(UUID id) {
      this.id = id;
    }
  }

  /**
   * One push's place in the admission queue, and then its share of the tenant's in-flight limit.
   */
  public final class Ticket implements AutoCloseable {
    private final CompletableFuture<Void> turn = new CompletableFuture<>();
    private final Tenant tenant;
    private final long bytes;
    private final long enteredAtNanos = nowNanos;
    private boolean isStored;

    private Ticket(Tenant tenant, long bytes) {
      this.tenant = tenant;
      this.bytes = bytes;
    }

    /** Completes when the body may be read, on a thread that must not block. */
    public CompletableFuture<Void> turn() {
      return turn;
    }

    /** Records that the admitted push only waits for its delayed response. */
    public void held() {
      giveBack(0);
    }

    /** Frees capacity for the next push. Call it once, when the admitted push has its response. */
    @Override
    public void close() {
      giveBack(bytes);
    }

    private long storingBytes() {
      return Math.min(bytes, STORING_PUSH_BYTES_MAX);
    }

    private void giveBack(long admittedBytes) {
      var turns = new ArrayList<CompletableFuture<Void>>(1);
      synchronized (PushAdmission.this) {
        tenant.admittedBytes -= admittedBytes;
        tenant.storingBytes -= isStored ? 0 : storingBytes();
        isStored = true;
        admit(turns);
      }
      PushHolds.release(turns);
    }
  }

  /** Changed under this object's monitor; read without it, so that other pushes take no lock. */
  private final Map<UUID, Tenant> tenants = new ConcurrentHashMap<>();

  private final FairQueue<Tenant, Ticket> waiting = new FairQueue<>(ticket -> ticket.tenant);
  private volatile int waitingCount;
  private long nowNanos;

  /** Whether the pushes of any tenant are bounded. */
  public boolean any() {
    return !tenants.isEmpty();
  }

  /**
   * Queues a push for admission; null when its tenant's pushes are not limited.
   *
   * @param bodyBytes negative for a body of unknown length
   */
  public Ticket enter(UUID tenantId, long bodyBytes) {
    if (!tenants.containsKey(tenantId)) {
      return null;
    }
    var turns = new ArrayList<CompletableFuture<Void>>(1);
    Ticket ticket;
    synchronized (this) {
      var tenant = tenants.get(tenantId);
      if (tenant == null) {
        return null;
      }
      long bytes = bodyBytes < 0 ? UNANNOUNCED_BYTES : bodyBytes;
      ticket = new Ticket(tenant, Math.clamp(bytes, PUSH_BYTES_MIN, ADMITTED_BYTES_MAX));
      waiting.add(ticket);
      admit(turns);
    }
    PushHolds.release(turns);
    return ticket;
  }

  /** Pushes that wait unread; takes no lock. */
  public int waiting() {
    return waitingCount;
  }

  /** The longest time that a push of this throttled tenant has waited unread, up to the maximum. */
  synchronized long longestWaitNanos(UUID tenantId) {
    return tenants.get(tenantId).longestWaitNanos;
  }

  /** Records that one more queue of a tenant is throttled. */
  synchronized void slowed(UUID tenantId, long waitNanosMax, long nanoTime) {
    var tenant = tenants.computeIfAbsent(tenantId, Tenant::new);
    tenant.slowedQueues++;
    tenant.waitNanosMax = waitNanosMax;
    nowNanos = nanoTime;
  }

  /** Records the end of the throttling of one of a tenant's queues. */
  synchronized void freed(UUID tenantId) {
    var tenant = tenants.get(tenantId);
    tenant.slowedQueues--;
    forgetIfUnused(tenant);
  }

  /** Advances the time, and admits the pushes that have reached their maximum wait. */
  synchronized void due(long nanoTime, List<CompletableFuture<Void>> turns) {
    nowNanos += Math.max(0, nanoTime - nowNanos);
    admit(turns);
  }

  private void admit(List<CompletableFuture<Void>> turns) {
    for (var next = waiting.poll(this::isDue); next != null; next = waiting.poll(this::isDue)) {
      var tenant = next.tenant;
      long waitedNanos = Math.min(nowNanos - next.enteredAtNanos, tenant.waitNanosMax);
      tenant.longestWaitNanos = Math.max(tenant.longestWaitNanos, waitedNanos);
      tenant.admittedBytes += next.bytes;
      tenant.storingBytes += next.storingBytes();
      turns.add(next.turn);
      forgetIfUnused(tenant);
    }
    waitingCount = waiting.size();
  }

  private boolean isDue(Ticket ticket) {
    var tenant = ticket.tenant;
    boolean isOverdue = nowNanos - ticket.enteredAtNanos >= tenant.waitNanosMax;
    return (isOverdue ? tenant.storingBytes : tenant.admittedBytes) < ADMITTED_BYTES_MAX;
  }

  private void forgetIfUnused(Tenant tenant) {
    if (tenant.slowedQueues == 0 && !waiting.waits(tenant)) {
      tenants.remove(tenant.id, tenant);
    }
  }
}
