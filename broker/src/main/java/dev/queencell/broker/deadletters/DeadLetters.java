package dev.queencell.broker.deadletters;

import dev.queencell.broker.deadletters.DeadLetterReader.Place;
import dev.queencell.broker.deadletters.DeadLetterReader.Stored;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.Transactions.Push;
import dev.queencell.broker.engine.Transactions.Reason;
import dev.queencell.broker.engine.Transactions.Request;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.writer.DeadLetterRemoval;
import dev.queencell.broker.writer.Queue;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.TransactionCalls;
import dev.queencell.broker.writer.Writer;
import dev.queencell.broker.writer.WriterCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Messages that a group gave up on. They stay until somebody deletes them, moves them back or
 * deletes their queue. Thread-safe.
 *
 * <p>Reads dead letters beside the writer, and removes them through it. One removal at a time per
 * term: so what was read of a row is still true when the writer decides, and no row is moved twice.
 */
public final class DeadLetters {
  /**
   * A dead letter.
   *
   * @param partition null when the partition is gone
   * @param payload as it is stored: perhaps sealed
   */
  public record DeadLetter(
      UUID id,
      String transactionId,
      UUID partitionId,
      String queue,
      String partition,
      String group,
      String error,
      int retryCount,
      Slice payload,
      long failedAtMicros) {}

  /**
   * A dead letter that was moved back to a tail, or not.
   *
   * @param moved false: the destination's window holds a message of its id, at {@code offset}
   * @param messageId of the new message; the zero id when it was not moved
   */
  record Replay(
      boolean moved,
      String queue,
      String partition,
      String group,
      UUID id,
      String originalTransactionId,
      UUID messageId,
      String transactionId,
      long offset) {}

  /** It could not be moved, and nothing has changed. */
  static final class NotMovedException extends RuntimeException {
    @java.io.Serial private static final long serialVersionUID = 1;

    public NotMovedException(String message) {
      super(message, null, false, false);
    }
  }

  /** Payloads of one page; it ends behind the one that passes this. */
  private static final long PAGE_BYTES_MAX = 16L * 1024 * 1024;

  private static final int PURGE_ROWS = 1_000;
  private static final long TURN_MS_MAX = 15_000;

  private final WriterCalls calls;
  private final TransactionCalls transactions;

  public DeadLetters(WriterCalls calls) {
    this.calls = calls;
    this.transactions = new TransactionCalls(calls);
  }

  /**
   * A page of a tenant's dead letters, newest first; it ends early rather than grow too large.
   *
   * @param queue null for all
   * @param group null for all
   */
  public List<DeadLetter> list(UUID tenant, String queue, String group, int limit, int offset) {
    calls.term();
    var rows =
        calls.read(
            session ->
                new DeadLetterReader(session)
                    .page(tenant, queue, group, limit, offset, PAGE_BYTES_MAX));
    var letters = new ArrayList<DeadLetter>(rows.size());
    for (var row : rows) {
      letters.add(
          new DeadLetter(
              row.id(),
              Slice.of(row.transactionId()).text(),
              new PartitionId(row.queueId(), row.partitionId()).toUuid(),
              row.queue(),
              row.partition(),
              row.group(),
              row.error(),
              row.retryCount(),
              Slice.of(row.payload()),
              row.failedAtMicros()));
    }
    return letters;
  }

  /** Deletes the dead letters of one message, of every group; returns how many. */
  int delete(UUID tenant, String partitionId, Slice transactionId) {
    var id = PartitionId.parse(partitionId);
    var term = calls.term();
    var queue = id == null ? null : term.queues.find(id.queue());
    if (queue == null) {
      return 0;
    }
    return inTurn(
        term,
        tenant,
        () -> {
          var places = ofAddress(tenant, id, transactionId);
          return places.isEmpty() ? 0 : remove(term, queue, places);
        });
  }

  /** The newest dead letter of a message. */
  Optional<UUID> newest(UUID tenant, String partitionId, Slice transactionId) {
    calls.term();
    var id = PartitionId.parse(partitionId);
    return id == null
        ? Optional.empty()
        : ofAddress(tenant, id, transactionId).stream().findFirst().map(Place::id);
  }

  private List<Place> ofAddress(UUID tenant, PartitionId id, Slice transactionId) {
    return calls.read(
        session ->
            new DeadLetterReader(session)
                .ofAddress(tenant, id.queue(), id.partition(), transactionId.toBytes()));
  }

