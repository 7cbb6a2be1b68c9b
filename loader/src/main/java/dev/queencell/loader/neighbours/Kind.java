package dev.queencell.loader.neighbours;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A noisy-neighbour scenario: one way in which a heavy tenant loads the server.
 *
 * @param does a description of what the heavy tenant does
 * @param prepare creates the tenant and stores its data; returns the load, which ends with the
 *     scenario's run
 */
record Kind(String name, String does, Function<Trial, Runnable> prepare) {
  static final Kind NONE = new Kind("none", "no neighbour: the machine's own noise", _ -> () -> {});

  static List<Kind> all() {
    return Stream.of(
            List.of(NONE),
            HeavyWriters.KINDS,
            BusyCrowds.KINDS,
            List.of(Midnight.KIND, FullPlans.KIND, HangingTargets.KIND),
            HeavyReaders.KINDS,
            Leavers.KINDS,
            SqsUsers.KINDS,
            BadClients.KINDS,
            Movers.KINDS)
        .flatMap(List::stream)
        .toList();
  }
}
