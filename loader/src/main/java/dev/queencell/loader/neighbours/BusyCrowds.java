package dev.queencell.loader.neighbours;

import static dev.queencell.loader.neighbours.Bodies.KIB;

import java.util.ArrayList;
import java.util.List;

/**
 * Noisy-neighbour scenarios in which many tenants together saturate the server, while each stays
 * within its plan's limits.
 */
final class BusyCrowds {
  static final List<Kind> KINDS =
      List.of(
          new Kind(
              "many-free",
              "20 on free: each pushes and consumes batches of 2 MB",
              trial -> crowd(trial, "free", 200 * KIB, 2, 2)),
          new Kind(
              "many-pro",
              "20 on pro: each pushes and consumes batches of 200 KB",
              trial -> crowd(trial, "pro", 20 * KIB, 15, 8)),
          new Kind(
              "many-searches",
              "20 on free: each searches 4 MiB, and edits 20 timers a second",
              BusyCrowds::searchAndEditTimers));

  private static final int TENANTS = 20;
  private static final int BATCH = 10;

  private static final String POP =
      "/api/v1/pop/queue/files?autoAck=true&wait=true&timeout=1000&batch=" + 2 * BATCH;

  private BusyCrowds() {}

  /** Nearly every byte begins a match of the search, and the cron's next run is years away. */
  private static Runnable searchAndEditTimers(Trial trial) {
    var push = Bodies.push("readings", Bodies.array(120 * KIB, _ -> "0"), 17, 1);
    var search = "/api/v1/messages?queue=readings&contains=" + "0,".repeat(127) + "7";
    var edits =
        List.of(
            Bodies.timers("reminders", "t", 10, 3_600_000, "{}"),
            Bodies.schedules("reminders", 10, "0 0 29 2 */7"));
    var loads = new ArrayList<Runnable>();
    for (int i = 0; i < TENANTS; i++) {
      var tenant = trial.tenant("free", "timers");
      tenant.store(1, push);
      loads.add(trial.repeat(2, 4, _ -> tenant.api.get(search)));
      loads.add(trial.repeat(2, 4, n -> tenant.api.post("/api/v1/timers", edits.get(n % 2))));
    }
    return () -> loads.forEach(Thread::startVirtualThread);
  }

  /** Each tenant has this many producers and as many consumers, which share the given rate. */
  private static Runnable crowd(
      Trial trial, String plan, int payloadBytes, double callsPerSecond, int workers) {
    var push = Bodies.push("files", Bodies.compressible(payloadBytes), BATCH, 1);
    var loads = new ArrayList<Runnable>();
    for (int i = 0; i < TENANTS; i++) {
      var api = trial.tenant(plan).api;
      loads.add(trial.repeat(callsPerSecond, workers, _ -> api.post("/api/v1/push", push)));
      loads.add(trial.repeat(callsPerSecond, workers, _ -> api.get(POP)));
    }
    return () -> loads.forEach(Thread::startVirtualThread);
  }
}
