package dev.queencell.loader.cloud;

import dev.queencell.loader.account.Place;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.Skew;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Decides which of a tenant's simulated jobs get stuck, and which fail. Thread-safe. */
final class Jobs {
  private final int partitions;
  private final int stuck;
  private final double failShare;
  private final Set<Place> failed = ConcurrentHashMap.newKeySet();

  Jobs(Options options) {
    partitions = options.get(CloudOptions.PARTITIONS);
    stuck = options.get(WorkOptions.STUCK);
    failShare = options.get(WorkOptions.FAIL_SHARE);
  }

  /** The first jobs of the first partitions are stuck, at every delivery. */
  boolean isStuck(Place job) {
    return number(job) < stuck;
  }

  /** Whether this attempt fails; a job that fails does so once. */
  boolean fails(Place job) {
    return Skew.uniform(number(job)) < failShare && failed.add(job);
  }

  private long number(Place job) {
    return job.sequence() * partitions + job.partition();
  }
}
