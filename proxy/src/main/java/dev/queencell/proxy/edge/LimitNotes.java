package dev.queencell.proxy.edge;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.queencell.platform.share.Throttle;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.limit.Allowance;
import dev.queencell.proxy.metrics.EdgeMetrics;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs exceeded plan limits, and counts those that were let pass because enforcement is off (shadow
 * mode). Each combination of cluster (a tenant's set of queues) and limit is logged at most once in
 * ten seconds, so that a flood of refusals does not flood the log.
 *
 * <p>Thread-safe.
 */
public final class LimitNotes implements Allowance.Notes {
  private record Subject(String clusterId, String limit) {}

  /** The name that operators filter by. */
  private static final Logger LOG = LoggerFactory.getLogger("limits");

  private static final Duration SILENCE = Duration.ofSeconds(10);
  private static final double SPOOLING_SILENCE_SECONDS = 30;
  private static final long SUBJECTS_MAX = 10_000;

  private final EdgeMetrics metrics;
  private final Throttle spoolingLines =
      new Throttle(1 / SPOOLING_SILENCE_SECONDS, 1, System.nanoTime());
  private final Cache<Subject, Boolean> recent =
      Caffeine.newBuilder().maximumSize(SUBJECTS_MAX).expireAfterWrite(SILENCE).build();

  LimitNotes(EdgeMetrics metrics) {
    this.metrics = metrics;
  }

  /** Notes a body that is no valid JSON; it is forwarded uncounted, and the broker refuses it. */
  void unreadable(ClusterView cluster) {
    note(cluster, "messages", "unreadable=true");
  }

  /** Most of a push went to the broker's disk instead of its database. */
  void spooling(ClusterView cluster) {
    if (spoolingLines.tryTake(1, System.nanoTime())) {
      LOG.warn("cell {} is spooling", cluster.cellSlug());
    }
  }

  @Override
  public void blocked(ClusterView cluster, String limit) {
    note(cluster, limit, "blocked=true");
  }

  @Override
  public void wouldBlock(ClusterView cluster, String limit) {
    metrics.wouldBlock(limit);
    note(cluster, limit, "would_block=true");
  }

  private void note(ClusterView cluster, String limit, String outcome) {
    var subject = new Subject(cluster.id(), limit);
    if (recent.asMap().putIfAbsent(subject, Boolean.TRUE) == null) {
      LOG.info("{} cluster={} limit={}", outcome, cluster.slug(), limit);
    }
  }
}