  /**
   * Appends the dead letter's message to a tail, under an id of its own, and removes the row: both
   * or neither. Empty when there is no such row.
   *
   * @param queue null: where it came from
   * @param partition null: where it came from
   * @throws NotMovedException when the destination takes no messages
   */
  Optional<Replay> replay(UUID tenant, UUID id, String queue, String partition) {
    var term = calls.term();
    return inTurn(
        term,
        tenant,
        () -> {
          var found = calls.read(session -> new DeadLetterReader(session).byId(tenant, id));
          return found.flatMap(
              row ->
                  move(
                      tenant,
                      row,
                      queue == null ? row.queue() : queue,
                      partition == null ? row.partition() : partition,
                      term));
        });
  }

  private Optional<Replay> move(
      UUID tenant, Stored row, String queue, String partition, Term term) {
    if (partition == null) {
      throw new NotMovedException("its partition is gone; name a destination");
    }
    var transactionId = "dlq:" + row.id();
    var payload = term.writer.commit.sealing.opened(Slice.of(row.payload()));
    var producer = row.producer() == null ? null : Slice.of(row.producer());
    var item = new PushItem(queue, partition, Slice.utf8(transactionId), producer, payload);
    var request = new Request(tenant, List.of(new Push(item, row.traceId())), List.of());
    var outcome =
        transactions.execute(
            request, new DeadLetterRemoval(row.queueId(), row.partitionId(), row.id()), term);
    if (outcome.reason() == Reason.GONE) {
      return Optional.empty();
    }
    if (outcome.reason() == Reason.DB_ERROR) {
      throw new NotMovedException(outcome.error());
    }
    boolean moved = outcome.reason() == null;
    var result = outcome.results().getFirst();
    return Optional.of(
        new Replay(
            moved,
            queue,
            partition,
            row.group(),
            row.id(),
            Slice.of(row.transactionId()).text(),
            moved ? result.messageId() : PushOutcome.UNKNOWN_ID,
            transactionId,
            result.offset()));
  }

  /**
   * Deletes what a queue has when this is called; returns how many.
   *
   * @param group null for all
   */
  public long purge(UUID tenant, String queueName, String group) {
    var term = calls.term();
    var until = calls.read(session -> new DeadLetterReader(session).now());
    long removed = 0;
    while (true) {
      long more =
          inTurn(
              term,
              tenant,
              () -> {
                var places =
                    calls.read(
                        session ->
                            new DeadLetterReader(session)
                                .toPurge(tenant, queueName, group, until, PURGE_ROWS));
                return places.isEmpty() ? 0 : purge(term, tenant, queueName, places);
              });
      removed += more;
      if (more == 0) {
        return removed;
      }
    }
  }

  private static int purge(Term term, UUID tenant, String name, List<Place> places) {
    return WriterCalls.joined(
        term.ask(
            tenant,
            writer -> {
              var queue = writer.directory.find(tenant, name);
              return queue == null ? 0 : remove(writer, queue, places);
            }));
  }

  private static int remove(Term term, Queue queue, List<Place> places) {
    return WriterCalls.joined(
        term.ask(
            queue.key.tenant(),
            writer -> writer.queues.find(queue.id) == null ? 0 : remove(writer, queue, places)));
  }

  private static int remove(Writer writer, Queue queue, List<Place> places) {
    for (var place : places) {
      new DeadLetterRemoval(queue.id, place.partitionId(), place.id()).apply(writer);
    }
    return places.size();
  }

  private interface Turn<T> {
    T take();
  }

  private static <T> T inTurn(Term term, UUID tenant, Turn<T> turn) {
    var turns = term.deadLetterTurns();
    try {
      if (!turns.tryAcquire(TURN_MS_MAX, TimeUnit.MILLISECONDS)) {
        throw new EngineUnavailableException("too many dead letters are being moved", null);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EngineUnavailableException("interrupted", null);
    }
    boolean settled = false;
    try {
      var value = turn.take();
      settled = true;
      return value;
    } catch (NotMovedException e) {
      settled = true;
      throw e;
    } finally {
      if (settled) {
        turns.release();
      } else {
        // Nobody knows whether it will still happen: whoever comes next comes behind it.
        var _ = term.ask(tenant, writer -> true).whenComplete((done, failure) -> turns.release());
      }
    }
  }
}
