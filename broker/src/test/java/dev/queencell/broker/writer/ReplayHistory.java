package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.store.Slice;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.random.RandomGenerator;

/**
 * Random pushes, pops and seeks during a replay of more partitions than its window holds. The queue
 * is small enough to stay in memory, unless the client pauses.
 *
 * @param times the targets of seeks, between the pushes
 */
record ReplayHistory(
    Simulation simulation, SimulatedQueue queue, RandomGenerator random, List<Long> times) {
  private static final UUID TENANT = new UUID(1, 1);
  private static final int PARTITIONS = 980;
  private static final int PUSHES = 30;
  private static final int STEPS = 80;

  /** Returns the response to each step, with the backlog after it. */
  static List<String> run(long seed, boolean pauses) {
    try (var simulation = new Simulation(seed, 1 << 20, 1 << 20, config -> config)) {
      simulation.skipInvariants();
      var queue = new SimulatedQueue(simulation, TENANT, "orders");
      var delivery = List.of("span", "shared", "ordered").get(Math.floorMod(seed, 3));
      queue.configure("'delivery':'%s'".formatted(delivery));
      return new ReplayHistory(simulation, queue, new SplittableRandom(seed), new ArrayList<>())
          .run(pauses);
    }
  }

  private List<String> run(boolean pauses) {
    for (int i = 0; i < PUSHES; i++) {
      push(60);
    }
    seek(Long.MAX_VALUE);
    simulation.pass(Duration.ofMinutes(pauses ? 3 : 0));
    assertEquals(pauses, simulation.pagedOutPartitions() > 0);
    seek(0);
    var lines = new ArrayList<String>();
    for (int i = 0; i < STEPS; i++) {
      lines.add(step(pauses) + ", backlog " + queue.view().pending());
    }
    return lines;
  }

  private String step(boolean pauses) {
    return switch (random.nextInt(30)) {
      case 0 -> seek(times.get(random.nextInt(times.size())));
      case 1, 2, 3 -> pauseIf(pauses);
      case 4, 5, 6, 7, 8, 9 -> push(1 + random.nextInt(5));
      default -> complete(1 + random.nextInt(60));
    };
  }

  private String push(int messages) {
    times.add(simulation.engine().calls().term().nowMicros() + 1_000);
    simulation.pass(Duration.ofMillis(5));
    var items =
        random
            .ints(messages, 0, PARTITIONS)
            .mapToObj(
                n ->
                    new PushItem(
                        queue.name(), "p" + n, null, null, Slice.utf8(times.size() + "." + n)));
    return "pushed " + simulation.engine().push(TENANT, items.toList()).size();
  }

  private String complete(int batch) {
    var messages = queue.pop(batch);
    if (!messages.isEmpty()) {
      queue.ack(messages, AckStatus.COMPLETED);
    }
    return "completed " + SimulatedQueue.texts(messages);
  }

  private String seek(long sinceMicros) {
    return "moved "
        + simulation.seek(
            new CursorKey(TENANT, PopRequest.QUEUE_MODE, queue.name(), null), sinceMicros);
  }

  private String pauseIf(boolean pauses) {
    boolean unloads = random.nextBoolean();
    if (pauses) {
      simulation.pass(Duration.ofMinutes(3));
      if (unloads) {
        simulation.unload(TENANT);
      }
    }
    return "pause";
  }
}
