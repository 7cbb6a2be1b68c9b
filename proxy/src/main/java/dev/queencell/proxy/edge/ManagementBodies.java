package dev.queencell.proxy.edge;

import dev.queencell.api.json.Members;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.limit.Allowance;
import dev.queencell.proxy.limit.Denial;
import java.math.BigDecimal;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Validates the bodies of two management requests. {@code /configure} may not set a retention or a
 * deduplication window above the plan's maximum, and a dead-letter replay must name both queue and
 * partition of its destination, or neither, unless it has {@code toQueue}. A body that is not a
 * JSON object passes, and the broker rejects it.
 */
record ManagementBodies(Allowance quota) {

  private static final String WINDOW = "dedupWindowSeconds";
  private static final List<String> RETENTION_OPTIONS =
      List.of("retentionSeconds", "completedRetentionSeconds", WINDOW);

  /** Libraries send a window by default, so every plan allows one of a week. */
  private static final long WINDOW_CEILING_SECONDS_MIN = 7 * 86_400;

  void configure(byte[] bytes) {
    var body =
        Members.of(
            bytes, "queue", "options", "retentionSeconds", "completedRetentionSeconds", WINDOW);
    var queue = body.text("queue");
    var excess = excessOf(body, MissingNode.getInstance());
    if (excess != null && queue != null) {
      // The queue may have the value from an earlier plan or release.
      excess = excessOf(body, quota.optionsOf(queue).orElseThrow(Refusals::brokerUnreachable));
    }
    if (excess != null) {
      quota.deny(new Denial(Denial.Reason.RETENTION, excess));
    }
  }

  void replay(byte[] bytes) {
    var body = Members.of(bytes, "queue", "partition", "toQueue");
    var queue = nameOrNull(body.text("queue"));
    var partition = nameOrNull(body.text("partition"));
    if ((queue == null) != (partition == null) && nameOrNull(body.text("toQueue")) == null) {
      quota.deny(
          new Denial(
              Denial.Reason.REPLAY_DEST,
              "a replay to another destination needs both queue and partition; %s is missing"
                  .formatted(queue == null ? "queue" : "partition")));
    }
  }

  /** Describes the first option that the body raises beyond the plan's ceiling; null for none. */
  private String excessOf(Members body, JsonNode current) {
    long ofPlan = quota.cluster().limits().get(PlanLimit.MAX_RETENTION_SECONDS);
    if (ofPlan == ClusterLimits.UNLIMITED) {
      return null;
    }
    var excess = excessOf(body, "", ofPlan, current);
    return excess != null ? excess : excessOf(body.object("options"), "options.", ofPlan, current);
  }

  private static String excessOf(Members options, String prefix, long ofPlan, JsonNode current) {
    for (var name : RETENTION_OPTIONS) {
      long ceiling = name.equals(WINDOW) ? Math.max(ofPlan, WINDOW_CEILING_SECONDS_MIN) : ofPlan;
      long allowed = Math.max(ceiling, current.path(name).asLong(0));
      var wanted = options.number(name);
      if (wanted != null && wanted.compareTo(BigDecimal.valueOf(allowed)) > 0) {
        return "%s%s is %s; the plan allows at most %d seconds"
            .formatted(prefix, name, wanted, ceiling);
      }
    }
    return null;
  }

  private static String nameOrNull(String text) {
    return text == null || text.isBlank() ? null : text.strip();
  }
}
