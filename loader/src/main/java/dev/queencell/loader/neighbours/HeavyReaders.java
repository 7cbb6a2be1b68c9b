package dev.queencell.loader.neighbours;

import static dev.queencell.loader.neighbours.Bodies.KIB;
import static dev.queencell.loader.neighbours.Bodies.MIB;

import dev.queencell.platform.Interrupts;
import java.util.List;

/**
 * Noisy-neighbour scenarios in which a tenant's few requests make the server read a lot of data.
 */
final class HeavyReaders {
  static final List<Kind> KINDS =
      List.of(
          new Kind("search", "free: searches 64 MiB 5 times a second", t -> search(t, "free", 5)),
          new Kind(
              "search-pro", "pro: searches 64 MiB 50 times a second", t -> search(t, "pro", 50)),
          new Kind(
              "browse", "free: lists messages of 250 KiB 5 times a second", HeavyReaders::browse),
          new Kind("fetch", "free: fetches 8 MiB 5 times a second", HeavyReaders::fetch),
          new Kind(
              "from-beginning",
              "free: each pop is a new group that asks for 10,000 messages",
              HeavyReaders::fromBeginning),
          new Kind(
              "catch-up", "free: 8 workers begin on a backlog of 320 MiB", HeavyReaders::catchUp),
          new Kind(
              "late-acks",
              "free: acknowledges unknown messages of a backlog of 64 MiB",
              HeavyReaders::lateAcks),
          new Kind(
              "groups", "free: tries to create 3,000 groups, and lists them", HeavyReaders::groups),
          new Kind(
              "slow-readers",
              "free: pops 32 MiB twice a second and never reads the response",
              HeavyReaders::slowReaders));

  private static final String POP = "/api/v1/pop/queue/backlog";
  private static final String POP_BY_NEW_GROUP = POP + "?subscriptionMode=all&consumerGroup=g";

  private HeavyReaders() {}

  /** A tenant with a backlog of messages of 250 KiB. */
  private static Endpoint withBacklog(Trial trial, String plan, int mib, int partitions) {
    var tenant = trial.tenant(plan);
    var push = Bodies.push("backlog", Bodies.compressible(250 * KIB), 8, partitions);
    tenant.withoutRateLimits(() -> tenant.store(mib / 2, push));
    return tenant.api;
  }

  private static Runnable search(Trial trial, String plan, int perSecond) {
    var api = withBacklog(trial, plan, 64, 1);
    return trial.repeat(
        perSecond,
        8 * perSecond,
        n -> api.get("/api/v1/messages?queue=backlog&contains=absent" + n));
  }

  private static Runnable browse(Trial trial) {
    var api = withBacklog(trial, "free", 20, 1);
    return trial.repeat(5, 25, _ -> api.get("/api/v1/messages?queue=backlog"));
  }

  private static Runnable fetch(Trial trial) {
    var api = withBacklog(trial, "free", 20, 1);
    var body =
        "{\"entries\":[{\"queue\":\"backlog\",\"partition\":\"p0\",\"offset\":0,\"maxBytes\":%d}]}"
            .formatted(8 * MIB);
    return trial.repeat(5, 25, _ -> api.post("/api/v1/fetch", body));
  }

  private static Runnable fromBeginning(Trial trial) {
    var tenant = trial.tenant("free");
    tenant.withoutRateLimits(
        () -> tenant.store(100, Bodies.push("backlog", Bodies.compressible(250), 100, 1)));
    return trial.repeat(
        5, 25, n -> tenant.api.get(POP_BY_NEW_GROUP + n + "&batch=10000&autoAck=true"));
  }

  private static Runnable catchUp(Trial trial) {
    var api = withBacklog(trial, "free", 320, 8);
    return trial.together(8, _ -> api.get(POP + "?batch=200"));
  }

  private static Runnable lateAcks(Trial trial) {
    var api = withBacklog(trial, "free", 64, 1);
    var partition =
        api.must("GET", POP + "?batch=1&leaseSeconds=1", null).json().get("partitionId");
    // The lease must have expired, or the broker finds the result in it.
    Interrupts.sleep(1500);
    return trial.repeat(
        5,
        25,
        n ->
            api.post(
                "/api/v1/ack",
                "{\"transactionId\":\"unknown%d\",\"partitionId\":%s,\"status\":\"completed\"}"
                    .formatted(n, partition)));
  }

  private static Runnable groups(Trial trial) {
    var tenant = trial.tenant("free");
    var push = Bodies.push("backlog", "1", 8, 8);
    tenant.withoutRateLimits(() -> {
      tenant.store(1, push);
      int made = 0;
      var pop = POP + "?subscriptionMode=new&consumerGroup=g";
      while (made < 3000 && tenant.api.get(pop + made).isOk()) {
        made++;
      }
    });
    return trial.repeat(
        4,
        25,
        n ->
            n % 2 == 0
                ? tenant.api.post("/api/v1/push", push)
                : tenant.api.get("/api/v1/consumer-groups"));
  }

  private static Runnable slowReaders(Trial trial) {
    var api = withBacklog(trial, "free", 34, 1);
    return trial.paced(
        2,
        Integer.MAX_VALUE,
        1,
        n -> trial.leaveOpen(api, "GET", POP_BY_NEW_GROUP + n, 0, _ -> {}));
  }
}
