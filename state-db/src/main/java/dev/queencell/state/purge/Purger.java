package dev.queencell.state.purge;

import dev.queencell.platform.Json;
import dev.queencell.state.broker.BrokerNamespace;
import dev.queencell.state.broker.CellBroker;
import dev.queencell.state.control.ClusterRow;
import dev.queencell.state.control.Ledger;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Target;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Empties namespaces at their brokers, a round at a time: list the queues, delete them, look again;
 * then the groups that wait for queues which are not there. What is left to do is what the broker
 * lists, so that a round that broke off, here or there, is simply followed by another. Progress is
 * counted per queue; the end is audited.
 *
 * <p>The end is only believed some time after the beginning, when whatever the edge had let pass
 * before it heard of the deletion has arrived. Thread-safe; several processes share the work.
 */
public final class Purger {
  private record Job(
      UUID id,
      String slug,
      UUID tenantId,
      UUID brokerTenantUuid,
      String cell,
      int attempts,
      long queuesDeleted,
      long partitionsDeleted,
      boolean settled)
      implements ClusterRow {}

  private static final Logger LOG = LoggerFactory.getLogger(Purger.class);

  /** A round that takes longer is taken for dead. */
  private static final Duration CLAIM = Duration.ofSeconds(60);

  /** After this time a round ends with its current queue, which may take another 20 s. */
  private static final Duration ROUND = Duration.ofSeconds(30);

  /** With so many failed queues in a round the broker itself is at fault. */
  private static final int FAILURES_MAX = 20;

  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(5);
  private static final Duration PAUSE_TO_SETTLE = Duration.ofSeconds(1);
  private static final int ERROR_CHARS_MAX = 300;

  /** The edge hears of a deletion within two seconds; what it let pass before has come by then. */
  private static final Duration SETTLE = Duration.ofSeconds(5);

  private final Ledger ledger;

  public Purger(Ledger ledger) {
    this.ledger = ledger;
  }

  /** Does one round of everything that is due. */
  public void run() {
    for (var job = claim(); job.isPresent(); job = claim()) {
      round(job.get());
    }
  }

  private void round(Job job) {
    try (var broker = new CellBroker(ledger).namespace(job.cell(), job.brokerTenantUuid())) {
      // Timers go first: one that fires makes a queue.
      boolean stateLeft = !broker.deleteState();
      var queues = broker.queues();
      delete(job, broker, queues);
      if (stateLeft
          || !queues.isEmpty()
          || broker.deleteGroups()
          || broker.deleteEphemeralQueues()) {
        again(job, Duration.ZERO, null);
      } else if (!job.settled()) {
        again(job, PAUSE_TO_SETTLE, null);
      } else if (ledger.write(tx -> finish(tx, job))) {
        LOG.info("cluster {} is empty at its broker", job.slug());
      }
    } catch (IOException e) {
      failed(job, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Deletes what there is time for. A queue that fails holds up none of the others: they come in
   * another order each round.
   *
   * @throws IOException at the end, when a queue has failed
   */
  private void delete(Job job, BrokerNamespace broker, List<BrokerNamespace.Queue> queues)
      throws IOException {
    long startedNanos = System.nanoTime();
    int failures = 0;
    String first = null;
    Collections.shuffle(queues);
    for (var queue : queues) {
      if (failures == FAILURES_MAX || System.nanoTime() - startedNanos > ROUND.toNanos()) {
        break;
      }
      try {
        broker.delete(queue.name());
        ledger.change(tx -> tx.change("purges/progress", queue.partitions(), job.id()));
      } catch (IOException e) {
        failures++;
        first = first == null ? "'%s': %s".formatted(queue.name(), e.getMessage()) : first;
      }
    }
    if (failures > 0) {
      throw new IOException(
          "%d of %d queues could not be deleted, first %s"
              .formatted(failures, queues.size(), first));
    }
  }

  private void failed(Job job, String reason) {
    LOG.warn("purge of cluster {}, attempt {}: {}", job.slug(), job.attempts(), reason);
    again(
        job, PAUSE_AFTER_FAILURE, reason.substring(0, Math.min(reason.length(), ERROR_CHARS_MAX)));
  }

  private Optional<Job> claim() {
    return ledger.write(
        tx -> tx.one("purges/claim", Job.class, CLAIM.toSeconds(), SETTLE.toSeconds()));
  }

  private void again(Job job, Duration pause, String error) {
    ledger.change(tx -> tx.change("purges/again", pause.toSeconds(), error, job.id()));
  }

  private static boolean finish(Mutation tx, Job job) throws SQLException {
    if (tx.change("purges/finish", job.id()) == 0) {
      return false;
    }
    var meta =
        Json.object()
            .put("broker_tenant_uuid", job.brokerTenantUuid().toString())
            .put("queues_deleted", job.queuesDeleted())
            .put("partitions_deleted", job.partitionsDeleted());
    tx.auditSystem(Target.of(job), "cluster_purged", meta);
    Leaving.removeIfClosed(tx, job.tenantId());
    return true;
  }
}
