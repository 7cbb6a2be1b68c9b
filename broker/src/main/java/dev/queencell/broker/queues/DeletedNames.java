package dev.queencell.broker.queues;

import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.sql.Statements;
import java.util.UUID;

/**
 * The stored names of deleted queues whose path also reads as a call on another queue, see {@link
 * QueueRemovals}. A tenant's list is bounded, and a full list counts as holding every name, which
 * errs on the side of deleting nothing. Retention removes old names. Thread-safe.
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
