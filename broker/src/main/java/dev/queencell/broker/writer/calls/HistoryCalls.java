package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.BacklogChart;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.History;
import dev.queencell.broker.engine.History.Activity;
import dev.queencell.broker.engine.History.Liveness;
import dev.queencell.broker.engine.History.Trace;
import dev.queencell.broker.engine.History.Unwritten;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.share.Payer;
import dev.queencell.broker.storage.Rows.TraceRow;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterParts;
import dev.queencell.broker.writer.WriterTask;
import dev.queencell.broker.writer.admin.QueueViews;
import dev.queencell.broker.writer.queue.Queue;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;

/**
 * Lets request threads read queue statistics (counts by minute, backlogs, partition activity), and
 * store the trace events that clients record. A {@code Scope} selects queues, and with a null
 * tenant those of all tenants. Thread-safe; throws like {@code Engine}.
 */
public record HistoryCalls(WriterCalls calls) {

  /** The counts by minute that are only in memory yet, which complete the stored ones. */
  public Unwritten unwritten(Scope scope) {
    return calls.onWriter(
        scope.tenant(), writer -> writer.history.snapshot(queue -> queue.isIn(scope)));
  }

  /** Writes all counts, though their minute is not over; returns of how many queues. */
  public int flush() {
    return calls.onWriter(null, writer -> writer.history.writeAllCounts());
  }

  public List<Activity> activity(Scope scope) {
    return ofEach(
        scope,
        (_, queue) ->
            new Activity(
                QueueViews.of(queue, calls.timeline()), queue.leases(), queue.parkedPops()));
  }

  public List<Liveness> liveness(Scope scope) {
    return ofEach(scope, (now, queue) -> new LivenessCount(queue, now, calls.timeline())).stream()
        .map(count -> count.finish(calls)) // Reads the database, so it runs on the caller's thread.
        .toList();
  }

  /**
   * Maps each queue of a scope, with the writer's time. A scope of all tenants has only the queues
   * in memory; it takes the turn of the calling tenant ({@code Payer}), which is so loaded.
   */
  private <T> List<T> ofEach(Scope scope, BiFunction<Long, Queue, T> value) {
    return calls.onWriter(
        scope.tenant() == null ? Payer.tenant() : scope.tenant(),
        writer -> {
          var directory = writer.directory;
          var queues =
              scope.tenant() == null ? directory.queues() : directory.queuesOf(scope.tenant());
          return queues.stream()
              .filter(queue -> queue.isIn(scope))
              .map(queue -> value.apply(writer.commit.nowMicros(), queue))
              .toList();
        });
  }

  /** The sums of the tenants whose queues are not in memory. Does not wait for the writer. */
  public History.Unloaded unloaded() {
    var term = calls.term();
    return new History.Unloaded(
        term.ofUnloaded(TenantSummary::queues),
        term.ofUnloaded(TenantSummary::partitions),
        term.ofUnloaded(TenantSummary::messages),
        term.ofUnloaded(TenantSummary::pending),
        term.ofUnloaded(summary -> summary.deadLetters().count()),
        term.ofUnloaded(summary -> summary.unfinished().queues()),
        term.ofUnloaded(summary -> summary.unfinished().leases()),
        term.ofUnloaded(summary -> summary.unfinished().leasedMessages()));
  }

  /** The sampled backlog of a scope that names a tenant. */
  public BacklogChart backlogChart(Scope scope) {
    return calls.onWriter(scope.tenant(), writer -> writer.backlogSamples.chart(scope));
  }

  public static void sampleBacklogs(Term term) {
    WriterCalls.joined(term.tell(null, writer -> writer.backlogSamples.take()));
  }

  /** Stores a trace, and returns its id; if {@code owned}, only in a partition of the tenant. */
  public Optional<UUID> record(UUID tenant, Trace trace, boolean owned, QueueCaps caps) {
    var id = PartitionId.parse(trace.partitionId());
    var term = calls.term();
    if (term.disk.refuses(tenant)) {
      throw EngineUnavailableException.diskFull();
    }
    WriterTask.Body<Optional<UUID>> store =
        writer -> {
          writer.appends.quota().requireRoom(tenant, caps);
          if (owned && writer.directory.find(tenant, id) == null) {
            return Optional.empty();
          }
          var queue = writer.directory.find(tenant, id.queue());
          long queueId = queue == null ? 0 : queue.id; // A trace may name an unknown queue.
          return Optional.of(write(writer, tenant, trace, queueId));
        };
    return WriterCalls.joined(
        term.start(WriterTask.of(tenant, store).using(names -> names.add(owned ? id : null))));
  }

  private static UUID write(WriterParts writer, UUID tenant, Trace trace, long queueId) {
    var commit = writer.commit;
    var key = TransactionKey.of(trace.transactionId());
    var row =
        new TraceRow(
            commit.mintId(),
            tenant,
            queueId,
            UUID.fromString(trace.partitionId()),
            new UUID(key.high(), key.low()),
            trace.transactionId().toBytes(),
            trace.group(),
            trace.eventType(),
            trace.data(),
            trace.names(),
            commit.nowMicros());
    commit.rows().traces.add(row);
    commit.countDiskUse(tenant, row.storedBytes());
    writer.tenants.addTraceBytes(tenant, row.storedBytes());
    return row.id();
  }
}
