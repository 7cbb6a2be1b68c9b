package dev.queencell.proxy.edge;

import dev.queencell.http.HttpProblem;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * The pops that wait at a broker. When something changes about their cluster or their key they are
 * judged again, and those that may no longer be there are cut and told why.
 *
 * <p>Thread-safe. Bounded by the parked slots.
 */
final class ParkedPops {
  private static final int STATE_AWAY = 502;

  private final Gatekeeper gatekeeper;
  private final Map<Exchange, Consumer<HttpProblem>> pops = new ConcurrentHashMap<>();
  private volatile boolean stopping;

  ParkedPops(Gatekeeper gatekeeper) {
    this.gatekeeper = gatekeeper;
  }

  /**
   * A pop waits.
   *
   * @param cut ends its call to the broker, from any thread; takes the refusal, or null at a stop
   */
  void add(Exchange exchange, Consumer<HttpProblem> cut) {
    pops.put(exchange, cut);
    if (stopping) {
      cut.accept(null);
    }
  }

  void remove(Exchange exchange) {
    pops.remove(exchange);
  }

  /**
   * Something changed: judges again in the background, since the tenant state may have to be asked.
   *
   * @param clusterId whose pops; all when it is empty
   */
  void judgeAgain(String clusterId) {
    if (!pops.isEmpty()) {
      Thread.ofVirtual().name("judge-waiting").start(() -> judge(clusterId));
    }
  }

  /** Cuts all, and those that come, so that a stop need not wait for them. */
  void stop() {
    stopping = true;
    pops.values().forEach(cut -> cut.accept(null));
  }

  /** True when pops are cut because this process stops: there is nothing for them here. */
  boolean isStopping() {
    return stopping;
  }

  private void judge(String clusterId) {
    pops.forEach(
        (exchange, cut) -> {
          if (!clusterId.isEmpty() && !exchange.cluster().id().equals(clusterId)) {
            return;
          }
          try {
            gatekeeper.admit(exchange, true);
          } catch (HttpProblem e) {
            if (e.status() != STATE_AWAY) {
              cut.accept(e);
            }
          }
        });
  }
}
