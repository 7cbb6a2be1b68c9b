package dev.queencell.state.purge;

import dev.queencell.platform.Json;
import dev.queencell.state.broker.CellBroker;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.ClusterRow;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.TransactionRunner;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the data of deleted tenants and clusters at their brokers, with one call per namespace
 * (set of queues) in each periodic round. The broker tracks what is left, so an interrupted round
 * is simply followed by another. Completion is audited.
 *
 * <p>A purge only counts as complete some time after its start, when all requests that the proxy
 * admitted before it saw the deletion have arrived. Thread-safe; several processes share the work.
 */
public record Purger(TransactionRunner transactions) {
  private record Job(
      UUID id,
      String slug,
      UUID tenantId,
      UUID brokerTenantUuid,
      String cell,
      int attempts,
      long queuesDeleted,
      long partitionsDeleted,
      boolean removesCluster,
      boolean settled)
      implements ClusterRow {}

  private static final Logger LOG = LoggerFactory.getLogger(Purger.class);

  /** A round that takes longer is presumed dead. */
  private static final Duration CLAIM = Duration.ofSeconds(60);

  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(5);
  private static final Duration PAUSE_TO_SETTLE = Duration.ofSeconds(1);
  private static final int ERROR_CHARS_MAX = 300;

  /**
   * A proxy sees a deletion within two seconds; the requests that it admitted before have arrived
   * after this time.
   */
  private static final Duration SETTLE = Duration.ofSeconds(5);

  /** Does one round of everything that is due. */
  public void run() {
    for (var job = claim(); job.isPresent(); job = claim()) {
      round(job.get());
    }
  }

  private void round(Job job) {
    try (var broker = new CellBroker(transactions).namespace(job.cell(), job.brokerTenantUuid())) {
      var deleted = broker.deleteAll();
      if (deleted.queues() > 0) {
        transactions.change(
            tx -> tx.change("purges/progress", deleted.queues(), deleted.partitions(), job.id()));
      }
      if (deleted.queues() > 0 || !deleted.complete()) {
        again(job, Duration.ZERO, null);
      } else if (!job.settled()) {
        again(job, PAUSE_TO_SETTLE, null);
      } else if (transactions.write(tx -> finish(tx, job))) {
        LOG.info("cluster {} is empty at its broker", job.slug());
      }
    } catch (IOException e) {
      failed(job, String.valueOf(e.getMessage()));
    }
  }

  private void failed(Job job, String reason) {
    LOG.warn("purge of cluster {}, attempt {}: {}", job.slug(), job.attempts(), reason);
    again(
        job, PAUSE_AFTER_FAILURE, reason.substring(0, Math.min(reason.length(), ERROR_CHARS_MAX)));
  }

  private Optional<Job> claim() {
    return transactions.write(
        tx -> tx.one("purges/claim", Job.class, CLAIM.toSeconds(), SETTLE.toSeconds()));
  }

  private void again(Job job, Duration pause, String error) {
    transactions.change(tx -> tx.change("purges/again", pause.toSeconds(), error, job.id()));
  }

  private static boolean finish(Mutation tx, Job job) throws SQLException {
    if (job.removesCluster()) {
      // A repeated request for the deletion locks the cluster before its purge, too.
      var _ = tx.one("clusters/lock_by_id", UUID.class, job.id());
    }
    if (tx.change("purges/finish", job.id()) == 0) {
      return false;
    }
    var meta =
        Json.object()
            .put("broker_tenant_uuid", job.brokerTenantUuid().toString())
            .put("queues_deleted", job.queuesDeleted())
            .put("partitions_deleted", job.partitionsDeleted());
    tx.auditSystem(AuditSubject.of(job), "cluster_purged", meta);
    if (job.removesCluster()) {
      ClusterDeletion.finish(tx, job);
    }
    Leaving.removeIfClosed(tx, job.tenantId());
    return true;
  }
}
