package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.storage.journal.FaultyStorage.Fault;
import dev.queencell.broker.writer.PlantedFault;
import dev.queencell.broker.writer.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One history of a simulated broker: two tenants' {@link RandomClients} send overlapping requests,
 * while commits fail, tenants leave memory, the broker restarts or dies, the database goes away and
 * the clocks jump. At the end the faults stop, and the clients drain their queues.
 */
final class RandomHistory implements Simulation.Listener {
  private static final int EVENTS = 200;
  private static final List<Fault> FAULTS = List.of(Fault.values());
  private static final int DRAIN_ROUNDS_MAX = 200;

  /** The kinds of random event in a history, each with its weight. */
  private enum Event {
    PUSH(11),
    IMPATIENT_PUSH(3),
    POP(18),
    ACK(18),
    LEAVE(2),
    RENEW(2),
    STEP(40),
    TICK(8),
    WAIT(4),
    FAULT(5),
    RESTART(1),
    KILL(1),
    OUTAGE(1),
    JUMP(1),
    WRONG_START(1),
    UNLOAD(8),
    RELOAD(2);

    private static final List<Event> DRAWN =
        Arrays.stream(values())
            .flatMap(event -> Collections.nCopies(event.weight, event).stream())
            .toList();

    private final int weight;

    Event(int weight) {
      this.weight = weight;
    }
  }

  private final SplittableRandom random;
  private final Simulation simulation;
  private final long startNanos;
  private final List<RandomClients> tenants = new ArrayList<>();
  private final List<String> responses = new ArrayList<>();

  /** The requests that have no response yet. */
  private final IdentityHashMap<Object, Boolean> open = new IdentityHashMap<>();

  private long lastCommitMs;
  private boolean faulty = true;
  private Throwable failure;

  private RandomHistory(long seed) {
    random = new SplittableRandom(seed);
    long memoryBytes = random.nextBoolean() ? 600 : 1 << 20;
    simulation = new Simulation(random.nextLong(), memoryBytes, memoryBytes, config -> config);
    if (random.nextInt(3) > 0) {
      simulation.restartWithOverlappingCommits();
    }
    if (seed % 3 == 0) {
      simulation.restartWith(seed % 2 == 0 ? PagingSizes.AT_ONCE : Simulation.SMALL_SIZES);
    }
    startNanos = simulation.clock().nanoTime();
  }

  /** Runs the history of a seed on queues with this {@code delivery}, and returns all responses. */
  static List<String> run(long seed, String delivery, PlantedFault planted) {
    var history = new RandomHistory(seed);
    try (var simulation = history.simulation) {
      simulation.listen(history);
      simulation.plant(planted);
      for (int index = 0; index < 2; index++) {
        history.tenants.add(new RandomClients(history, history.random, tenantId(index), delivery));
      }
      for (int i = 0; i < EVENTS; i++) {
        simulation.hold();
        history.happen(Event.DRAWN.get(history.random.nextInt(Event.DRAWN.size())));
        if (delivery.equals(RandomClients.CHANGING) && history.random.nextInt(15) == 0) {
          history.endFaults();
          history.tenants.getFirst().changeMode();
        }
        history.rethrow();
      }
      history.drain();
    }
    return history.responses;
  }

  private static UUID tenantId(int index) {
    return new UUID(1, index + 1);
  }

  private void happen(Event event) {
    // Most of the work is one tenant's, so that its requests meet each other.
    int index = random.nextInt(4) == 0 ? 1 : 0;
    var clients = tenants.get(index);
    switch (event) {
      case PUSH -> clients.push();
      case IMPATIENT_PUSH -> {
        clients.push();
        simulation.step();
        clients.repeatPush();
        simulation.step();
      }
      case POP -> clients.pop();
      case ACK -> clients.ack();
      case LEAVE -> clients.leave();
      case RENEW -> {
        endFaults();
        clients.renew();
      }
      case STEP -> simulation.step();
      case TICK -> {
        // Now and then long enough for returned messages to be offloaded amid requests and reads.
        long millisMax = random.nextInt(4) == 0 ? 8_000 : 1_500;
        simulation.clock().advance(random.nextLong(1, millisMax) * 1_000_000);
      }
      case WAIT -> {
        endFaults();
        // Now and then long enough for open messages to become stragglers.
        long millis = random.nextInt(15) == 0 ? 310_000 : random.nextLong(1, 4_000);
        simulation.pass(Duration.ofMillis(millis));
      }
      case FAULT -> simulation.failNextCommit(FAULTS.get(random.nextInt(FAULTS.size())));
      case RESTART -> simulation.restart();
      case KILL -> simulation.kill();
      case UNLOAD -> simulation.unload(tenantId(index));
      case RELOAD -> simulation.reload(tenantId(index));
      case OUTAGE -> simulation.loseDatabase(Duration.ofSeconds(random.nextBoolean() ? 1 : 30));
      case JUMP -> jump();
      case WRONG_START -> {
        jump();
        simulation.kill();
      }
    }
  }

