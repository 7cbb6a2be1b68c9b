package dev.queencell.proxy.edge;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * The registry of the long polls ("parked pops") that are waiting at a broker. When their tenant's
 * settings or their API key change, they are authorised again, and those that fail are ended with
 * the refusal.
 *
 * <p>Thread-safe. Bounded by the limit on long polls, and for SQS receives that the proxy holds by
 * the connection limit.
 */
public final class ParkedPops {
  private static final int STATE_UNAVAILABLE = 502;
  private static final long GATHER_MS = 50;

  private final Gatekeeper gatekeeper;
  private final Map<ProxyExchange, Consumer<HttpProblem>> pops = new ConcurrentHashMap<>();
  private volatile boolean stopping;

  // Guarded by the monitor: the clusters whose pops are yet to be authorised again.
  private Set<String> changed = new HashSet<>();

  ParkedPops(Gatekeeper gatekeeper) {
    this.gatekeeper = gatekeeper;
  }

  /**
   * Registers a parked pop.
   *
   * @param cut ends the pop's broker call, from any thread; takes the refusal, or null at shutdown
   */
  public void add(ProxyExchange exchange, Consumer<HttpProblem> cut) {
    pops.put(exchange, cut);
    if (stopping) {
      cut.accept(null);
    }
  }

  public void remove(ProxyExchange exchange) {
    pops.remove(exchange);
  }

  /**
   * Authorises parked pops again after a change, in the background, since that may need a lookup at
   * the tenant state. Changes that come together share one pass over the pops.
   *
   * @param clusterId the cluster that changed; empty for all
   */
  synchronized void reauthorize(String clusterId) {
    if (pops.isEmpty()) {
      return;
    }
    if (changed.isEmpty()) {
      Thread.ofVirtual().name("judge-waiting").start(this::reauthorizeSoon);
    }
    changed.add(clusterId);
  }

  /**
   * Ends the wait of all parked pops, and of every later one, so that a shutdown need not wait for
   * them.
   */
  void stop() {
    stopping = true;
    pops.values().forEach(cut -> cut.accept(null));
  }

  /** True during shutdown, when cancelled pops get an empty response. */
  public boolean isStopping() {
    return stopping;
  }

  private synchronized Set<String> takeChanged() {
    var taken = changed;
    changed = new HashSet<>();
    return taken;
  }

  private void reauthorizeSoon() {
    Interrupts.sleep(GATHER_MS);
    var clusterIds = takeChanged();
    boolean all = clusterIds.contains("");
    pops.forEach((exchange, cut) -> {
      if (!all && !clusterIds.contains(exchange.cluster().id())) {
        return;
      }
      try {
        gatekeeper.admit(exchange, true);
      } catch (HttpProblem e) {
        if (e.status() != STATE_UNAVAILABLE) {
          cut.accept(e);
        }
      }
    });
  }
}
