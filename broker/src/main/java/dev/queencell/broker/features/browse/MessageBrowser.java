package dev.queencell.broker.features.browse;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Page;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.StoredPage;
import dev.queencell.broker.api.http.TimeRange;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.engine.MessageOrder;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.engine.Readers;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.storage.SegmentReader.Place;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.LogCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Statements;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Gatherers;

/**
 * Executes one request to list stored messages without consuming them, newest first and with their
 * current status. The limits here bound its work, however much is stored: a page that ends at a
 * limit says so, and returns a {@link Bookmark} to continue from.
 *
 * <p>The most recently written partitions hold every message newer than some horizon, and those
 * messages come first. Older ones may be in any partition, and no index orders them. So a {@link
 * PartitionScan} finds them, newest first within each range of partitions.
 *
 * <p>It reads the database directly, in short reads, so that other tenants' reads interleave. Only
 * a {@link PayloadSearch} reads the contents of messages that the page does not show.
 */
final class MessageBrowser {
  private static final Statements SQL = Statements.beside(MessageBrowser.class);
  private static final int LIMIT_DEFAULT = 200;

  /** Partitions whose messages are merged by time. */
  static final int PARTITIONS_MAX = 1_000;

  /** The most segments whose statuses one page looks up, which pages their partitions in. */
  private static final int SEGMENTS_MAX = 5_000;

  /** The most messages that one page examines, including those that it filters out or skips. */
  private static final int MESSAGES_MAX = 200_000;

  /** Segments whose groups' positions and dead letters are looked up at once. */
  private static final int STATUS_SEGMENTS = 64;

  /** Segments that are searched at once. */
  private static final int CHUNK_SEGMENTS = 256;

  /** A page scans partitions for at most this long, waits included. */
  private static final long SCAN_NANOS_MAX = 5_000_000_000L;

  /** A page examines no further segment after this time. */
  private static final long NANOS_MAX = 15_000_000_000L;

  final PayloadSearch search;

  private final WriterCalls calls;
  private final Page page;
  private final MessageOrder floor;
  private final MessageOrder ceiling;
  private final Bookmark start;
  private final Scope scope;
  private final PickedMessages picked;

  /** Null for all; so are the statuses. */
  private final String partitionName;

  private final String status;
  private final String overallStatus;

  private final long beginNanos = System.nanoTime();
  private int seenMessages;
  private int statusSegments;

  /** The matching messages so far, including those before the page. */
  private int fitting;

  MessageBrowser(
      WriterCalls calls, PayloadCipher cipher, UUID tenant, Query query, long pageBytes) {
    this.calls = calls;
    picked = new PickedMessages(calls, cipher, pageBytes);
    page = Page.of(query, LIMIT_DEFAULT);
    var window = TimeRange.of(query);
    floor = MessageOrder.at(calls.timeline().firstAt(Times.micros(window.from())));
    ceiling = MessageOrder.at(calls.timeline().firstAt(Times.micros(window.toMinuteEnd())));
    var after = query.text("after");
    start = after == null ? new Bookmark(ceiling, null) : Bookmark.parse(after);
    var namespace = query.text("namespace") == null ? query.text("ns") : query.text("namespace");
    scope = new Scope(tenant, query.text("queue"), namespace, query.text("task"));
    partitionName = query.text("partition");
    status = status(query, "status");
    overallStatus = status(query, "overallStatus");
    search = new PayloadSearch(query.text("contains"), WantedId.of(query), cipher);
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
    // Each partition has a message, so as many as the page is long usually fill it.
    int few = Math.clamp(page.offset() + page.limit(), 1, PARTITIONS_MAX);
    var newest = new LogCalls(calls).partitions(scope, partitionName, few);
    if (page.limit() == 0) {
      return page(picked, newest.mode(), true, null);
    }
    var next = start.range() == null ? pickNewest(newest, start) : start;
    if (start.range() == null && next != null && next.range() != null && few < PARTITIONS_MAX) {
      newest = new LogCalls(calls).partitions(scope, partitionName, PARTITIONS_MAX);
      next = pickNewest(newest, new Bookmark(next.before(), null));
    }
    long scanNanos = System.nanoTime();
    BooleanSupplier isLate = () -> System.nanoTime() - scanNanos >= SCAN_NANOS_MAX;
    // A page always makes progress beyond its start.
    while (next != null
        && !isFull()
        && (next.equals(start) || !(isSpent() || isLate.getAsBoolean()))) {
      next = pickScanned(next, isLate);
    }
    return page(picked, newest.mode(), next == null || isFull(), next);
  }

