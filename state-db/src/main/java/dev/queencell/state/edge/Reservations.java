package dev.queencell.state.edge;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.policy.EffectiveLimits;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ObjectNode;

/**
 * Token buckets in the database, one per cluster (a tenant's set of queues) and kind of rate, from
 * which any number of proxies reserve rate-limit tokens. While they reach this service, proxies
 * reserve tokens before they admit a request, so together they never admit more than capacity +
 * rate × time since the bucket's start. In a later window they can exceed that only by the tokens
 * that they held unspent when it began.
 *
 * <p>A bucket starts full, a refused request takes nothing, a debit is unconditional and may leave
 * the bucket below zero, and a change of plan adds no tokens. A bucket is a row and uses the
 * database's clock, so this is not a {@code Throttle}.
 */
public final class Reservations {
  /** The kinds of token bucket, each with the plan limits that give its rate and its capacity. */
  public enum Bucket {
    REQUESTS(PlanLimit.MAX_REQ_PER_SEC, PlanLimit.REQ_BURST),
    MESSAGES(PlanLimit.MAX_MSGS_PER_SEC, PlanLimit.MSGS_BURST);

    private final PlanLimit rate;
    private final PlanLimit capacity;

    Bucket(PlanLimit rate, PlanLimit capacity) {
      this.rate = rate;
      this.capacity = capacity;
    }

    public String wireName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * A proxy's request for tokens of one bucket.
   *
   * @param need the minimum to grant; with fewer available, none are granted
   * @param want the maximum to grant
   * @param giveBack unspent tokens of earlier grants, which are returned
   * @param debit tokens to deduct whatever the balance is
   */
  public record Ask(
      UUID clusterId, Bucket bucket, long need, long want, long giveBack, long debit) {}

  /**
   * The response to a proxy's request for tokens ({@link Ask}).
   *
   * @param granted null if there is no limit
   * @param retryAfterMs the time until {@code need} tokens are available; 0 when granted
   * @param rate tokens per second; null if there is no limit, like {@code capacity}
   */
  public record Grant(
      UUID clusterId, String bucket, Long granted, long retryAfterMs, Long rate, Long capacity) {}

  public static final int ASKS_MAX = 500;

  /** The maximum of a request's numbers: in millionths they still fit a 64-bit number. */
  public static final long TOKENS_MAX = 1_000_000_000_000L;

  private Reservations() {}

  /**
   * Decides requests, each for a different bucket, and returns the grants in request order. A
   * deleted cluster has no limits here; its access is checked elsewhere.
   */
  public static List<Grant> reserve(Tx tx, List<Ask> asks) throws SQLException {
    var limits = limits(tx, asks);
    var grants = new HashMap<Ask, Grant>();
    // All callers lock the rows in the same order.
    var order = Comparator.comparing(Ask::clusterId).thenComparing(Ask::bucket);
    for (var ask : asks.stream().sorted(order).toList()) {
      grants.put(ask, reserve(tx, ask, limits.getOrDefault(ask.clusterId(), Map.of())));
    }
    return asks.stream().map(grants::get).toList();
  }

  private static Grant reserve(Tx tx, Ask ask, Map<PlanLimit, Long> limits) throws SQLException {
    var cluster = ask.clusterId();
    var bucket = ask.bucket().wireName();
    var rate = bounded(limits.get(ask.bucket().rate));
    if (rate == null) {
      return new Grant(cluster, bucket, null, 0, null, null);
    }
    // The merge gives every rate a burst.
    var capacity = bounded(limits.get(ask.bucket().capacity));
    return tx.one(
            "quota/reserve",
            Grant.class,
            cluster,
            bucket,
            rate,
            capacity,
            ask.need(),
            ask.want(),
            ask.giveBack(),
            ask.debit())
        .orElseThrow();
  }

  private static Map<UUID, Map<PlanLimit, Long>> limits(Tx tx, List<Ask> asks) throws SQLException {
    var ids = asks.stream().map(Ask::clusterId).distinct().toList();
    return tx.list("quota/limits_of_clusters", ObjectNode.class, ids).stream()
        .collect(
            Collectors.toMap(
                row -> UUID.fromString(row.get("id").stringValue()),
                row -> EffectiveLimits.ofRow(row.get("plan"), row.get("overrides"))));
  }

  private static Long bounded(Long limit) {
    return limit == null ? null : Long.valueOf(Math.min(limit, TOKENS_MAX));
  }
}
