package dev.queencell.broker.features.streams;

import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Registers, resets and deletes stream queries, the named stream processors whose state the broker
 * stores. Thread-safe.
 *
 * <p>A query's state may be too large for one commit. So a reset first closes the query, then
 * removes the state in steps, then reopens the query with its new configuration hash. After a crash
 * in between, the next registration finishes the reset.
 */
record StreamQueries(EntryStore store) {
  static final int QUERIES_MAX = 10_000;

  /**
   * The result of registering a stream query: created, already registered, reset, refused for a
   * different configuration, or refused at the limit on queries.
   */
  enum Outcome {
    FRESH,
    KEPT,
    RESET,
    MISMATCH,
    DENIED
  }

  Outcome register(UUID tenant, StreamQuery wanted, boolean reset) {
    var key = StreamQuery.keyOf(tenant, StreamQuery.idOf(tenant, wanted.name()));
    var first = onQuery(key, (context, stored) -> begin(context, key, stored, wanted, reset));
    if (first.closed() == null) {
      return first.outcome();
    }
    return finish(first.closed(), context -> wanted.put(context, key))
        ? Outcome.RESET
        : register(tenant, wanted, false);
  }

  /**
   * The result of the first transaction of a stream query's registration.
   *
   * @param closed the query whose state must still be removed; null when all is done
   */
  private record Begun(Outcome outcome, Entry closed) {}

  private static Begun begin(
      ParticipantContext context, EntryKey key, Entry stored, StreamQuery wanted, boolean reset) {
    if (stored == null) {
      if (context.entryCount(key.kind()) >= QUERIES_MAX) {
        return new Begun(Outcome.DENIED, null);
      }
      wanted.put(context, key);
      return new Begun(Outcome.FRESH, null);
    }
    var known = StreamQuery.of(stored);
    if (wanted.configHash().equals(known.configHash())) {
      if (!wanted.equals(known)) {
        wanted.put(context, key);
      }
      return new Begun(Outcome.KEPT, null);
    }
    return reset || known.configHash() == null
        ? new Begun(Outcome.RESET, close(context, stored))
        : new Begun(Outcome.MISMATCH, null);
  }

  /** Deletes a query with its state; false when there was none. */
  boolean delete(UUID tenant, String name) {
    var key = StreamQuery.keyOf(tenant, StreamQuery.idOf(tenant, name));
    var closed = onQuery(key, (context, stored) -> stored == null ? null : close(context, stored));
    if (closed != null) {
      finish(closed, context -> context.remove(key));
    }
    return closed != null;
  }

  private static Entry close(ParticipantContext context, Entry stored) {
    var known = StreamQuery.of(stored);
    return known.configHash() == null ? stored : known.closed().put(context, stored.key());
  }

  /**
   * Removes a closed query's state and takes the last step; false when another caller was first.
   */
  private boolean finish(Entry closed, Consumer<ParticipantContext> lastStep) {
    var key = closed.key();
    store.removeAll(
        key.tenant(), EntryKey.Kind.STREAM, key.key(), closed.version(), Long.MAX_VALUE);
    return onQuery(
        key,
        (context, stored) -> {
          boolean first = context.isCurrent(closed);
          if (first) {
            lastStep.accept(context);
          }
          return first;
        });
  }

  /** Runs a function on the writer with a query's entry, or with null. */
  private <T> T onQuery(EntryKey key, BiFunction<ParticipantContext, Entry, T> step) {
    var value = new AtomicReference<T>();
    store.change(
        key.tenant(), List.of(key), context -> value.set(step.apply(context, context.entry(key))));
    return value.get();
  }
}
