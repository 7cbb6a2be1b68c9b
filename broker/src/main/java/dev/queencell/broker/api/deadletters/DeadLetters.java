package dev.queencell.broker.api.deadletters;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.engine.DeadLetterCommands;
import dev.queencell.broker.engine.DeadLetterCommands.Row;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Transactions.Push;
import dev.queencell.broker.engine.Transactions.Reason;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.DeadLetterCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Lists, deletes and replays dead letters, the messages that a consumer group failed to process.
 * They are kept until they are deleted or replayed, or their queue is deleted. Thread-safe.
 *
 * <p>Reads go directly to the database, and removals go through the broker's single writer thread.
 * A tenant's removals are serialised, so a row that was read is still current when the writer
 * removes it, and no dead letter is replayed twice.
 */
public record DeadLetters(WriterCalls calls) {
  private static final Statements SQL = Statements.beside(DeadLetters.class);

  /**
   * A stored dead letter: a message that a consumer group failed to process, with its error.
   *
   * @param partition null when the partition is deleted
   * @param signature the error without ids, numbers and stack frames, for grouping by cause
   * @param payload as it is stored, possibly encrypted
   * @param traceId null for none
   * @param producer null for none
   * @param headers as they are stored, possibly encrypted; null for none
   */
  public record DeadLetter(
      UUID id,
      String transactionId,
      PartitionId partitionId,
      String queue,
      String partition,
      String group,
      String error,
      String signature,
      int retryCount,
      Slice payload,
      long failedAtMicros,
      UUID traceId,
      Slice producer,
      Slice headers,
      long storedBytes) {
    private static DeadLetter of(ResultSet row) throws SQLException {

      return new DeadLetter(
          row.getObject("id", UUID.class),
          Slice.of(row.getBytes("transaction_id")).text(),
          new PartitionId(row.getLong("queue_id"), row.getLong("partition_id")),
          row.getString("queue_name"),
          row.getString("partition_name"),
          row.getString("group_name"),
          row.getString("error"),
          row.getString("signature"),
          row.getInt("retry_count"),
          Slice.of(row.getBytes("payload")),
          row.getLong("failed_at_micros"),
          row.getObject("trace_id", UUID.class),
          slice(row, "producer"),
          slice(row, "headers"),
          row.getLong("stored_bytes"));
    }
  }

  /** A column of bytes; null stays null. */
  static Slice slice(ResultSet row, String column) throws SQLException {
    var bytes = row.getBytes(column);
    return bytes == null ? null : Slice.of(bytes);
  }

  /** The greatest length of the column {@code signature}. */
  private static final int SIGNATURE_CHARS_MAX = 300;

  /** What the column {@code signature} cuts off an error. */
  private static final Pattern FIRST_FRAME = Pattern.compile("\n[ \t]+at ");

  private static final int SEARCH_CHARS_MAX = 256;
  private static final int PURGE_ROWS = 1_000;

  /** A queue's name, and when it got its newest dead letter. */
  public record Newest(String queue, long failedAtMicros) {}

  /** The tenant's queues that have dead letters, the queue with the newest one first. */
  public List<Newest> newestByQueue(UUID tenant, int queuesMax) {
    Tx.Row<Newest> newest =
        row -> new Newest(row.getString("name"), row.getLong("failed_at_micros"));
    return calls.read(SQL, tx -> tx.list("newest_by_queue", newest, tenant, queuesMax));
  }

  /** Reads the dead letters with the given ids that still exist, newest first. */
  public List<DeadLetter> read(UUID tenant, List<UUID> ids) {
    return calls.read(SQL, tx -> tx.list("dead_letters_by_id", DeadLetter::of, ids, tenant));
  }

  /** Deletes the dead letters of one message, of every group; returns how many. */
  int delete(UUID tenant, String partitionId, String transactionId) {
    var writer = new DeadLetterCalls(calls.term());
    var id = PartitionId.parse(partitionId);
    if (id == null) {
      return 0;
    }
    return writer.inTurn(
        tenant, () -> writer.remove(tenant, ofAddress(tenant, partitionId, transactionId)));
  }

  /** The newest dead letter of a message. */
  Optional<UUID> newest(UUID tenant, String partitionId, String transactionId) {
    calls.term();
    return ofAddress(tenant, partitionId, transactionId).stream().findFirst().map(Row::id);
  }

  /** The rows of one message, of every group, newest first. */
  private List<Row> ofAddress(UUID tenant, String partitionId, String transactionId) {
    var id = PartitionId.parse(partitionId);
    if (id == null) {
      return List.of();
    }
    var bytes = Slice.utf8(transactionId).array();
    return rows("dead_letters_of_address", id.partition(), bytes, id.queue(), tenant);
  }

  private List<Row> rows(String statement, Object... parameters) {
    return calls.read(SQL, tx -> tx.list(statement, Row.class, parameters));
  }

  /**
   * Where a dead letter is replayed to.
   *
   * @param queue null for the dead letter's own queue; likewise the partition
   * @param allGroups the replay may have {@link Bystanders}
   */
  record Destination(String queue, String partition, boolean allGroups) {}

