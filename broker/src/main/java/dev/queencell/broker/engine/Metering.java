package dev.queencell.broker.engine;

import dev.queencell.broker.storage.QueueCounts;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Supplies the metrics that {@link EngineStats} lacks: those of tenants, queues and database
 * sessions. Thread-safe; never waits for the writer.
 */
public interface Metering {
  /** A tenant's push, pop and acknowledgement counters since the start of the process. */
  record TenantCounts(
      long pushRequests,
      long pushMessages,
      long popMessages,
      long acksSucceeded,
      long acksFailed,
      long deadLetters) {}

  /** A queue's counters for the latest minute that the writer has stored. */
  record QueueMinute(UUID tenant, String queue, QueueCounts counts) {}

  /**
   * The counters of all active queues for the latest minute that was stored.
   *
   * @param ageSeconds since its end; -1 when there is none
   */
  record LastMinute(long ageSeconds, List<QueueMinute> queues) {}

  /**
   * The number of the broker's connections to the database.
   *
   * @param idle read sessions that are open and unused
   */
  record Sessions(int open, int idle) {}

  /** PostgreSQL's version, and the settings that decide how it performs. */
  record Server(String version, Map<String, String> settings) {}

  /**
   * The counters of one kind of command, since the start of the process.
   *
   * @param waiting for the writer, now
   * @param admitted requests that the writer has taken from its inbox
   * @param waitNanos the total wait of the admitted requests
   * @param commits that carried at least one request of the kind
   * @param requests that these commits carried
   * @param messages of these requests
   * @param savedCommits the further commits that a tenant who is alone in the cell would have
   *     needed without its larger commits
   * @param savedWaitNanos how much longer its requests would then have waited for the writer
   */
  record Commands(
      long waiting,
      long admitted,
      long waitNanos,
      long commits,
      long requests,
      long messages,
      long savedCommits,
      long savedWaitNanos) {}

  /**
   * The number of dead letters in a queue.
   *
   * @param queue empty for all but the deepest queue of a tenant that is not in memory
   */
  record QueueDepth(UUID tenant, String queue, long deadLetters) {}

  Commands commands(CommandKind kind);

  /** The queues that have dead letters, by the counts that are kept with every change. */
  List<QueueDepth> deadLetters();

  /**
   * Counters of autopilot, which chooses how many partitions a pop reads, since the process
   * started.
   *
   * @param pops for which it chose a number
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

  /** PostgreSQL as it was a few minutes ago at most; null while it does not respond. */
  Server server();
}
