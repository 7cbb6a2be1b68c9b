package dev.queencell.state.features.watch;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.state.broker.CellBroker;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.core.JacksonException;

/**
 * Caches the message backlogs of all tenants, which are fetched from the brokers with one call per
 * cell (installation). A cell is queried only on an operator's request, and at most once in {@link
 * #FRESH}, however many requests there are. A frozen broker delays a reader by at most {@link
 * #WAIT}; its backlogs are unknown then. Thread-safe.
 */
public final class Backlogs {
  private static final Duration FRESH = Duration.ofSeconds(10);
  private static final Duration WAIT = Duration.ofSeconds(2);

  /** An older sample counts as unknown. */
  private static final Duration USABLE = Duration.ofSeconds(30);

  /** The backlog totals of one cluster's namespace at the broker. */
  public record Sum(UUID tenant, long backlog, long deadLetters, long troubledGroups) {}

  /**
   * A cell's backlog totals at one time. A namespace that is not listed has no backlog and no dead
   * letter.
   */
  public record Sample(String cell, Instant at, List<Sum> sums) {}

  private record Response(List<Sum> tenants) {}

  private record Call(Thread thread, Instant began) {}

  private final CellBroker broker;
  private final InstantSource clock;
  private final Map<String, Call> calls = new ConcurrentHashMap<>();
  private final Map<String, Sample> samples = new ConcurrentHashMap<>();

  public Backlogs(CellBroker broker, InstantSource clock) {
    this.broker = broker;
    this.clock = clock;
  }

  /** The samples of those cells whose brokers respond. */
  public List<Sample> of(List<String> cells) throws InterruptedException {
    var current = cells.stream().map(cell -> calls.compute(cell, this::renewed)).toList();
    for (var call : current) {
      call.thread.join(Duration.between(clock.instant(), call.began.plus(WAIT)));
    }
    samples.values().removeIf(sample -> isOlder(sample.at, USABLE));
    return samples.values().stream().filter(sample -> cells.contains(sample.cell)).toList();
  }

  private Call renewed(String cell, Call last) {
    if (last != null && (last.thread.isAlive() || !isOlder(last.began, FRESH))) {
      return last;
    }
    return new Call(Thread.ofVirtual().name("backlogs").start(() -> sample(cell)), clock.instant());
  }

  private void sample(String cell) {
    try {
      var sums = Json.mapper().readValue(broker.backlogs(cell), Response.class).tenants;
      samples.put(cell, new Sample(cell, clock.instant(), sums));
    } catch (HttpProblem | JacksonException e) {
      samples.remove(cell);
    }
  }

  private boolean isOlder(Instant instant, Duration age) {
    return instant.plus(age).isBefore(clock.instant());
  }
}
