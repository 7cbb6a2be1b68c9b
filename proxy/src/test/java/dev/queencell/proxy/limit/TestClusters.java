package dev.queencell.proxy.limit;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.api.route.Feature;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterStatus;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.TestLimits;
import dev.queencell.proxy.upstream.BrokerAddress;
import dev.queencell.proxy.upstream.CellBrokers;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Builds clusters for tests in which only the name and the limits matter. */
final class TestClusters {
  private TestClusters() {}

  static ClusterView of(String slug, ClusterLimits limits, Feature... features) {
    return new ClusterView(
        UUID.nameUUIDFromBytes(slug.getBytes(StandardCharsets.UTF_8)).toString(),
        slug,
        "uuid",
        ClusterStatus.ACTIVE,
        "free",
        limits,
        Set.of(features),
        false,
        false,
        "cell",
        new CellBrokers(List.of(new BrokerAddress("127.0.0.1", 1))),
        null,
        "{}");
  }

  /** No limits but on the number of queues and partitions. */
  static ClusterLimits capped(long queues, long partitionsPerQueue) {
    return new TestLimits()
        .with(PlanLimit.MAX_QUEUES, queues)
        .with(PlanLimit.MAX_PARTITIONS_PER_QUEUE, partitionsPerQueue)
        .build();
  }
}
