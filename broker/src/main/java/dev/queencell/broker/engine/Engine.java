package dev.queencell.broker.engine;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.platform.sql.PrimaryStatus;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import tools.jackson.databind.node.ObjectNode;

/**
 * The broker's message engine: pushes, pops, acknowledgements and the configuration of queues.
 * Calls for other subjects are in the package {@code writer.calls}. Thread-safe; a change is
 * durable once its call returns, or its future completes. The caller validates names (see {@link
 * Limits}); a queue's identity is always (tenant, name).
 *
 * <p>Calls on queues and messages fail with {@link EngineUnavailableException} while this broker is
 * not the owner of its database or the database does not respond; nothing has happened then, unless
 * the exception is {@linkplain EngineUnavailableException#inDoubt() in doubt}.
 */
public interface Engine extends AutoCloseable {

  /** Whether this broker serves its database, stands by to take over, or is loading its state. */
  enum Role {
    OWNER,
    STANDBY,
    /** About to be the owner: taking over, or reloading after a commit in doubt. */
    LOADING;

    /** The role as responses spell it. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  Role role();

  /** The URL of the database's owner, as last seen; null when there is no owner. */
  String ownerUrl();

  /** Whether a round trip to the database succeeds now. */
  boolean databaseResponds();

  /** The primary as this broker saw it last. */
  PrimaryStatus primary();

  /** How stored times relate to the wall clock. Neither waits nor throws. */
  Timeline timeline();

  /**
   * Begins a burst of calls. The writer may wait for the burst's end, so that one commit carries
   * them all; the caller must end it soon.
   *
   * @return ends the burst
   */
  Runnable burst();

  /**
   * Appends messages. One outcome per item, in order; items of one (queue, partition) share their
   * fate. Queues and partitions are created as needed. An item whose commit failed is {@code
   * FAILED}; so is, after a deadline, one whose commit is in doubt.
   */
  default List<PushOutcome> push(UUID tenant, List<PushItem> items) {
    return push(tenant, items, QueueCaps.NONE);
  }

  /** The same under the caps of a request, which refuse all items together. */
  default List<PushOutcome> push(UUID tenant, List<PushItem> items, QueueCaps caps) {
    return EngineResults.await(startPush(tenant, items, caps));
  }

  /**
   * Starts a push: the same without a thread that waits. The future completes on a thread of the
   * engine, which must not be blocked.
   */
  CompletableFuture<List<PushOutcome>> startPush(UUID tenant, List<PushItem> items, QueueCaps caps);

  /** Starts to check destinations as a push would, and creates none of them. */
  CompletableFuture<Void> startCapCheck(
      UUID tenant, List<Destination> destinations, QueueCaps caps);

  /**
   * Applies the storage quota to a request that does not reach the writer. May block for a second,
   * and goes by the last verdict while the database is down.
   *
   * @throws dev.queencell.platform.HttpProblem 403 for a tenant that has used up its quota
   */
  void requireStorage(UUID tenant, QueueCaps caps);

  /** A tenant's queues as recorded in memory, also while the database is down. Does not wait. */
  KnownQueues knownQueues(UUID tenant);

  /** Starts a pop; the ticket's future has the result. */
  PopTicket pop(PopRequest request);

  /**
   * Starts to acknowledge messages, with one outcome per item, in order; for the future see {@link
   * #startPush}. A partition outside the grants counts as missing.
   */
  CompletableFuture<List<AckOutcome>> startAck(
      UUID tenant, Grants grants, String group, List<AckItem> items);

  /**
   * Starts to extend every live lease that {@code leaseId} holds for this tenant; for the future
   * see {@link #startPush}.
   *
   * @param seconds 0 for the lease time of each lease's queue, and a minute at least
   */
  CompletableFuture<ExtendOutcome> startExtend(UUID tenant, String leaseId, int seconds);

  /**
   * Creates a queue or changes its options.
   *
   * @throws OptionRefusedException naming the option whose value has the wrong type or range
   */
  QueueView configure(UUID tenant, QueueSettings settings, QueueCaps caps);

  /** The same without caps. */
  default QueueView configure(
      UUID tenant,
      String queue,
      String namespace,
      String task,
      ObjectNode options,
      boolean replace) {
    var settings = new QueueSettings(queue, namespace, task, options, replace);
    return configure(tenant, settings, QueueCaps.NONE);
  }

  /**
   * Like {@link #configure}, for a caller that may not administer queues. Changes an existing queue
   * only if nobody has chosen its options, and never so that messages are removed or held back. For
   * a {@link Declarer#PARTNER} the latter also holds for a queue that the call creates.
   */
  Declared declare(UUID tenant, QueueSettings settings, Declarer declarer, QueueCaps caps);

  /** Counts what {@link #configure} with these options would discard. Changes nothing. */
  ExpiringMessages expiringUnder(UUID tenant, String queue, ObjectNode options, boolean replace);

  /** A tenant's queues by name, without their partitions. */
  List<QueueView> queues(UUID tenant);

  /**
   * One queue with those of its partitions that are in memory.
   *
   * @param group counts pending for this group alone; null: for the slowest
   */
  Optional<QueueView> queue(UUID tenant, String queue, String group);

  /** True when there is a queue of this name that has held a message; cheaper than the queue. */
  boolean isUsed(UUID tenant, String queue);

  /** Deletes a queue with all that is in it; false when there was none. */
  boolean deleteQueue(UUID tenant, String queue);

  /** What the metrics pages show of tenants, queues and sessions. */
  Metering metering();

  /** The heap budgets and turns that tenants share. */
  Shares shares();

  /** How full the database's disk is. */
  Disk disk();

  /** Counters since start and gauges of now. */
  EngineStats stats();

  /** Ends parked pops, finishes commits, writes a checkpoint, and gives up the ownership. */
  @Override
  void close();

  /**
   * Finds what earlier attempts of a push have stored, and keeps those attempts from storing more.
   * Blocks.
   *
   * @param items of the latest attempt, with their tags
   * @return the ids of the stored messages by their tags' values
   * @throws dev.queencell.platform.HttpProblem {@link PushTag#inDoubt} when that can't be
   *     determined
   */
  Map<Long, UUID> findStored(UUID tenant, List<PushItem> items);
}
