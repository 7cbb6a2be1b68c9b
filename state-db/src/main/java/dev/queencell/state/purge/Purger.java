package dev.queencell.state.purge;

import dev.queencell.http.Json;
import dev.queencell.state.broker.BrokerNamespace;
import dev.queencell.state.control.Ledger;
import dev.queencell.state.store.Database;
import java.io.IOException;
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
      UUID clusterId,
      String slug,
      UUID tenantId,
      UUID brokerTenantUuid,
      List<String> brokerUrls,
      String cellSecret,
      int attempts,
      long queuesDeleted,
      long partitionsDeleted,
      boolean settled) {
    @Override
    public String toString() {
      return "Job[" + slug + "]";
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(Purger.class);

  /** A round that takes longer is taken for dead. */
  private static final Duration CLAIM = Duration.ofSeconds(60);

  /** Then the round ends with the queue that it is at, which may take another 20 s. */
  private static final Duration ROUND = Duration.ofSeconds(30);

  /** With so many in a round the broker itself is at fault. */
  private static final int FAILURES_MAX = 20;

  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(5);
  private static final Duration PAUSE_TO_SETTLE = Duration.ofSeconds(1);
  private static final int ERROR_CHARS_MAX = 300;

  private final Database database;
  private final Ledger ledger;
  private final Duration settle;

  /**
   * @param settle the earliest end after the beginning
   */
  public Purger(Database database, Ledger ledger, Duration settle) {
    this.database = database;
    this.ledger = ledger;
    this.settle = settle;
  }

  /** Does one round of everything that is due; answers how many rounds. */
  public int run() {
    int rounds = 0;
    for (var job = claim(); job.isPresent(); job = claim()) {
      round(job.get());
      rounds++;
    }
    return rounds;
  }

  private void round(Job job) {
    try (var broker =
        new BrokerNamespace(job.brokerUrls(), job.cellSecret(), job.brokerTenantUuid())) {
      // Timers go first: one that fires makes a queue.
      boolean stateLeft = !broker.deleteState();
      var queues = broker.queues();
      var failure = delete(job, broker, queues);
      if (failure != null) {
        failed(job, failure);
      } else if (stateLeft
          || !queues.isEmpty()
          || broker.deleteGroups()
          || broker.deleteEphemeralQueues()) {
        again(job, Duration.ZERO, null);
      } else if (!job.settled()) {
        again(job, PAUSE_TO_SETTLE, null);
      } else {
        finish(job);
      }
    } catch (IOException e) {
      failed(job, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Deletes what there is time for. A queue that fails holds up none of the others: they come in
   * another order each round.
   *
   * @return what went wrong; null for nothing
   */
  private String delete(Job job, BrokerNamespace broker, List<BrokerNamespace.Queue> queues)
      throws InterruptedException {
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
        var _ =
            database.transaction(
                tx -> tx.change("purges/progress", queue.partitions(), job.clusterId()));
      } catch (IOException e) {
        failures++;
        first = first == null ? "'%s': %s".formatted(queue.name(), e.getMessage()) : first;
      }
    }
    return first == null
        ? null
        : "%d of %d queues could not be deleted, first %s"
            .formatted(failures, queues.size(), first);
  }

  private void failed(Job job, String reason) {
    LOG.warn("purge of cluster {}, attempt {}: {}", job.slug(), job.attempts(), reason);
    again(
        job, PAUSE_AFTER_FAILURE, reason.substring(0, Math.min(reason.length(), ERROR_CHARS_MAX)));
  }

  private Optional<Job> claim() {
    return database.transaction(
        tx ->
            tx.one(
                "purges/claim", Job.class, (double) CLAIM.toSeconds(), settle.toMillis() / 1000.0));
  }

  private void again(Job job, Duration pause, String error) {
    var _ =
        database.transaction(
            tx -> tx.change("purges/again", (double) pause.toSeconds(), error, job.clusterId()));
  }

  private void finish(Job job) {
    boolean finished =
        ledger.write(
            mutation -> {
              if (mutation.tx().change("purges/finish", job.clusterId()) == 0) {
                return false;
              }
              mutation.auditSystem(
                  job.tenantId(),
                  job.clusterId(),
                  "cluster_purged",
                  job.slug(),
                  Json.object()
                      .put("broker_tenant_uuid", job.brokerTenantUuid().toString())
                      .put("queues_deleted", job.queuesDeleted())
                      .put("partitions_deleted", job.partitionsDeleted()));
              return true;
            });
    if (finished) {
      LOG.info("cluster {} is empty at its broker", job.slug());
    }
  }
}
