package dev.queencell.broker.browse;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.engine.Readers;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.Page;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.StoredPage;
import dev.queencell.broker.http.Window;
import dev.queencell.broker.store.SegmentReader.Place;
import dev.queencell.broker.writer.LogCalls;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Statements;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * One request to list messages without taking them, newest first. Each status is that of the moment
 * of the request. Its work is bounded by the limits here, whatever is stored: a page that ends at a
 * limit says so.
 *
 * <p>Browses beside the writer, which tells which partitions there are and how far their readers
 * are; each segment is a read of its own, so that other tenants' reads come between. Only a {@link
 * PayloadSearch} reads messages that are left out.
 */
final class MessageBrowser {
  private static final Statements SQL = Statements.beside(MessageBrowser.class);
  private static final int LIMIT_DEFAULT = 200;

  /** Partitions that one page is drawn from; of more, those written last. */
  static final int PARTITIONS_MAX = 1_000;

  /** Segments that one page looks at. */
  static final int SEGMENTS_MAX = 5_000;

  /** Messages that one page looks at, those included that it leaves out or skips. */
  static final int MESSAGES_MAX = 200_000;

  /** Segments whose readers and dead letters are asked for at once. */
  private static final int CHUNK_SEGMENTS = 64;

  private final WriterCalls calls;
  private final Page page;
  private final Window window;
  private final Scope scope;
  private final PayloadSearch search;
  private final PickedMessages picked;

  /** Null for all; so are the statuses. */
  private final String partitionName;

  private final String status;
  private final String overallStatus;

  /** No limit has left anything out. */
  private boolean complete;

  MessageBrowser(
      WriterCalls calls, PayloadCipher cipher, UUID tenant, Query query, long pageBytes) {
    this.calls = calls;
    picked = new PickedMessages(calls, cipher, pageBytes);
    page = Page.of(query, LIMIT_DEFAULT);
    window = Window.of(query);
    var namespace = query.text("namespace") == null ? query.text("ns") : query.text("namespace");
    scope = new Scope(tenant, query.text("queue"), namespace, query.text("task"));
    partitionName = query.text("partition");
    status = status(query, "status");
    overallStatus = status(query, "overallStatus");
    search = new PayloadSearch(query.text("contains"), query.text("transactionId"), cipher);
  }

  private static String status(Query query, String name) {
    var status = query.text(name);
    if (status != null && !BrowsedMessage.STATUSES.contains(status)) {
      throw HttpProblem.badRequest(
          "bad query: %s is '%s'; it takes pending, processing, completed or dead_letter"
              .formatted(name, status));
    }
    return status;
  }

  private boolean hasWantedStatus(BrowsedMessage message) {
    return (status == null || status.equals(message.status()))
        && (overallStatus == null || overallStatus.equals(message.overallStatus()));
  }

  StoredPage list() {
    var candidates = new LogCalls(calls).partitions(scope, partitionName, PARTITIONS_MAX);
    complete = candidates.complete();
    if (!candidates.partitions().isEmpty() && page.limit() > 0) {
      new Selection().fill(candidates.partitions());
    }
    return page(picked, candidates.mode(), complete);
  }

  /** Static, so that a page that is read slowly holds nothing of the search. */
  private static StoredPage page(PickedMessages picked, Readers.Mode mode, boolean allPicked) {
    return new StoredPage(
        "messages",
        picked,
        (rows, allRead) ->
            Document.of("mode", mode).put("total", rows).put("complete", allPicked && allRead));
  }

  /** The bytes that {@link #list} has searched for a text. */
  long scannedBytes() {
    return search.readBytes();
  }

  /** Picks the messages of the page by their status and their payload. */
  private final class Selection {
    private int seen;

    /** Messages that fit, those before the page included. */
    private int fitting;

    void fill(List<PartitionState> partitions) {
      var walk = new BrowseWalk(calls, partitions, window);
      int segments = 0;
      while (!isFull()) {
        var chunk = walk.next(CHUNK_SEGMENTS);
        if (chunk.isEmpty()) {
          break;
        }
        pick(chunk);
        segments += chunk.size();
        if (segments >= SEGMENTS_MAX || seen >= MESSAGES_MAX || search.isSpent()) {
          complete &= isFull();
          break;
        }
      }
    }

    private boolean isFull() {
      return fitting == page.offset() + page.limit();
    }

    private void pick(List<SegmentHead> chunk) {
      var ids = chunk.stream().map(head -> PartitionId.of(head.partition().uuid())).toList();
      var readers = new LogCalls(calls).readers(scope.tenant(), ids);
      var dead =
          Set.copyOf(
              calls.read(
                  SQL,
                  tx ->
                      tx.list(
                          "dead_offsets",
                          row -> new Place(row.getLong(1), row.getLong(2)),
                          chunk.stream().mapToLong(head -> head.partition().id()).toArray(),
                          chunk.stream().mapToLong(SegmentHead::base).toArray(),
                          chunk.stream().mapToLong(SegmentHead::end).toArray())));
      for (var head : chunk) {
        if (readers.containsKey(head.partition().id()) && !search.isSpent()) {
          pick(head, readers.get(head.partition().id()), dead);
        }
      }
    }

    private void pick(SegmentHead head, Readers readers, Set<Place> dead) {
      long first = head.first();
      for (long at = head.end() - 1; at >= first && !isFull() && seen < MESSAGES_MAX; at--) {
        seen++;
        boolean isDead = dead.contains(new Place(head.partition().id(), at));
        var message = new BrowsedMessage(head.partition(), readers, at, isDead);
        if (hasWantedStatus(message) && search.fits(calls, head, at)) {
          fitting++;
          if (fitting > page.offset()) {
            picked.add(head, message);
          }
        }
      }
    }
  }
}