  /**
   * Atomically appends the dead letter's message to a partition, under a new id, and removes its
   * row.
   *
   * @return the response, also of a failure; empty when there is no such row
   */
  Optional<Document> replay(UUID tenant, UUID id, Destination to, QueueCaps caps) {
    Supplier<Optional<DeadLetter>> read = () -> read(tenant, List.of(id)).stream().findFirst();
    try {
      var writer = new DeadLetterCalls(calls.term());
      return writer.inTurn(
          tenant, () -> read.get().map(row -> move(writer, tenant, row, to, caps)));
    } catch (EngineUnavailableException e) {
      if (!e.inDoubt()) {
        throw e;
      }
      return Optional.of(notMoved(id, e.getMessage()).put("dlqRowRemoved", null));
    }
  }

  /** Replays a dead letter; null when it was deleted with its queue. */
  private Document move(
      DeadLetterCalls writer, UUID tenant, DeadLetter row, Destination to, QueueCaps caps) {
    if (row.group.equals(DeadLetterCommands.TIMER_GROUP)) {
      throw HttpProblem.badRequest(
          "a timer that could not fire can't be replayed; schedule it again");
    }
    var queue = to.queue == null ? row.queue : to.queue;
    var partition = to.partition == null ? row.partition : to.partition;
    if (partition == null) {
      return notMoved(row.id, "its partition is gone; name a destination");
    }
    if (!to.allGroups) {
      new Bystanders(new SearchBudget(calls)).requireNone(row, queue, partition);
    }

    var payload = writer.opened(row.payload);
    var item =
        replayed(row.id, queue, partition, row.producer, payload, writer.opened(row.headers));
    var push =
        new Push(item, row.traceId, !payload.equals(row.payload), /* skipDuplicate= */ false);
    var removal =
        new Row(row.partitionId.queue(), row.partitionId.partition(), row.id, row.storedBytes);
    var outcome = writer.replay(tenant, push, removal, caps);
    if (outcome.reason() == Reason.PARTICIPANT) {
      return null;
    }
    if (outcome.reason() == Reason.QUEUE_PAUSED) {
      return notMoved(row.id, outcome.error()).withStatus(409);
    }
    if (outcome.reason() == Reason.DB_ERROR) {
      return notMoved(row.id, outcome.error());
    }
    // Not moved: the destination's window holds a message of this id, at the result's offset.
    boolean moved = outcome.reason() == null;
    var result = outcome.results().getFirst();
    var replayedAs =
        Document.of("index", 0)
            .put("message_id", moved ? result.messageId() : PushOutcome.UNKNOWN_ID)
            .put("transaction_id", item.transactionId().text())
            .put("queueName", queue)
            .put("status", moved ? "queued" : "duplicate")
            .put("offset", result.offset());
    return Document.success()
        .put("result", moved ? "moved" : "duplicate")
        .put("queue", queue)
        .put("partition", partition)
        .put("consumerGroup", row.group)
        .put("dlqId", row.id)
        .put("originalTransactionId", row.transactionId)
        .put("replayedAs", replayedAs)
        .put("dlqRowRemoved", moved);
  }

  private static Document notMoved(UUID id, String why) {
    return Document.failure(500)
        .put("dlqId", id)
        .put("error", "replay failed: " + why)
        .put("dlqRowRemoved", false);
  }

  /**
   * Deletes the dead letters that a queue has when this is called; returns how many.
   *
   * @param group null for all
   * @param signature null for all
   */
  public long purge(UUID tenant, String queueName, String group, String signature) {
    var writer = new DeadLetterCalls(calls.term());
    var until =
        calls
            .read(SQL, tx -> tx.one("now", row -> row.getObject(1, OffsetDateTime.class)))
            .orElseThrow();
    Supplier<List<Row>> oldest =
        () -> rows("dead_letters_to_purge", tenant, queueName, group, signature, until, PURGE_ROWS);
    long removed = 0;
    while (true) {
      long more = writer.inTurn(tenant, () -> writer.remove(tenant, oldest.get()));
      removed += more;
      if (more == 0) {
        return removed;
      }
    }
  }

  /** The message that a dead letter is replayed as; its transaction id has the dead letter's id. */
  static PushItem replayed(
      UUID letter, String queue, String partition, Slice producer, Slice payload, Slice headers) {
    return new PushItem(
        queue, partition, Slice.utf8("dlq:" + letter), producer, payload, null, 0, headers);
  }

  /**
   * Returns a client's text to find in errors; null stays null.
   *
   * @throws HttpProblem 400 when it is too long, or no error can have it
   */
  static String checkedSearch(String text) {
    if (text != null
        && (text.length() > SEARCH_CHARS_MAX
            || text.indexOf('\0') >= 0
            || Utf8.encodedLength(text) < 0)) {
      throw HttpProblem.badRequest(
          "errorContains takes at most %d characters, without U+0000".formatted(SEARCH_CHARS_MAX));
    }
    return text;
  }

  /**
   * Returns a client's signature filter without stack frames; null stays null.
   *
   * @throws HttpProblem 400 when no dead letter can have this signature
   */
  static String checkedSignature(String filter) {
    if (filter == null) {
      return null;
    }
    var text = FIRST_FRAME.split(filter, 2)[0];
    if (text.codePointCount(0, text.length()) > SIGNATURE_CHARS_MAX
        || text.indexOf('\0') >= 0
        || Utf8.encodedLength(text) < 0) {
      throw HttpProblem.badRequest(
          ("signature must be a value returned by dlq-signatures: at most %d characters, without"
                  + " U+0000")
              .formatted(SIGNATURE_CHARS_MAX));
    }
    return text;
  }
}
