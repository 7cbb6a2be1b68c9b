package dev.queencell.loader.neighbours;

import dev.queencell.platform.Interrupts;
import java.util.List;
import java.util.Set;

/**
 * Noisy-neighbour scenarios in which the operator moves a tenant between the measured queue
 * installation (cell) and a second one.
 */
final class Movers {
  static final List<Kind> KINDS =
      List.of(
          new Kind(
              "move-in",
              "pro: moves into this cell with 128 MiB; needs a second cell",
              trial -> move(trial, trial.secondCell, trial.measuredCell)),
          new Kind(
              "move-out",
              "pro: moves out of this cell with 128 MiB; needs a second cell",
              trial -> move(trial, trial.measuredCell, trial.secondCell)));

  private static final int STORED_MIB = 128;
  private static final long POLL_MS = 250;

  private Movers() {}

  private static Runnable move(Trial trial, String source, String target) {
    var tenant = trial.tenantOn(source, "pro");
    tenant.withoutRateLimits(() -> {
      for (int mib = 0; mib < STORED_MIB; mib++) {
        // Random text compresses to three quarters.
        tenant.store(1, Bodies.push("files", Bodies.random(Bodies.MIB / 3), 4, 1));
      }
    });
    return () -> {
      var state = tenant.moveTo(target);
      while (!Set.of("done", "undone").contains(state) && Interrupts.sleep(POLL_MS)) {
        state = tenant.moveState();
      }
      trial.count(state);
      if (!state.equals("done")) {
        trial.fail("the move is " + state);
      }
    };
  }
}
