package dev.queencell.broker.share;

import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import java.util.UUID;

/**
 * Bounds the requests that wait for a recount before they change a queue. Each keeps a thread, also
 * after its client has left. Thread-safe.
 */
public final class RecountWaits {
  private static final int WAITS_MAX = 1_024;
  private static final int WAITS_OF_TENANT_MAX = 64;

  private final Budget<UUID> waits = new Budget<>(WAITS_MAX);

  /** One request's permission to wait, which counts from {@link #tryTake} until it is closed. */
  public final class Ticket {
    private final UUID tenant;
    private boolean isTaken;
    private boolean isClosed;

    private Ticket(UUID tenant) {
      this.tenant = tenant;
    }

    /** Whether the request may wait. */
    public synchronized boolean tryTake() {
      isTaken = isTaken || (!isClosed && tryEnter(tenant));
      return isTaken;
    }

    public synchronized void close() {
      if (isTaken) {
        leave(tenant);
      }
      isTaken = false;
      isClosed = true;
    }
  }

  public Ticket open(UUID tenant) {
    return new Ticket(tenant);
  }

  public BudgetUse use() {
    return waits.use();
  }

  /** A tenant's first request may always wait, so that no other tenant can lock it out. */
  private synchronized boolean tryEnter(UUID tenant) {
    long held = waits.held(tenant);
    if (held == 0) {
      waits.take(tenant, 1);
      return true;
    }
    return held < WAITS_OF_TENANT_MAX && waits.tryTake(tenant, 1);
  }

  private synchronized void leave(UUID tenant) {
    waits.giveBack(tenant, 1);
  }
}
