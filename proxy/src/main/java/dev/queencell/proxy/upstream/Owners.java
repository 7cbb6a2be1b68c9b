package dev.queencell.proxy.upstream;

import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the active broker (the owner) among the brokers of a cell (an installation of this system),
 * by probing their health. A cell with several brokers is probed twice a second while it is in use,
 * because requests alone would not reveal a failover: calls to a dead machine hang for long, and a
 * standby forwards them silently. A single broker is probed only while requests wait for it.
 *
 * <p>Thread-safe. Bounded by the number of cells.
 */
public final class Owners implements AutoCloseable {
  /** The result of a broker's health probe. */
  enum State {
    /** The broker does not respond, or is shutting down. */
    UNAVAILABLE,
    /** The broker responds, but is loading or waits for its database. */
    RESPONDS,
    /** Requests can be sent to it. */
    SERVES,
    /** Another broker owns the queues. */
    STANDS_BY
  }

  private static final Logger LOG = LoggerFactory.getLogger(Owners.class);
  private static final long PROBE_MS = 500;
  private static final long TIMEOUT_MS = 2_000;
  private static final int RESPONSE_BYTES_MAX = 64 * 1024;

  /** A cell that got no request during so many probes is no longer probed. */
  private static final int UNUSED_PROBES_MAX = 600;

  private final HttpCalls calls;
  private final Consumer<BrokerAddress> onReplaced;
  private final Map<CellBrokers, BrokerAddress> found = new ConcurrentHashMap<>();
  private final Map<CellBrokers, AtomicInteger> unusedProbes = new ConcurrentHashMap<>();
  private final Map<BrokerAddress, Boolean> findsRepeats = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /**
   * @param onReplaced is called with a broker that does not respond and that another has replaced
   */
  public Owners(HttpCalls calls, Consumer<BrokerAddress> onReplaced) {
    this.calls = calls;
    this.onReplaced = onReplaced;
  }

  /** The broker that gets a cell's requests now. Does not block. */
  public BrokerAddress of(CellBrokers cell) {
    if (cell.all().size() > 1) {
      unusedProbes.computeIfAbsent(cell, this::startWatch).set(0);
    }
    return last(cell);
  }

  /** Whether the owner reported at its last probe that it recognises retries of a named push. */
  public boolean findsRepeats(CellBrokers cell) {
    return findsRepeats.getOrDefault(last(cell), false);
  }

  private BrokerAddress last(CellBrokers cell) {
    var first = cell.all().getFirst();
    return found.isEmpty() ? first : found.getOrDefault(cell, first);
  }

  /**
   * Probes the brokers, and returns the state of the best one: the owner, else a broker that can
   * spool pushes. Among equals the last choice stays, so that pushes stay in one spool.
   */
  State probe(CellBrokers cell) {
    var last = last(cell);
    var states = probeAll(cell, last);
    for (var wanted : List.of(State.SERVES, State.RESPONDS)) {
      for (var broker : states.entrySet()) {
        if (broker.getValue() == wanted) {
          choose(cell, broker.getKey(), last, states.get(last));
          return wanted;
        }
      }
    }
    return states.get(last);
  }

  /**
   * Probes the brokers until the owner responds. A standby may name an owner that the tenant state
   * lacks.
   */
  private Map<BrokerAddress, State> probeAll(CellBrokers cell, BrokerAddress last) {
    var states = new LinkedHashMap<BrokerAddress, State>();
    var left = new ArrayDeque<>(cell.all());
    left.addFirst(last);
    while (!left.isEmpty() && !states.containsValue(State.SERVES)) {
      var broker = left.removeFirst();
      if (!states.containsKey(broker)
          && states.computeIfAbsent(broker, this::health) == State.STANDS_BY) {
        ownerNamedBy(broker).ifPresent(left::addLast);
      }
    }
    return states;
  }

  private State health(BrokerAddress broker) {
    return get(broker, "/health")
        .map(response -> state(broker, response))
        .orElse(State.UNAVAILABLE);
  }

  private State state(BrokerAddress broker, HttpCalls.Response response) {
    var health = Json.readObjectOrEmpty(response.body());
    findsRepeats.put(broker, health.path("findsRepeatedPushes").asBoolean(false));
    if (health.path("code").asString("").equals("stopping")) {
      return State.UNAVAILABLE;
    }
    if (health.path("role").asString("").equals("standby")) {
      return State.STANDS_BY;
    }
    return response.status() < 500 ? State.SERVES : State.RESPONDS;
  }

  private Optional<BrokerAddress> ownerNamedBy(BrokerAddress standby) {
    return get(standby, "/status")
        .map(response -> Json.readObjectOrEmpty(response.body()).path("ownerUrl").asString(""))
        .map(BrokerAddress::ofUrl);
  }

  private Optional<HttpCalls.Response> get(BrokerAddress broker, String path) {
    try {
      return Optional.of(calls.send(new HttpGet(broker.url(path)), TIMEOUT_MS, RESPONSE_BYTES_MAX));
    } catch (IOException | IllegalArgumentException e) {
      // IllegalArgumentException: a broker may announce an invalid address.
      return Optional.empty();
    }
  }

  private void choose(CellBrokers cell, BrokerAddress broker, BrokerAddress last, State ofLast) {
    if (!broker.equals(last) && !broker.equals(found.put(cell, broker))) {
      LOG.info("requests go to {} instead of {}", broker.url(""), last.url(""));
      if (ofLast == State.UNAVAILABLE) {
        onReplaced.accept(last);
      }
    }
  }

  private AtomicInteger startWatch(CellBrokers cell) {
    var unused = new AtomicInteger();
    Thread.ofVirtual().name("owner-watch").start(() -> watch(cell, unused));
    return unused;
  }

  private void watch(CellBrokers cell, AtomicInteger unused) {
    try {
      do {
        var _ = probe(cell);
      } while (unused.incrementAndGet() < UNUSED_PROBES_MAX
          && Interrupts.sleep(PROBE_MS)
          && !closed);
    } finally {
      unusedProbes.remove(cell);
    }
  }

  @Override
  public void close() {
    closed = true;
  }
}
