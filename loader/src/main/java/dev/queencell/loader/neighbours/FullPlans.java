package dev.queencell.loader.neighbours;

import dev.queencell.loader.run.SetupException;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * The noisy-neighbour scenario in which tenants create all the queues and groups that their plan
 * allows. A plan bounds one tenant, so the scenario uses many tenants.
 */
final class FullPlans {
  static final Kind KIND =
      new Kind(
          "full-plans",
          "free: 200 tenants with 160 partitions and 500 groups each pop, round robin",
          FullPlans::of);

  private static final int TENANTS = 200;
  private static final int QUEUES = 20;
  private static final int PARTITIONS = 8;
  private static final int GROUPS = 25;
  private static final int FILLED_AT_ONCE = 25;
  private static final int MEMORY_FULL = 507;

  private FullPlans() {}

  private static Runnable of(Trial trial) {
    var filled = Gatherers.mapConcurrent(FILLED_AT_ONCE, FullPlans::filled);
    var tenants =
        Stream.generate(() -> trial.tenant("free")).limit(TENANTS).gather(filled).toList();
    return trial.repeat(TENANTS, 50, n -> pop(tenants.get(n % TENANTS), n / TENANTS % QUEUES, 0));
  }

  private static Endpoint filled(TrialTenant tenant) {
    tenant.withoutRateLimits(() -> fill(tenant.api));
    return tenant.api;
  }

  /** Stops where the cell's memory is full. */
  private static void fill(Endpoint api) {
    for (int queue = 0; queue < QUEUES; queue++) {
      var response =
          api.post("/api/v1/push", Bodies.push("q" + queue, "1", PARTITIONS, PARTITIONS));
      for (int group = 0; group < GROUPS && response.isOk(); group++) {
        response = pop(api, queue, group);
      }
      if (response.status() == MEMORY_FULL) {
        return;
      }
      if (!response.isOk()) {
        throw new SetupException("a tenant that fills its plan got " + response.outcome());
      }
    }
  }

  private static Endpoint.Response pop(Endpoint api, int queue, int group) {
    return api.get(
        "/api/v1/pop/queue/q%d?consumerGroup=g%d&subscriptionMode=all&autoAck=true&batch=%d&partitions=%3$d"
            .formatted(queue, group, PARTITIONS));
  }
}
