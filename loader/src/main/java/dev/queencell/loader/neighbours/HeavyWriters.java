package dev.queencell.loader.neighbours;

import static dev.queencell.loader.neighbours.Bodies.KIB;
import static dev.queencell.loader.neighbours.Bodies.MIB;

import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import java.util.List;

/** Noisy-neighbour scenarios in which a tenant stores, moves or deletes a lot of data. */
final class HeavyWriters {
  static final List<Kind> KINDS =
      List.of(
          new Kind("large", "free: pushes 5 MiB a second", t -> large(t, "free", 256 * KIB)),
          new Kind("large-pro", "pro: pushes 20 MiB a second", t -> large(t, "pro", MIB)),
          new Kind(
              "transactions",
              "pro: 800 pushes of 16 KiB in each transaction",
              HeavyWriters::transactions),
          new Kind("timers", "free: 50,000 timers fall due together", HeavyWriters::timers),
          new Kind(
              "keys", "free: 1,280 short-lived key-value pairs per second", HeavyWriters::keys),
          new Kind(
              "large-values",
              "free: each call touches 16 MiB of values that are not in memory",
              HeavyWriters::largeValues),
          new Kind(
              "ephemeral",
              "free: fills ephemeral queues that nobody reads",
              HeavyWriters::ephemeral),
          new Kind("traces", "pro: 50 traces of 250 KiB a second", HeavyWriters::traces),
          new Kind(
              "replay", "free: replays 1,000 dead letters of 64 KiB at once", HeavyWriters::replay),
          new Kind("delete", "free: deletes a queue of 100 MiB", HeavyWriters::delete));

  private static final int TIMERS = 50_000;
  private static final int TIMERS_PER_CALL = 250;
  private static final int LARGE_VALUES = 768;
  private static final long DAY_MS = 86_400_000;

  private HeavyWriters() {}

  private static Runnable large(Trial trial, String plan, int payloadBytes) {
    var api = trial.tenant(plan).api;
    var push = Bodies.push("files", Bodies.random(payloadBytes), 4, 1);
    return trial.repeat(5, 8, _ -> api.post("/api/v1/push", push));
  }

  private static Runnable transactions(Trial trial) {
    var api = trial.tenant("pro").api;
    var pushes =
        Bodies.array(
            800,
            n ->
                "{\"type\":\"push\",\"queue\":\"q%d\",\"partition\":\"p%d\",\"payload\":%s}"
                    .formatted(n / 32, n % 32, Bodies.random(16 * KIB)));
    var body = "{\"operations\":" + pushes + "}";
    return trial.repeat(0.25, 4, _ -> api.post("/api/v1/transaction", body));
  }

  private static Runnable timers(Trial trial) {
    var tenant = trial.tenant("free", "timers");
    long[] dueEpochMs = new long[1];
    tenant.withoutRateLimits(() -> {
      // A tenth of the timers, due much later, measures how long the scheduling will take.
      long began = System.currentTimeMillis();
      schedule(tenant, "later", TIMERS / 10, began + DAY_MS);
      long now = System.currentTimeMillis();
      dueEpochMs[0] = now + 10 * (now - began) + 4000;
      schedule(tenant, "soon", TIMERS, dueEpochMs[0]);
    });
    Interrupts.sleep(Math.max(0, dueEpochMs[0] - 1000 - System.currentTimeMillis()));
    return () -> {};
  }

  private static void schedule(TrialTenant tenant, String prefix, int count, long dueEpochMs) {
    for (int call = 0; call < count / TIMERS_PER_CALL; call++) {
      long delayMs = dueEpochMs - System.currentTimeMillis();
      var body = Bodies.timers("reminders", prefix + call, TIMERS_PER_CALL, delayMs, "{}");
      tenant.api.must("POST", "/api/v1/timers", body);
    }
  }

  private static Runnable keys(Trial trial) {
    var api = trial.tenant("free", "kv").api;
    var value = Bodies.random(KIB);
    return trial.repeat(
        5,
        25,
        call ->
            api.post(
                "/api/v1/kv",
                Bodies.array(
                    256,
                    n ->
                        "{\"op\":\"put\",\"ns\":\"s%d-%d\",\"key\":\"k\",\"value\":%s,\"ttlSeconds\":3}"
                            .formatted(call, n, value))));
  }

  private static Runnable largeValues(Trial trial) {
    var tenant = trial.tenant("free", "kv");
    var value = ",\"forever\":true,\"value\":" + Bodies.random(63 * KIB);
    tenant.withoutRateLimits(() -> {
      for (int first = 0; first < LARGE_VALUES; first += 16) {
        tenant.api.must("POST", "/api/v1/kv", onLargeValues("put", first, 16, value));
      }
    });
    return trial.repeat(
        5, 25, call -> tenant.api.post("/api/v1/kv", onLargeValues("get", call * 256, 256, "")));
  }

  private static String onLargeValues(String operation, int first, int count, String fields) {
    return Bodies.array(
        count,
        n ->
            "{\"op\":\"%s\",\"ns\":\"s\",\"key\":\"k%d\"%s}"
                .formatted(operation, (first + n) % LARGE_VALUES, fields));
  }

  private static Runnable ephemeral(Trial trial) {
    var api = trial.tenant("free", "ephemeral").api;
    var messages = Bodies.array(4, _ -> "{\"payload\":" + Bodies.random(250 * KIB) + "}");
    return trial.repeat(
        5,
        25,
        n ->
            api.post(
                "/api/v1/ephemeral/push",
                "{\"queue\":\"e%d\",\"messages\":%s}".formatted(n % 5, messages)));
  }

  private static Runnable traces(Trial trial) {
    var tenant = trial.tenant("pro");
    tenant.store(1, Bodies.push("jobs", "1", 1, 1));
    var partition =
        tenant.api.must("GET", "/api/v1/pop/queue/jobs", null).json().get("partitionId");
    var data = Bodies.compressible(250 * KIB);
    return trial.repeat(
        50,
        25,
        n ->
            tenant.api.post(
                "/api/v1/traces",
                "{\"transactionId\":\"t%d\",\"partitionId\":%s,\"traceNames\":[\"job\"],\"data\":%s}"
                    .formatted(n, partition, data)));
  }

  private static Runnable replay(Trial trial) {
    var tenant = trial.tenant("free");
    tenant.withoutRateLimits(() -> {
      tenant.store(125, Bodies.push("jobs", Bodies.compressible(64 * KIB), 8, 8));
      for (int letter = 0; letter < 1000; letter++) {
        var popped = tenant.api.must("GET", "/api/v1/pop/queue/jobs?batch=1", null).json();
        var ack = Json.object().put("status", "dlq").put("error", "unreadable");
        for (var field : List.of("transactionId", "partitionId", "leaseId")) {
          ack.set(field, popped.path("messages").path(0).get(field));
        }
        tenant.api.must("POST", "/api/v1/ack", ack.toString());
      }
    });
    var all = "{\"queue\":\"jobs\",\"perSecond\":10000}";
    return trial.together(1, _ -> tenant.api.post("/api/v1/dlq/replay", all));
  }

  private static Runnable delete(Trial trial) {
    var tenant = trial.tenant("free");
    tenant.withoutRateLimits(
        () -> tenant.store(500, Bodies.push("old", Bodies.random(25 * KIB), 8, 8)));
    return trial.together(1, _ -> tenant.api.call("DELETE", "/api/v1/resources/queues/old", null));
  }
}
