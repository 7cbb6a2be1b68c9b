package dev.queencell.broker.features.ephemeral;

import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Persists the declarations (names and options) of ephemeral queues, whose messages live only in
 * memory, and reloads them whenever this broker becomes the database's owner. Messages survive such
 * a reload only if no other broker can have served in between. Thread-safe.
 */
final class Declarations {
  private static final Statements SQL = Statements.beside(Declarations.class);

  private final WriterCalls calls;
  private final EphemeralQueues queues;

  /** Keeps the changes of rows and of memory in the same order. */
  private final ReentrantLock changing = new ReentrantLock(true);

  /** The term whose declarations are in memory; null once it has ended. */
  private final AtomicReference<Term> loaded = new AtomicReference<>();

  private long loadedEpoch;

  private record Declaration(UUID tenant, String name, Options options) {
    static Declaration of(ResultSet row) throws SQLException {
      return new Declaration(
          row.getObject("tenant", UUID.class),
          row.getString("name"),
          Json.mapper().readValue(row.getString("options"), Options.class));
    }
  }

  record Deleted(String queue, boolean deleted, boolean declared) {}

  Declarations(WriterCalls calls, EphemeralQueues queues) {
    this.calls = calls;
    this.queues = queues;
  }

  /**
   * Waits until this broker owns the database and has loaded the declarations.
   *
   * @throws EngineUnavailableException at a standby, which then forwards the request to the owner
   */
  Term serving() {
    var term = calls.term();
    return term == loaded.get() ? term : alone(() -> load(term));
  }

  private Term load(Term term) {
    if (term != loaded.get() && term.epoch >= loadedEpoch) {
      var rows =
          calls.read(session -> new Tx(session, SQL).list("load_declarations", Declaration::of));
      if (term.epoch > loadedEpoch + 1) {
        queues.clear();
      }
      queues.forEach(queue -> queue.declared = false);
      rows.forEach(row -> queues.declare(row.tenant(), row.name(), row.options()));
      loadedEpoch = term.epoch;
      loaded.set(term);
      Thread.ofVirtual().name("ephemeral-term").start(() -> endWaitsWith(term));
    }
    return term;
  }

  /** Replaces a tenant's queues by empty ones, as its rows declare them. */
  void reload(UUID tenant) {
    serving();
    alone(() -> {
      var rows = calls.read(SQL, tx -> tx.list("tenant_declarations", Declaration::of, tenant));
      queues.names(tenant).forEach(name -> queues.delete(tenant, name));
      rows.forEach(row -> queues.declare(tenant, row.name(), row.options()));
      return null;
    });
  }

  private void endWaitsWith(Term term) {
    try {
      term.awaitEnd();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    loaded.compareAndSet(term, null);
    queues.forEach(queue -> queue.groups.values().forEach(Subscription::wakeAll));
  }

  void declare(UUID tenant, String name, Options options) {
    alone(() -> {
      // Creating the queue first refuses a tenant that has no capacity for it.
      boolean same =
          queues.use(
              tenant,
              name,
              (queue, now, capacity) -> queue.declared && queue.options.equals(options));
      if (!same) {
        calls.store(
            tenant, SQL, "declare", tenant, name, Json.mapper().writeValueAsString(options));
        queues.declare(tenant, name, options);
      }
      return null;
    });
  }

  Deleted delete(UUID tenant, String name) {
    return alone(() -> {
      boolean declared =
          queues.find(tenant, name, (queue, now, capacity) -> queue.declared).orElse(false);
      if (declared) {
        calls.store(tenant, SQL, "undeclare", tenant, name);
      }
      return new Deleted(name, queues.delete(tenant, name), declared);
    });
  }

  private <T> T alone(Supplier<T> change) {
    changing.lock();
    try {
      return change.get();
    } finally {
      changing.unlock();
    }
  }
}
