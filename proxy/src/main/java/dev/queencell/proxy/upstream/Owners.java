package dev.queencell.proxy.upstream;

import dev.queencell.proxy.upstream.BrokerHealth.State;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the owner among the brokers of a cell. The brokers of a cell that has several are asked
 * twice a second while the cell is in use: a machine that vanishes fails no request for a long
 * time, and a standby forwards without a word. A single broker is asked only while requests wait
 * for it.
 *
 * <p>Thread-safe. Bounded by the cells of the tenant state.
 */
public final class Owners implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Owners.class);
  private static final long LOOK_MS = 500;

  /** A cell that nobody asked for during so many looks is not watched any more. */
  private static final int UNUSED_LOOKS_MAX = 600;

  private final BrokerHealth health;
  private final Consumer<BrokerAddress> onReplaced;
  private final Map<CellBrokers, BrokerAddress> found = new ConcurrentHashMap<>();
  private final Map<CellBrokers, AtomicInteger> unusedLooks = new ConcurrentHashMap<>();
  private final CountDownLatch closing = new CountDownLatch(1);

  /**
   * @param onReplaced is told of a broker that does not answer and whose place another has taken
   */
  public Owners(HttpCalls calls, Consumer<BrokerAddress> onReplaced) {
    this.health = new BrokerHealth(calls);
    this.onReplaced = onReplaced;
  }

  /** The broker that gets a cell's requests now. Does not block. */
  public BrokerAddress of(CellBrokers cell) {
    if (cell.all().size() > 1) {
      unusedLooks.computeIfAbsent(cell, this::startWatch).set(0);
    }
    return last(cell);
  }

  private BrokerAddress last(CellBrokers cell) {
    var first = cell.all().getFirst();
    return found.isEmpty() ? first : found.getOrDefault(cell, first);
  }

  /**
   * Asks the brokers, and answers the state of the best one: the owner, else a broker that can
   * spool pushes. Among equals the last choice stays, so that pushes stay in one spool.
   */
  State look(CellBrokers cell) {
    var last = last(cell);
    var states = ask(cell, last);
    for (var wanted : List.of(State.SERVES, State.ANSWERS)) {
      for (var broker : states.entrySet()) {
        if (broker.getValue() == wanted) {
          choose(cell, broker.getKey(), last, states.get(last));
          return wanted;
        }
      }
    }
    return states.get(last);
  }

  /** Asks until the owner answers. A standby may name an owner that the tenant state lacks. */
  private Map<BrokerAddress, State> ask(CellBrokers cell, BrokerAddress last) {
    var states = new LinkedHashMap<BrokerAddress, State>();
    var left = new ArrayDeque<>(cell.all());
    left.addFirst(last);
    while (!left.isEmpty() && !states.containsValue(State.SERVES)) {
      var broker = left.removeFirst();
      if (!states.containsKey(broker)
          && states.computeIfAbsent(broker, health::of) == State.STANDS_BY) {
        Optional.ofNullable(health.owner(broker)).ifPresent(left::addLast);
      }
    }
    return states;
  }

  private void choose(CellBrokers cell, BrokerAddress broker, BrokerAddress last, State ofLast) {
    if (!broker.equals(last) && !broker.equals(found.put(cell, broker))) {
      LOG.info("requests go to {} instead of {}", broker.url(""), last.url(""));
      if (ofLast == State.AWAY) {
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
        var _ = look(cell);
      } while (unused.incrementAndGet() < UNUSED_LOOKS_MAX
          && !closing.await(LOOK_MS, TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      unusedLooks.remove(cell);
    }
  }

  @Override
  public void close() {
    closing.countDown();
  }
}
