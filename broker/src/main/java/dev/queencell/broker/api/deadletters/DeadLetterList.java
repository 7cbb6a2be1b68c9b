package dev.queencell.broker.api.deadletters;

import static dev.queencell.broker.api.deadletters.SearchBudget.WINDOW_LETTERS;

import dev.queencell.broker.api.http.Page;
import dev.queencell.broker.api.http.RowsById;
import dev.queencell.broker.storage.ReplayJob.Mark;
import dev.queencell.broker.writer.WriterCalls;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The filters of a list of a tenant's dead letters, which selects its pages, newest first.
 *
 * @param queue null for all; likewise the group and the signature
 * @param errorContains a substring of the error, ignoring case; null for all
 * @param fromMicros the earliest time of a failure
 * @param toMicros the latest one
 */
public record DeadLetterList(
    UUID tenant,
    String queue,
    String group,
    String signature,
    String errorContains,
    long fromMicros,
    long toMicros) {

  /**
   * The ids and sizes of the dead letters on one page, before their rows are read.
   *
   * @param complete false when the page was cut short by its size limit
   */
  public record Letters(List<RowsById.Key> keys, boolean complete) {}

  private record Candidate(Mark mark, long bytes, long payloadBytes, boolean matches) {
    static Candidate of(ResultSet row) throws SQLException {
      return new Candidate(
          Mark.of(row, ""),
          row.getLong("bytes"),
          row.getLong("payload_bytes"),
          row.getBoolean("matches"));
    }
  }

  /** A page ends after the dead letter whose payload exceeds {@code bytesMax}. */
  public Letters page(WriterCalls calls, Page page, long bytesMax) {
    var budget = new SearchBudget(calls);
    var found =
        errorContains == null
            ? window(budget, Mark.END, page.offset(), page.limit())
            : search(budget, page);
    var keys = new ArrayList<RowsById.Key>();
    for (long payloadBytes = 0; keys.size() < found.size() && payloadBytes < bytesMax; ) {
      var letter = found.get(keys.size());
      keys.add(new RowsById.Key(letter.mark.id(), letter.bytes));
      payloadBytes += letter.payloadBytes;
    }
    return new Letters(keys, keys.size() == found.size());
  }

  private List<Candidate> search(SearchBudget budget, Page page) {
    var found = new ArrayList<Candidate>();
    int matches = 0;
    for (var passed = Mark.END; ; budget.requireMore()) {
      var window = window(budget, passed, 0, WINDOW_LETTERS);
      for (var letter : window) {
        if (letter.matches && ++matches > page.offset() && found.size() < page.limit()) {
          found.add(letter);
        }
      }
      if (found.size() == page.limit() || window.size() < WINDOW_LETTERS) {
        return found;
      }
      passed = window.getLast().mark;
    }
  }

  private List<Candidate> window(SearchBudget budget, Mark passed, int offset, int limit) {
    return budget.read(tx ->
        tx.list(
            "dead_letters_page",
            Candidate::of,
            tenant,
            queue,
            group,
            signature,
            limit,
            offset,
            errorContains,
            fromMicros,
            toMicros,
            passed.failedAt(),
            passed.id()));
  }
}
