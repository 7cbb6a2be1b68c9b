package dev.queencell.broker.browse;

import dev.queencell.broker.browse.BrowseReader.Address;
import dev.queencell.broker.browse.BrowseTasks.Candidate;
import dev.queencell.broker.browse.BrowseTasks.Position;
import dev.queencell.broker.browse.BrowseTasks.State;
import dev.queencell.broker.browse.BrowseWalk.Step;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.store.Frames;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentReader;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.writer.WriterCalls;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Lists messages without taking them. What it tells of their fate is true at the moment of asking.
 * Its work is bounded by the limits here, whatever is stored: a page that ends at a limit says so.
 * Thread-safe.
 *
 * <p>Browses beside the writer, which tells which partitions there are and how far their readers
 * are; the segments are read on a session for reads. A message's fate follows from its offset
 * alone, so that only a {@link PayloadSearch} reads messages that are left out.
 */
final class MessageBrowser {
  /** Partitions that one page is drawn from; of more, those written last. */
  static final int PARTITIONS_MAX = 1_000;

  /** Segments that one page looks at. */
  static final int SEGMENTS_MAX = 5_000;

  /** Messages that one page looks at, those included that it leaves out or skips. */
  static final int MESSAGES_MAX = 200_000;

  /** A page is closed behind the message whose payload passes this. */
  static final long PAGE_BYTES_MAX = 16L * 1024 * 1024;

  /** What has become of a message. */
  enum Status {
    PENDING,
    PROCESSING,
    COMPLETED,
    DEAD_LETTER
  }

  /**
   * Which messages.
   *
   * @param queue null for all; so are partition, namespace, task and status
   * @param fromMicros inclusive
   * @param toMicros exclusive
   */
  record Filter(
      String queue,
      String partition,
      String namespace,
      String task,
      Status status,
      long fromMicros,
      long toMicros,
      int limit,
      int offset) {}

  /** The queue that a message is in. */
  record Origin(
      String queue,
      String partition,
      UUID partitionId,
      String namespace,
      String task,
      int priority) {}

  /**
   * A message and its fate.
   *
   * @param status of any reader; {@code queueStatus} is that of the queue mode's cursor alone
   * @param consumedBy groups that are past it
   * @param leaseExpiresAt null without a live lease over it
   * @param key the 16 bytes that its transaction id is found by
   */
  record Message(
      Origin origin,
      UUID id,
      Slice transactionId,
      UUID key,
      UUID traceId,
      Slice producer,
      Slice payload,
      long offset,
      long segmentBase,
      long createdAtMicros,
      Status status,
      Status queueStatus,
      int consumedBy,
      int groups,
      Instant leaseExpiresAt) {}

  /** Who reads the queues that were asked about. */
  record Readers(boolean queueMode, int groups) {}

  /**
   * A page, newest first.
   *
   * @param complete nothing was left out because of a limit of this interface
   */
  record Page(List<Message> messages, Readers readers, boolean complete) {}

  /** Segments whose readers and dead letters are asked for at once. */
  private static final int CHUNK_SEGMENTS = 64;

  private final WriterCalls calls;

  MessageBrowser(WriterCalls calls) {
    this.calls = calls;
  }

  /** A message that belongs on the page, before it is read. */
  private record Wanted(Step step, State state, long offset, boolean dead) {}

  Page list(UUID tenant, Filter filter, PayloadSearch search) {
    var candidates =
        calls.onWriter(tenant, writer -> BrowseTasks.candidates(writer, tenant, filter));
    var groups = candidates.groups();
    var newest = candidates.all();
    boolean queueMode = groups.remove(PopRequest.QUEUE_MODE);
    var readers = new Readers(queueMode, groups.size());
    if (newest.isEmpty() || filter.limit() == 0) {
      return new Page(List.of(), readers, candidates.complete());
    }
    return calls.read(
        session -> {
          var reader = new BrowseReader(session);
          var walk = new BrowseWalk(reader, newest, filter.fromMicros(), filter.toMicros());
          var selection = new Selection(tenant, filter, search, session);
          boolean ended = selection.fill(walk, reader);
          var messages = read(session, selection.wanted);
          return new Page(
              messages,
              readers,
              candidates.complete() && ended && messages.size() == selection.wanted.size());
        });
  }

  /** Picks the messages of a page by their fate and their payload. */
  private final class Selection {
    private final UUID tenant;
    private final Filter filter;
    private final PayloadSearch search;
    private final Connection session;
    private final List<Wanted> wanted = new ArrayList<>();
    private int skipped;
    private int segments;
    private int messages;

    Selection(UUID tenant, Filter filter, PayloadSearch search, Connection session) {
      this.tenant = tenant;
      this.filter = filter;
      this.search = search;
      this.session = session;
    }

