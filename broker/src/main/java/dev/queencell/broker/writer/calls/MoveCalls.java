package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Rows.HighestIds;
import dev.queencell.broker.storage.journal.Snapshot;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterTask;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.UUID;

/**
 * The writer's operations for moving a tenant to or from another broker, which copies its rows
 * outside the writer. The tenant is {@linkplain #shut shut} to requests and unloaded first, and is
 * {@linkplain #open opened} where it lives afterwards. Valid until its term ends. Thread-safe.
 *
 * <p>An entry's version follows the broker's clock, and must go on rising after a move to a broker
 * whose clock is behind.
 */
public record MoveCalls(Term term) {
  private static final long RETRY_MS = 10;

  /** Refuses a tenant's commands, for good if it is {@code gone}, and commits all its state. */
  public void shut(UUID tenant, boolean gone) {
    term.call(
        null,
        writer -> {
          writer.removals.shut(tenant, gone);
          return null;
        });
  }

  /** Serves a tenant again, and loads it in the background if it is unloaded. */
  public void open(UUID tenant) {
    term.tenants.open(tenant);
    var _ = term.tell(null, writer -> writer.residency.wakeAt(tenant, /* micros= */ 0));
  }

  /** The refusal of a tenant's commands; null for a tenant that is served. Does not wait. */
  public EngineUnavailableException refusal(UUID tenant) {
    return term.tenants.moveRefusal(tenant);
  }

  /**
   * Unloads a shut tenant's queues from memory, and drops the totals that are kept for an unloaded
   * tenant. After {@link #open} the tenant is loaded from whatever its rows are then.
   */
  public void unload(UUID tenant) {
    repeat(writer -> writer.removals.unload(tenant));
  }

  /** Like {@link #unload}, before its rows are deleted; cancels its groups' background work. */
  public void discard(UUID tenant) {
    repeat(writer -> writer.removals.discard(tenant));
  }

  /** Reloads a shut tenant's limits and totals, after its rows were imported or deleted. */
  public void refresh(UUID tenant, Connection session) throws SQLException {
    var tx = new Tx(session, QueueCalls.SQL);
    var sums = tx.list("moved/entry_sums", Snapshot.EntrySum.class, tenant);
    var limits = tx.one("moved/limits", String.class, tenant).map(TenantLimits::parse);
    long traceBytes = tx.one("moved/trace_bytes", Long.class, tenant).orElse(0L);
    term.tenants.addTraceBytes(tenant, traceBytes - term.totals(tenant).traceBytes());
    repeat(writer -> {
      writer.tenants.replaceLimits(tenant, limits.orElse(TenantLimits.UNKNOWN));
      return writer.entries.replace(tenant, sums);
    });
  }

  /** The number of a tenant's entries. Does not wait. */
  public long entryCount(UUID tenant) {
    return Arrays.stream(EntryKey.Kind.values())
        .mapToLong(kind -> term.parts.entries.sum(tenant, kind).entries())
        .sum();
  }

  public void deleteQueues(UUID tenant) {
    repeat(writer -> writer.removals.discard(tenant) && writer.removals.deleteStoredQueues(tenant));
  }

  /** Repeats a step until it returns true; it fails while a load or read of its tenant runs. */
  private void repeat(WriterTask.Body<Boolean> step) {
    long deadlineNanos = WriterCalls.deadlineNanos(term.clock);
    while (!term.call(null, step)) {
      if (term.clock.nanoTime() - deadlineNanos >= 0 || !Interrupts.sleep(RETRY_MS)) {
        throw new EngineUnavailableException(
            "timed out waiting for the cluster's reads to finish", null);
      }
    }
  }

  /** The time that the writer gives to messages now. */
  public long clockMicros() {
    return term.call(null, writer -> writer.commit.nowMicros());
  }

  /**
   * Reserves so many ids of each kind for an arriving tenant's rows, and returns the ids just
   * before them. From here on, all partitions get ids above {@code partitionFloor}.
   */
  public HighestIds reserveIds(long queues, long partitions, long groups, long partitionFloor) {
    return term.call(
        null, writer -> writer.directory.reserve(queues, partitions, groups, partitionFloor));
  }

  /** A number that the version of no entry exceeds. */
  public long version() {
    return term.call(null, writer -> writer.entries.highestVersion());
  }

  /**
   * Makes all further versions of entries exceed the {@link #version} of another broker. Returns
   * the microseconds by which versions now run ahead of the clock, for the caller to store.
   */
  public long keepVersionsAbove(long version) {
    return term.call(null, writer -> writer.entries.keepVersionsAbove(version));
  }
}
