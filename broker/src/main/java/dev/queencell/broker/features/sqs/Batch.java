package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.BATCH_ENTRY_IDS_NOT_DISTINCT;
import static dev.queencell.api.sqs.SqsError.EMPTY_BATCH_REQUEST;
import static dev.queencell.api.sqs.SqsError.INVALID_BATCH_ENTRY_ID;
import static dev.queencell.api.sqs.SqsError.TOO_MANY_ENTRIES_IN_BATCH_REQUEST;

import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The entries of an SQS batch request, each of which succeeds or fails independently. A non-batch
 * request is treated as a batch of one entry whose failure fails the request, so both forms share
 * their code. Not thread-safe.
 *
 * @param <T> the parsed form of a valid entry
 */
final class Batch<T> {
  static final int ENTRIES_MAX = 10;

  private static final String ENTRIES = "Entries";
  private static final String ENTRY_SUFFIX = "RequestEntry";
  private static final int ID_CHARS_MAX = 80;
  private static final Plural FAILED = Plural.list("Failed", "BatchResultErrorEntry");

  private final SqsAction action;
  private final List<Entry<T>> pending = new ArrayList<>(1);
  private final List<Entry<SqsException>> failed = new ArrayList<>(0);

  /**
   * One entry of an SQS batch: its client-chosen id, with its parsed request or its error.
   *
   * @param id null in a non-batch request
   */
  private record Entry<V>(String id, V value) {}

  private Batch(SqsAction action) {
    this.action = action;
  }

  static boolean isBatch(SqsAction action) {
    return action.wireName().endsWith("Batch");
  }

  /** Whether a parameter of a request is the list of a batch's entries, in either protocol. */
  static boolean namesEntries(String parameter) {
    return parameter.equals(ENTRIES) || parameter.endsWith(ENTRY_SUFFIX);
  }

  static SqsException tooManyEntries() {
    return TOO_MANY_ENTRIES_IN_BATCH_REQUEST.because(
        "A batch has at most " + ENTRIES_MAX + " entries.");
  }

  /** The parameters of each entry; refuses a batch whose size or ids are wrong. */
  static List<Parameters> entries(SqsAction action, Parameters parameters) {
    if (!isBatch(action)) {
      return List.of(parameters);
    }
    var entries = parameters.structures(Plural.list(ENTRIES, action.wireName() + ENTRY_SUFFIX));
    if (entries.isEmpty()) {
      throw EMPTY_BATCH_REQUEST.because("A batch needs at least one entry.");
    }
    if (entries.size() > ENTRIES_MAX) {
      throw tooManyEntries();
    }
    var ids = new ArrayList<String>(entries.size());
    for (var entry : entries) {
      var id = Objects.requireNonNullElse(entry.text("Id"), "");
      if (!Texts.isWord(id, ID_CHARS_MAX)) {
        throw INVALID_BATCH_ENTRY_ID.because(
            "The Id of an entry must have 1 to 80 letters, digits, '-' and '_'; got %s."
                .formatted(Texts.quoted(id)));
      }
      if (ids.contains(id)) {
        throw BATCH_ENTRY_IDS_NOT_DISTINCT.because("Two entries have the Id '" + id + "'.");
      }
      ids.add(id);
    }
    return entries;
  }

  /** Reads each of {@link #entries}; an entry fails when {@code reader} refuses it. */
  static <T> Batch<T> read(
      SqsAction action, List<Parameters> entries, Function<Parameters, T> reader) {
    var batch = new Batch<T>(action);
    for (var entry : entries) {
      var id = isBatch(action) ? entry.text("Id") : null;
      try {
        batch.pending.add(new Entry<>(id, reader.apply(entry)));
      } catch (SqsException refusal) {
        batch.fail(id, refusal);
      }
    }
    return batch;
  }

  private void fail(String id, SqsException refusal) {
    if (id == null) {
      throw refusal;
    }
    failed.add(new Entry<>(id, refusal));
  }

  /** Applies a function to each entry that has not failed, in order. */
  <R> List<R> map(Function<T, R> part) {
    var parts = new ArrayList<R>(pending.size());
    pending.forEach(entry -> parts.add(part.apply(entry.value)));
    return parts;
  }

  /**
   * Writes the response.
   *
   * @param outcomes one for each element of {@link #map}
   * @param refusalOf why an entry has failed; null when it has succeeded
   * @param members writes the response fields of a successful entry
   */
  <O> Result write(
      Result result,
      List<O> outcomes,
      Function<O, SqsException> refusalOf,
      BiConsumer<T, O> members) {
    var successful = new ArrayList<Integer>(outcomes.size());
    for (int i = 0; i < outcomes.size(); i++) {
      var refusal = refusalOf.apply(outcomes.get(i));
      if (refusal == null) {
        successful.add(i);
      } else {
        fail(pending.get(i).id, refusal);
      }
    }
    if (!isBatch(action)) {
      members.accept(pending.getFirst().value, outcomes.getFirst());
      return result;
    }
    result.structures(
        Plural.list("Successful", action.wireName() + "ResultEntry"),
        successful,
        i -> {
          result.text("Id", pending.get(i).id);
          members.accept(pending.get(i).value, outcomes.get(i));
        });
    if (failed.isEmpty()) {
      return result;
    }
    return result.structures(
        FAILED,
        failed,
        entry ->
            result
                .text("Id", entry.id)
                .flag("SenderFault", entry.value.error().isSenderFault())
                .text("Code", entry.value.error().code())
                .text("Message", entry.value.getMessage()));
  }
}
