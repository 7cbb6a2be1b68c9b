package dev.queencell.broker.features.streams;

import static dev.queencell.broker.features.streams.SimulatedStream.GROUP;
import static dev.queencell.broker.features.streams.SimulatedStream.LEASE_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Seeds;
import dev.queencell.broker.storage.journal.FaultyStorage.Fault;
import dev.queencell.broker.writer.Simulation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs a windowed stream in several processes (runners), through random faults. */
class StreamSimulationTest {
  private static final int STEPS = 300;
  private static final int PARTITIONS = 5;
  private static final List<Fault> FAULTS = List.of(Fault.values());

  @Test
  void runnersThatClaimCycleAndCrashCountEveryEventExactlyOnce() {
    Seeds.run(
        "streams",
        100,
        seed -> {
          try (var simulation = new Simulation(seed, 1 << 20, 1 << 20, config -> config)) {
            return new History(simulation, new Random(seed)).run();
          }
        });
  }

  private static final class History {
    private final Simulation simulation;
    private final Random random;
    private final SimulatedStream stream;
    private final Set<UUID> partitions = new LinkedHashSet<>();

    /** The calls that each runner has yet to make. Anything may happen between two of them. */
    private final List<Deque<Runnable>> runners =
        List.of(new ArrayDeque<>(), new ArrayDeque<>(), new ArrayDeque<>());

    private int events;

    History(Simulation simulation, Random random) {
      this.simulation = simulation;
      this.random = random;
      if (random.nextBoolean()) {
        simulation.restartWithOverlappingCommits();
      }
      simulation.restartPagingOutAtOnce(random.nextBoolean());
      simulation.restartUnloadingAtOnce(random.nextInt(3) == 0);
      var durability = random.nextBoolean() ? "strict" : "relaxed";
      // The high limit keeps events from becoming dead letters when their leases keep expiring.
      stream =
          new SimulatedStream(simulation, new UUID(1, 1), QueueCaps.NONE)
              .register("'retryLimit':1000,'leaseDurability':'%s'".formatted(durability));
    }

    List<Integer> run() {
      for (int step = 0; step < STEPS; step++) {
        switch (random.nextInt(10)) {
          case 0 -> stream.push("events", "p" + random.nextInt(PARTITIONS), "" + events++);
          case 1 -> disturb();
          default -> step(anyRunner());
        }
      }
      var counted = drain();
      assertEquals(IntStream.range(0, events).boxed().toList(), counted.stream().sorted().toList());
      return counted;
    }

    private Deque<Runnable> anyRunner() {
      return runners.get(random.nextInt(runners.size()));
    }

    private void disturb() {
      switch (random.nextInt(8)) {
        case 0 -> anyRunner().clear();
        case 1 -> simulation.passBeyond(LEASE_SECONDS);
        case 2 -> simulation.pass(Duration.ofSeconds(random.nextInt(LEASE_SECONDS)));
        case 3 -> simulation.restart();
        case 4 -> simulation.kill();
        case 5 -> simulation.unload(stream.tenant());
        case 6 -> simulation.reload(stream.tenant());
        default -> {
          simulation.failNextCommit(FAULTS.get(random.nextInt(FAULTS.size())));
          step(anyRunner());
          simulation.failNextCommit(null);
        }
      }
    }

    private void step(Deque<Runnable> runner) {
      if (!runner.isEmpty()) {
        runner.remove().run();
      } else if (partitions.isEmpty() || random.nextBoolean()) {
        pop(runner);
      } else {
        claim(runner, partitions.stream().filter(_ -> random.nextBoolean()).toList());
      }
    }

    private void pop(Deque<Runnable> runner) {
      var batch = response(stream.pop("events", GROUP, 1 + random.nextInt(3))).orElse(List.of());
      if (batch.isEmpty()) {
        return;
      }
      var partition = batch.getFirst().handle().partitionId();
      var leaseId = batch.getFirst().handle().leaseId().toString();
      var texts = batch.stream().map(one -> " " + one.payload().text());
      var added = texts.collect(Collectors.joining());
      partitions.add(partition);
      runner.add(() -> {
        var window = stream.window(partition) + added;
        send(runner, () -> response(stream.add(partition, leaseId, window)));
      });
    }

    private void claim(Deque<Runnable> runner, List<UUID> wanted) {
      var claim = wanted.isEmpty() ? null : response(stream.claim(GROUP, wanted)).orElse(null);
      for (int i = 0; claim != null && i < wanted.size(); i++) {
        var partition = wanted.get(i);
        var leaseId = claim.get("lease_id").asString();
        if (claim.get("partitions").get(i).get("status").asString().equals("claimed")) {
          runner.add(() -> {
            var window = stream.window(partition);
            send(runner, () -> response(stream.close(partition, leaseId, window)));
          });
        }
      }
    }

    /** Has a runner send a cycle next, and sometimes repeat it later, as after a lost response. */
    private void send(Deque<Runnable> runner, Runnable cycle) {
      runner.addFirst(cycle);
      if (random.nextInt(4) == 0) {
        runner.addLast(cycle);
      }
    }

    /** Empty if the broker has died or failed; the runner then goes on with its next call. */
    private static <T> Optional<T> response(CompletableFuture<T> call) {
      if (call.isCompletedExceptionally()
          && call.exceptionNow() instanceof EngineUnavailableException) {
        return Optional.empty();
      }
      return Optional.ofNullable(call.getNow(null));
    }

    /** Lets one runner finish without faults, and returns the events of all emitted windows. */
    private List<Integer> drain() {
      simulation.passBeyond(LEASE_SECONDS);
      var runner = new ArrayDeque<Runnable>();
      for (pop(runner); !runner.isEmpty(); pop(runner)) {
        finish(runner);
      }
      claim(runner, List.copyOf(partitions));
      finish(runner);
      return stream.pop("windows", "reader", STEPS).join().stream()
          .flatMap(window -> Stream.of(window.payload().text().split("[\" ]")))
          .filter(event -> !event.isEmpty())
          .map(Integer::valueOf)
          .toList();
    }

    private static void finish(Deque<Runnable> runner) {
      while (!runner.isEmpty()) {
        runner.remove().run();
      }
    }
  }
}