  private void jump() {
    long msMax = random.nextBoolean() ? 20_000 : 7_200_000;
    simulation.jumpWallClock(
        Duration.ofMillis(random.nextLong(-msMax, msMax)), random.nextBoolean());
  }

  /** Processes the pending requests. A blocking call would wait for ever for a killed broker. */
  private void endFaults() {
    simulation.release();
    simulation.failNextCommit(null);
  }

  private void drain() {
    faulty = false;
    endFaults();
    simulation.pass(Duration.ofSeconds(30));
    for (int round = 0; round < DRAIN_ROUNDS_MAX; round++) {
      tenants.forEach(RandomClients::drain);
      rethrow();
      if (tenants.stream().allMatch(clients -> clients.pending() == 0)) {
        break;
      }
      simulation.pass(Duration.ofSeconds(3));
    }
    assertEquals(0, open.size(), "requests without an answer");
    tenants.forEach(RandomClients::checkDrained);
    for (int round = 0; round < DRAIN_ROUNDS_MAX && awaitingRetention() > 0; round++) {
      simulation.pass(Duration.ofSeconds(2));
    }
    assertEquals(0, awaitingRetention(), "kept for nobody");
  }

  private long awaitingRetention() {
    return tenants.stream().mapToLong(RandomClients::awaitingRetention).sum();
  }

  /** Sends a request. A refusal carries nothing that the ledger needs. */
  <T> void call(Supplier<CompletableFuture<T>> request, Consumer<T> responded) {
    CompletableFuture<T> response;
    try {
      response = request.get();
    } catch (EngineUnavailableException _) {
      return;
    }
    open.put(response, true);
    var _ =
        response
            .whenComplete((value, refusal) -> {
              if (open.remove(response) != null && refusal == null) {
                responded.accept(value);
              }
            })
            .whenComplete((_, thrown) -> keep(thrown));
  }

  /** The client abandons this request, and ignores its response. */
  void abandon(CompletableFuture<?> response) {
    open.remove(response);
  }

  /** Keeps the first failure of a check for the test's own stack: a future would swallow it. */
  private void keep(Throwable thrown) {
    var cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
    boolean refusal =
        cause instanceof EngineUnavailableException || cause instanceof CancellationException;
    if (failure == null && !refusal) {
      failure = cause;
    }
  }

  private void rethrow() {
    if (failure != null) {
      var last = responses.subList(Math.max(0, responses.size() - 30), responses.size());
      throw new AssertionError(
          failure.getMessage() + ", after\n" + String.join("\n", last), failure);
    }
  }

  Engine engine() {
    return simulation.engine();
  }

  boolean hasFaults() {
    return faulty;
  }

  void note(String response) {
    responses.add(nowMs() + " ms: " + response);
  }

  /** The true time, whatever the wall clocks say. */
  long nowMs() {
    return (simulation.clock().nanoTime() - startNanos) / 1_000_000;
  }

  /** When the last commit was decided; an in-doubt response comes later than that. */
  long lastCommitMs() {
    return lastCommitMs;
  }

  @Override
  public void committed(Duration sinceDecision) {
    lastCommitMs = nowMs() - sinceDecision.toMillis();
  }

  @Override
  public void termBegan() {

    note("a new term");
  }

  @Override
  public void tenantLoaded() {

    note("a tenant is loaded");
  }

  @Override
  public void killed() {
    open.clear();
    tenants.forEach(RandomClients::disconnected);
  }
}
