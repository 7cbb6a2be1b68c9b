package dev.queencell.broker.features.move;

import static dev.queencell.broker.features.move.MovedTable.SQL;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.Inventory;
import dev.queencell.broker.storage.TenantTable.Owner;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.MoveCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Deletes a tenant's data while its requests are refused, as after a move to another installation.
 * The broker's writer thread deletes the queues, and plain SQL the other rows. The tenant need not
 * be loaded into memory, and a call can be retried. Thread-safe.
 *
 * @param onDeleted is notified when all of a tenant's rows are deleted
 * @param busy the tenants that a deletion or a step of a move is changing
 */
public record TenantDeletion(WriterCalls calls, Consumer<UUID> onDeleted, Set<UUID> busy) {
  /** A call responds after this time, and the next call continues. */
  private static final long CALL_NANOS = 5_000_000_000L;

  /** The tables, keyed by tenant, that describe its queues. */
  private static final Set<String> OF_QUEUES =
      Set.of("ephemeral_queues", "former_partitions", "absent_tenants");

  private interface Step<T> {
    T take(MoveCalls writer, StoredRows rows) throws SQLException;
  }

  /**
   * Deletes everything. The tenant's requests are refused until a response says {@code complete}.
   */
  public Document deleteAll(UUID tenant) {
    var inventory = new QueueCalls(calls).inventories(List.of(tenant), 1).getFirst();
    List<Inventory.QueueRow> queues = Objects.requireNonNullElse(inventory.queues(), List.of());
    return whileShut(
        tenant,
        (writer, rows) -> {
          long beginNanos = System.nanoTime();
          long entries = writer.entryCount(tenant);
          writer.deleteQueues(tenant);
          boolean complete =
              rows.delete(_ -> true, () -> System.nanoTime() - beginNanos > CALL_NANOS);
          writer.refresh(tenant, rows.session());
          if (complete) {
            onDeleted.accept(tenant);
            writer.open(tenant);
          }
          return Document.of("deleted", entries - writer.entryCount(tenant))
              .put("complete", complete)
              .put("queues", queues.size())
              .put("partitions", queues.stream().mapToLong(Inventory.QueueRow::partitions).sum());
        });
  }

  /** Deletes a tenant's data other than its queues; false if the call must be repeated. */
  public boolean deleteBesideQueues(UUID tenant) {
    new QueueCalls(calls).requireLoadable(tenant);
    return whileShut(
        tenant,
        (writer, rows) -> {
          long beginNanos = System.nanoTime();
          try {
            boolean complete =
                rows.delete(
                    table -> table.owner() == Owner.TENANT && !OF_QUEUES.contains(table.name()),
                    () -> System.nanoTime() - beginNanos > CALL_NANOS);
            writer.refresh(tenant, rows.session());
            return complete;
          } finally {
            writer.open(tenant);
          }
        });
  }

  private <T> T whileShut(UUID tenant, Step<T> step) {
    var term = calls.term();
    if (!busy.add(tenant)) {
      throw EngineUnavailableException.moving(false);
    }
    try (var session = term.openFenced("deletion")) {
      var tx = new Tx(session, SQL);
      var gone = tx.one("moves/away", Boolean.class, tenant);
      if (gone.isPresent()) {
        throw EngineUnavailableException.moving(gone.get());
      }
      tx.change("moves/name_tenant", tenant.toString());
      var writer = new MoveCalls(term);
      writer.shut(tenant, false);
      var rows = new StoredRows(session, new MovePace(calls.shares().pace, 0));
      var result = step.take(writer, rows);
      rows.leaveRestToRetention(term);
      return result;
    } catch (SQLException e) {
      // Further lines of PostgreSQL's text quote a tenant's row.
      var why = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
      throw new EngineUnavailableException("the tenant's rows could not be deleted: " + why, null);
    } finally {
      busy.remove(tenant);
    }
  }
}
