package dev.queencell.broker.api.queues;

import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.sql.Statements;
import java.util.UUID;

/**
 * Stores the names of deleted queues whose URL path could also mean an operation on another queue,
 * so that a retried deletion never hits that other queue; see {@link QueueRemovals}. A tenant's
 * list is bounded, and a full list counts as holding every name, which errs on the side of deleting
 * nothing. Retention removes old names. Thread-safe.
 */
public record DeletedNames(WriterCalls calls) {
  private static final int NAMES_MAX = 1_000;
  private static final Statements SQL = Statements.beside(DeletedNames.class);

  /** Durable when it returns. */
  void remember(UUID tenant, String name) {
    calls.store(tenant, SQL, "deleted_names/remember", tenant, name, NAMES_MAX);
  }

  boolean mayHold(UUID tenant, String name) {
    return calls.read(SQL, tx -> tx.holds("deleted_names/may_hold", name, NAMES_MAX, tenant));
  }
}