  /** Static, so that a page that is read slowly holds nothing of the search. */
  private static StoredPage page(
      PickedMessages picked, Readers.Mode mode, boolean allPicked, Bookmark next) {
    return new StoredPage(
        "messages",
        picked,
        (rows, allRead) ->
            Document.of("mode", mode)
                .put("total", rows)
                .put("complete", allPicked && allRead)
                .put(
                    "next",
                    picked.cutAt().or(() -> Optional.ofNullable(next)).map(Bookmark::token)));
  }

  private boolean isFull() {
    return fitting == page.offset() + page.limit();
  }

  private boolean isSpent() {
    return statusSegments >= SEGMENTS_MAX + STATUS_SEGMENTS
        || seenMessages >= MESSAGES_MAX
        || search.isSpent()
        || System.nanoTime() - beginNanos >= NANOS_MAX;
  }

  /** Picks down to the horizon. Returns where the list continues; null at its end. */
  private Bookmark pickNewest(PartitionState.Listing newest, Bookmark from) {
    var older = newest.horizon().min(from.before());
    return pick(search.mayHoldId(calls, newest.partitions()), floor.max(newest.horizon()), from)
        .orElse(
            floor.isBefore(older) ? Bookmark.scanning(older, Bookmark.PartitionKey.NONE) : null);
  }

  /** Picks from one range of the scan. Returns where the list continues; null at its end. */
  private Bookmark pickScanned(Bookmark from, BooleanSupplier isLate) {
    var found =
        new PartitionScan(calls, scope, partitionName, floor.micros(), search)
            .scan(from.range(), isLate);
    return pick(found.partitions(), floor, new Bookmark(from.before(), found.range()))
        .orElse(found.rest());
  }

  /** Picks among the messages of some partitions. Returns where a limit has stopped that. */
  private Optional<Bookmark> pick(
      List<PartitionState> partitions, MessageOrder oldest, Bookmark from) {
    var before = from.before().min(ceiling);
    var walk =
        new BrowseWalk(calls, oldest.isBefore(before) ? partitions : List.of(), oldest, before);
    int size = Math.min(page.offset() + page.limit(), STATUS_SEGMENTS);
    for (var chunk = walk.next(size); !chunk.isEmpty(); chunk = walk.next(CHUNK_SEGMENTS)) {
      search.expect(calls, chunk);
      for (var heads : chunk.stream().gather(Gatherers.windowFixed(STATUS_SEGMENTS)).toList()) {
        var statuses = new Statuses(heads);
        for (var head : heads) {
          var reached = pick(head, before, statuses, from.range());
          if (isFull() || isSpent()) {
            return Optional.of(new Bookmark(reached, from.range()));
          }
        }
      }
    }
    return Optional.empty();
  }

  /** Picks among the messages of a segment, and returns the last one that it has examined. */
  private MessageOrder pick(
      SegmentHead head, MessageOrder before, Statuses statuses, Bookmark.Range range) {
    boolean isStatusWanted = status != null || overallStatus != null;
    long at = head.end();
    while (at > head.first() && !isFull() && seenMessages < MESSAGES_MAX) {
      if (head.orderOf(--at).isBefore(before)) {
        seenMessages++;
        // A status may page a partition in, and searched bytes are billed, so both are lazy.
        var message = isStatusWanted || search.fits(head, at) ? statuses.of(head, at) : null;
        if (message != null
            && hasWantedStatus(message)
            && search.fits(head, at)
            && ++fitting > page.offset()) {
          picked.add(head, message, range);
        }
      }
    }
    return head.orderOf(at);
  }

  /**
   * Lazily loads what determines the status of the messages in some segments: the consumer groups'
   * positions, and the dead letters.
   */
  private final class Statuses {
    private final List<SegmentHead> heads;
    private Map<Long, Readers> readers;
    private Set<Place> dead;

    Statuses(List<SegmentHead> heads) {
      this.heads = heads;
    }

    /** Null when the partition is gone. */
    BrowsedMessage of(SegmentHead head, long offset) {
      if (readers == null) {
        read();
      }
      long id = head.partition().id();
      return readers.containsKey(id)
          ? new BrowsedMessage(
              head.partition(), readers.get(id), offset, dead.contains(new Place(id, offset)))
          : null;
    }

    private void read() {
      statusSegments += heads.size();
      var ids = heads.stream().map(head -> PartitionId.of(head.partition().uuid())).toList();
      readers = new LogCalls(calls).readers(scope.tenant(), ids);
      dead =
          Set.copyOf(
              calls.read(
                  SQL,
                  tx ->
                      tx.list(
                          "dead_offsets",
                          row -> new Place(row.getLong(1), row.getLong(2)),
                          heads.stream().mapToLong(head -> head.partition().id()).toArray(),
                          heads.stream().mapToLong(SegmentHead::base).toArray(),
                          heads.stream().mapToLong(SegmentHead::end).toArray())));
    }
  }
}
