package dev.queencell.broker.features.browse;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.OptionsDocument;
import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.engine.Readers;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.LogCalls;
import dev.queencell.platform.sql.Statements;
import java.util.Optional;
import java.util.UUID;

/**
 * Finds one message of a partition by its transaction id (the producer's id for it), without
 * consuming it. Reads the database directly, newest messages first.
 */
record MessageLookup(
    WriterCalls calls,
    PayloadCipher cipher,
    UUID tenant,
    PartitionState partition,
    Readers readers) {
  private static final Statements SQL = Statements.beside(MessageLookup.class);

  /** The error and retry count with which a message became a dead letter. */
  record Failure(String error, int retryCount) {}

  /** The newest message with a key, at or below an offset: in the segments, or else as a copy. */
  Optional<Document> find(TransactionKey key, long lastOffset) {
    var rows = new PostgresJobRows(calls);
    var search = new IdSearch(rows, partition, Source.of(partition.id()), key, Long.MAX_VALUE);
    return search
        .newestUpTo(lastOffset)
        .or(() -> search.copyUpTo(lastOffset, Long.MAX_VALUE))
        .flatMap(alone ->
            JobStates.read(new LogCalls(calls), rows, tenant, partition, JobState.Stored.of(alone))
                .map(states -> detail(alone, states)));
  }

  private Document detail(Segment alone, JobStates states) {
    long offset = alone.base();
    var timeline = calls.timeline();
    var failure =
        calls.read(SQL, tx -> tx.one("dead_letter_of", Failure.class, partition.id(), offset));
    var message = new BrowsedMessage(partition, readers, offset, failure.isPresent());
    return message
        .document(alone, alone.frameAt(offset), cipher, timeline)
        .put("errorMessage", failure.map(Failure::error).orElse(null))
        .put("retryCount", failure.map(Failure::retryCount).orElse(0))
        .rows(
            "consumerGroups",
            readers.positions(),
            group -> {
              var entry = states.of(group.group());
              return message
                  .seenBy(group)
                  .putAll(entry.document(timeline))
                  .put("lastError", entry.lastError());
            })
        .rows(
            "deadLetters",
            states.letters(),
            letter -> Document.of("consumerGroup", letter.group()).put("error", letter.error()))
        .put("mode", readers.mode())
        .put("queueConfig", OptionsDocument.of(partition.options()));
  }
}
