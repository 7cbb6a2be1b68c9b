package dev.queencell.loader.neighbours;

import dev.queencell.platform.Interrupts;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * Noisy-neighbour scenarios in which tenants take jobs from work queues, and dead-letter them or
 * never acknowledge them.
 */
final class Leavers {
  static final List<Kind> KINDS =
      List.of(
          new Kind(
              "give-up",
              "free: 12 groups dead-letter 120 messages of 250 KiB each in one batch",
              Leavers::giveUp),
          new Kind(
              "left-jobs",
              "free: 30 tenants take 2,000 jobs each and never acknowledge them",
              Leavers::leftJobs));

  private static final int GROUPS = 12;
  private static final int PARTITIONS = 120;
  private static final int LEAVERS = 30;
  private static final int JOBS = 2000;
  private static final int WORKER_BATCH = 200;
  private static final String POP = "/api/v1/pop/queue/jobs";

  /**
   * Long enough for the abandoned leases to expire, and for the broker to notice that nobody pops.
   */
  private static final long GONE_MS = 8000;

  private Leavers() {}

  private static Runnable giveUp(Trial trial) {
    var tenant = trial.tenant("free");
    var batches = new String[GROUPS];
    tenant.withoutRateLimits(() -> {
      var payload = Bodies.compressible(250 * Bodies.KIB);
      for (int partition = 0; partition < PARTITIONS; partition++) {
        tenant.store(
            1,
            "{\"items\":[{\"queue\":\"jobs\",\"partition\":\"%d\",\"payload\":%s}]}"
                .formatted(partition, payload));
      }
      for (int group = 0; group < GROUPS; group++) {
        batches[group] = deadLettersOf(tenant.api, "g" + group);
      }
    });
    return trial.together(GROUPS, n -> tenant.api.post("/api/v1/ack/batch", batches[n]));
  }

  /** Pops each partition's message for a group; returns the batch that dead-letters them all. */
  private static String deadLettersOf(Endpoint api, String group) {
    var query = "?subscriptionMode=all&leaseSeconds=900&consumerGroup=" + group;
    var acks =
        Bodies.array(
            PARTITIONS,
            n -> {
              var popped = api.must("GET", POP + "/partition/" + n + query, null).json();
              return ackOf(popped.path("messages").path(0), "dlq");
            });
    return "{\"consumerGroup\":\"%s\",\"acknowledgments\":%s}".formatted(group, acks);
  }

  private static Runnable leftJobs(Trial trial) {
    for (int i = 0; i < LEAVERS; i++) {
      var tenant = trial.tenant("free");
      tenant.withoutRateLimits(() -> {
        fillWorkQueue(tenant, JOBS);
        tenant.api.must("GET", POP + "?leaseSeconds=1&batch=" + JOBS, null);
      });
    }
    var worker = trial.tenant("pro");
    fillWorkQueue(worker, WORKER_BATCH);
    Interrupts.sleep(GONE_MS);
    return () -> {
      var response = worker.api.get(POP + "?batch=" + WORKER_BATCH);
      int jobs = response.status() == 200 ? response.json().path("messages").size() : 0;
      if (jobs < WORKER_BATCH) {
        trial.fail("%d of %d jobs in a pop".formatted(jobs, WORKER_BATCH));
      }
    };
  }

  /** The acknowledgement of a popped message. */
  static String ackOf(JsonNode message, String status) {
    return "{\"status\":\"%s\",\"transactionId\":%s,\"partitionId\":%s,\"leaseId\":%s}"
        .formatted(
            status,
            message.get("transactionId"),
            message.get("partitionId"),
            message.get("leaseId"));
  }

  static void fillWorkQueue(TrialTenant tenant, int jobs) {
    var shared = "{\"queue\":\"jobs\",\"options\":{\"delivery\":\"shared\"}}";
    tenant.api.must("POST", "/api/v1/configure", shared);
    tenant.store(1, Bodies.push("jobs", "1", jobs, 1));
  }
}