    /** Fills the page; false when a limit ended the walk before the page or the walk was full. */
    boolean fill(BrowseWalk walk, BrowseReader reader) throws SQLException {
      while (wanted.size() < filter.limit()) {
        var chunk = new ArrayList<Step>();
        Step step = null;
        while (chunk.size() < CHUNK_SEGMENTS && (step = walk.next()) != null) {
          chunk.add(step);
        }
        if (chunk.isEmpty()) {
          return true;
        }
        select(chunk, reader);
        segments += chunk.size();
        if (segments >= SEGMENTS_MAX || messages >= MESSAGES_MAX || search.isSpent()) {
          return wanted.size() == filter.limit();
        }
      }
      return true;
    }

    private void select(List<Step> chunk, BrowseReader reader) throws SQLException {
      Set<Candidate> asked = new LinkedHashSet<>();
      chunk.forEach(step -> asked.add(step.candidate()));
      var states = calls.onWriter(tenant, writer -> BrowseTasks.states(writer, tenant, asked));
      var dead = reader.deadOffsets(chunk.stream().map(Step::head).toList());
      for (var step : chunk) {
        var state = states.get(step.head().partitionId());
        if (state != null && !search.isSpent()) {
          select(step, state, dead);
        }
      }
    }

    private void select(Step step, State state, Set<Address> dead) throws SQLException {
      long first = Math.max(step.head().base(), step.candidate().firstOffset());
      for (long offset = step.head().end() - 1;
          offset >= first && wanted.size() < filter.limit() && messages < MESSAGES_MAX;
          offset--) {
        messages++;
        boolean isDead = dead.contains(new Address(step.head().partitionId(), offset));
        if (filter.status() != null && filter.status() != status(state, offset, isDead)) {
          continue;
        }
        if (!search.fits(session, step.head(), offset)) {
          continue;
        }
        if (skipped < filter.offset()) {
          skipped++;
        } else {
          wanted.add(new Wanted(step, state, offset, isDead));
        }
      }
    }
  }

  private static Status status(State state, long offset, boolean dead) {
    if (dead) {
      return Status.DEAD_LETTER;
    }
    var byQueueMode = queueStatus(state, offset);
    boolean held = state.positions().stream().anyMatch(position -> position.holds(offset));
    return byQueueMode == Status.PENDING && held ? Status.PROCESSING : byQueueMode;
  }

  private static Status queueStatus(State state, long offset) {
    return state.positions().stream()
        .filter(Position::isQueueMode)
        .map(position -> position.status(offset))
        .findFirst()
        .orElse(Status.PENDING);
  }

  /** Reads what was picked; ends early, and says so by what is missing, when it gets too large. */
  private static List<Message> read(Connection session, List<Wanted> wanted) throws SQLException {
    var reader = new SegmentReader(session);
    var messages = new ArrayList<Message>(wanted.size());
    long bytes = 0;
    for (int at = 0; at < wanted.size() && bytes < PAGE_BYTES_MAX; ) {
      var head = wanted.get(at).step().head();
      int end = at + 1;
      while (end < wanted.size() && wanted.get(end).step().head().equals(head)) {
        end++;
      }
      var found =
          reader.forward(
              SegmentReader.Source.of(head.partitionId()),
              head.base(),
              head.end(),
              1,
              Long.MAX_VALUE);
      // Retention may have taken it since.
      if (!found.isEmpty() && found.getFirst().base() == head.base()) {
        for (var message : wanted.subList(at, end)) {
          var read = message(found.getFirst(), message);
          messages.add(read);
          bytes += read.payload().length();
          if (bytes >= PAGE_BYTES_MAX) {
            break;
          }
        }
      }
      at = end;
    }
    return messages;
  }

  private static Message message(Segment segment, Wanted wanted) {
    var frame = segment.frameAt(wanted.offset());
    return message(
        frame, segment, wanted.offset(), wanted.step().candidate(), wanted.state(), wanted.dead());
  }

  /** The message that a frame holds, with its fate. */
  static Message message(
      Frames.Reader frame,
      Segment segment,
      long offset,
      Candidate candidate,
      State state,
      boolean dead) {
    var key = TransactionKey.of(frame);
    int consumedBy = 0;
    Instant leaseExpiresAt = null;
    for (var position : state.positions()) {
      consumedBy += !position.isQueueMode() && offset <= position.committed() ? 1 : 0;
      if (position.holds(offset) && (leaseExpiresAt == null || position.isQueueMode())) {
        leaseExpiresAt = position.leaseExpiresAt();
      }
    }
    return new Message(
        candidate.origin(),
        frame.id(),
        frame.transactionId(),
        new UUID(key.high(), key.low()),
        frame.traceId(),
        frame.producer(),
        frame.payload(),
        offset,
        segment.base(),
        segment.createdAtMicros(),
        status(state, offset, dead),
        queueStatus(state, offset),
        consumedBy,
        state.groups(),
        leaseExpiresAt);
  }
}
