package dev.queencell.proxy.upstream;

import dev.queencell.platform.process.BudgetUse;
import java.util.HashMap;
import java.util.Map;

/**
 * What waiting requests take of a {@link WaitingRoom}. A tenant may have as much as is left for all
 * others, so that one alone has half of the room at most and whoever comes next finds some.
 *
 * <p>A request counts for at most an eighth of the bytes, so that one of any size can wait. The
 * memory for request bodies bounds what such requests really hold.
 *
 * <p>Thread-safe.
 */
final class RoomUse {
  private static final Taken NOTHING = new Taken(0, 0);
  private static final int LARGE_REQUESTS = 8;

  private final Taken whole;
  private final Map<String, Taken> tenants = new HashMap<>();
  private Taken all = NOTHING;

  private record Taken(int requests, long bytes) {
    Taken plus(int moreRequests, long moreBytes) {
      return new Taken(requests + moreRequests, bytes + moreBytes);
    }
  }

  RoomUse(int requestsMax, long bytesMax) {
    this.whole = new Taken(requestsMax, bytesMax);
  }

  /**
   * Takes a slot and bytes for a request; false, and nothing taken, when the tenant's share is
   * full.
   */
  synchronized boolean take(String tenant, long heldBytes) {
    long bytes = counted(heldBytes);
    var own = tenants.getOrDefault(tenant, NOTHING).plus(1, bytes);
    if (own.requests > whole.requests - all.requests || own.bytes > whole.bytes - all.bytes) {
      return false;
    }
    tenants.put(tenant, own);
    all = all.plus(1, bytes);
    return true;
  }

  synchronized void giveBack(String tenant, long heldBytes) {
    long bytes = counted(heldBytes);
    tenants.computeIfPresent(tenant, (any, own) -> own.requests == 1 ? null : own.plus(-1, -bytes));
    all = all.plus(-1, -bytes);
  }

  private long counted(long heldBytes) {
    return Math.min(heldBytes, whole.bytes / LARGE_REQUESTS);
  }

  synchronized BudgetUse requests() {
    return new BudgetUse(all.requests, whole.requests);
  }

  synchronized BudgetUse bytes() {
    return new BudgetUse(all.bytes, whole.bytes);
  }
}
