package dev.queencell.broker.engine;

import dev.queencell.broker.store.QueueCounts;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * What the metrics pages show beside {@link EngineStats}. Thread-safe; never waits for the writer.
 */
public interface Metering {
  /** A tenant's counters since the start of the process. */
  record TenantCounts(
      long pushRequests,
      long pushMessages,
      long popMessages,
      long acksSucceeded,
      long acksFailed,
      long deadLetters) {}

  /** A queue in the newest minute that the writer has written. */
  record QueueMinute(UUID tenant, String queue, QueueCounts counts) {}

  /**
   * The newest minute that was written.
   *
   * @param ageSeconds since its end; -1 when there is none
   */
  record LastMinute(long ageSeconds, List<QueueMinute> queues) {}

  /**
   * Sessions to the database.
   *
   * @param idle read sessions that are open and unused
   */
  record Sessions(int open, int idle) {}

  /** PostgreSQL's version, and the settings that decide how it performs. */
  record Server(String version, Map<String, String> settings) {}

  /**
   * The counters of one kind of the writer's work, since the start of the process.
   *
   * @param waiting for the writer, now
   * @param admitted requests that the writer has taken from its inbox
   * @param waitNanos the total wait of the admitted requests
   * @param commits that carried at least one request of the kind
   * @param requests that these commits carried
   * @param messages of these requests
   */
  record Commands(
      long waiting, long admitted, long waitNanos, long commits, long requests, long messages) {}

  /**
   * Dead letters of a queue that has some.
   *
   * @param queue empty for all but the deepest queue of a tenant that is not in memory
   */
  record QueueDepth(UUID tenant, String queue, long deadLetters) {}

  Commands commands(CommandKind kind);

  /** The queues that have dead letters, by the counts that are kept with every change. */
  List<QueueDepth> deadLetters();

  /**
   * What autopilot chose since the start of the process.
   *
   * @param pops for which it chose how many partitions
   * @param partitions the sum of what it chose
   */
  record Autopilot(long pops, long partitions) {}

  /**
   * What autopilot chose.
   *
   * @param applied whether pops were served by it, else what it would have chosen
   */
  Autopilot autopilot(boolean applied);

  /** Counters by tenant; the tenants beyond the bound share one entry. */
  Map<String, TenantCounts> tenants();

  /** Queues to which something happened in the newest minute that is over. */
  LastMinute lastMinute();

  Sessions sessions();

  /** PostgreSQL as it was a few minutes ago at most; null while it does not answer. */
  Server server();
}
