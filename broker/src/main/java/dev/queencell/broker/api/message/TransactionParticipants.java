package dev.queencell.broker.api.message;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Tenancy.Access;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import java.util.List;
import tools.jackson.databind.node.ObjectNode;

/**
 * The key-value and timer operations of a transaction request (its arrays {@code kv} and {@code
 * timers}), which commit atomically with its messages. In the response, their results follow those
 * of the pushes and acknowledgements, from {@code firstIndex} on.
 */
public interface TransactionParticipants extends AutoCloseable {
  /** Reads and checks both arrays. */
  @FunctionalInterface
  interface Parser {
    TransactionParticipants parse(
        Access access, Slice producer, int schedulesMax, List<Fields> kv, List<Fields> timers);
  }

  List<TransactionParticipant> all();

  /** Whether an operation reads many keys, so that {@link #reservePages} may block. */
  boolean readsPages();

  /** Reserves heap for such reads, before the transaction starts. */
  TransactionParticipants reservePages();

  /** Whether the results may read the database, or are too large for a selector's thread. */
  boolean resultsNeedThread();

  List<ObjectNode> results(int firstIndex);

  /**
   * The response fields of a transaction that a failed {@code required} operation rolled back.
   * Throws any other refusal of a participant.
   */
  ObjectNode lost(int firstIndex);

  /** Releases the heap of the results. */
  @Override
  void close();
}
