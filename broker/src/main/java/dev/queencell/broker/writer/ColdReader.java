package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.store.Database;
import dev.queencell.broker.store.Frames;
import dev.queencell.broker.store.ReadSessions;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * Reads for the writer what is not in its memory, beside it: the writer goes on, and the result
 * comes back as work of its own. A read begins only after the commit that was open when it was
 * asked for, so that it sees everything the writer's memory knew then: what is not found is truly
 * gone.
 *
 * <p>Asked by the writer's thread; one session and one thread, one read at a time.
 */
public final class ColdReader {
  private static final int FETCH_SEGMENTS_MAX = 256;
  private static final long FETCH_BYTES_MAX = 4L * 1024 * 1024;

  private final Callable<Connection> opener;
  private final Consumer<Exception> failed;
  private final Executor later;
  private final TailCache cache;
  private final EngineCounters counters;
  private final List<Runnable> afterCommit = new ArrayList<>();
  private final Map<Partition, List<WantedId>> wantedIds = new HashMap<>();
  private final Set<WantedId> unansweredIds = ConcurrentHashMap.newKeySet();
  private final ExecutorService executor =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("reader").factory());
  private volatile Connection connection;

  /**
   * Makes the reader; its thread and session start with the first read.
   *
   * @param opener opens its session when it is first needed
   * @param failed ends the term
   * @param later runs something on the writer's thread
   */
  ColdReader(
      Callable<Connection> opener,
      Consumer<Exception> failed,
      Executor later,
      TailCache cache,
      EngineCounters counters) {
    this.opener = opener;
    this.failed = failed;
    this.later = later;
    this.cache = cache;
    this.counters = counters;
  }

  private record WantedId(long offset, Consumer<UUID> then) {}

  interface Reading<T> {
    T read(SegmentReader reader) throws SQLException;
  }

  /**
   * Brings the segments from an offset on into the cache, adds them to what was fetched for the
   * cursor, and makes it ready.
   */
  void fetch(GroupCursor cursor, long from, int messages, Runnable then) {
    var partition = cursor.partition;
    var source = partition.source();
    long to = Math.min(partition.nextOffset, from + messages);
    int moves = cursor.beginFetch();
    read(
        reader -> reader.forward(source, from, to, FETCH_SEGMENTS_MAX, FETCH_BYTES_MAX),
        segments -> {
          segments.forEach(segment -> cache.add(partition, segment));
          long found = segments.isEmpty() ? to : segments.getFirst().base();
          if (cursor.moves == moves) {
            var fetched = new ArrayList<>(cursor.fetched);
            fetched.addAll(segments);
            cursor.fetched = fetched;
          }
          if (cursor.moves == moves && found > from) {
            // Retention has taken what was between: it is stepped over.
            cursor.skipTo = Math.max(cursor.skipTo, found);
          }
          then.run();
        });
  }

  /**
   * Brings the newest segment below an offset that is not younger than an instant, for a group that
   * wants only the newest message, and makes its cursor ready.
   */
  void newest(GroupCursor cursor, long before, long notAfterMicros, Runnable then) {
    var partition = cursor.partition;
    int moves = cursor.beginFetch();
    read(
        reader -> reader.newest(partition.id, before, notAfterMicros),
        found -> {
          if (cursor.moves == moves) {
            // An empty segment says that nothing was found.
            cursor.fetched = List.of(found.orElse(new Segment(0, 0, Long.MAX_VALUE, new byte[0])));
          }
          then.run();
        });
  }

  /** Reads whatever a part of the writer wants to know, on this reader's session. */
  <T> void ask(ReadSessions.Reading<T> question, Consumer<T> then) {
    afterCommit.add(() -> run(question, then));
  }

  /**
   * Finds the id of one message; the zero id when the message is gone or the term ends first. A
   * pass reads each segment once.
   */
  void messageId(Partition partition, long offset, Consumer<UUID> then) {
    var wanted = new WantedId(offset, then);
    unansweredIds.add(wanted);
    wantedIds.computeIfAbsent(partition, none -> new ArrayList<>()).add(wanted);
  }

  private void answer(WantedId wanted, UUID id) {
    if (unansweredIds.remove(wanted)) {
      wanted.then().accept(id);
    }
  }

  private void readIds(Partition partition, List<WantedId> wanted) {
    var source = partition.source();
    read(
        reader -> ids(reader, source, wanted),
        ids -> wanted.forEach(each -> answer(each, ids.get(each.offset()))));
  }

  /** Holds one segment at a time. */
  private static Map<Long, UUID> ids(
      SegmentReader reader, SegmentReader.Source source, List<WantedId> wanted)
      throws SQLException {
    var ids = new TreeMap<Long, UUID>();
    wanted.forEach(each -> ids.put(each.offset(), PushOutcome.UNKNOWN_ID));
    for (Long next = ids.firstKey(); next != null; ) {
      var segments = reader.forward(source, next, ids.lastKey() + 1, 1, FETCH_BYTES_MAX);
      if (segments.isEmpty()) {
        break;
      }
      var segment = segments.getFirst();
      var frame = new Frames.Reader(segment.frames());
      for (long offset = segment.base(); frame.next(); offset++) {
        ids.replace(offset, frame.id());
      }
      next = ids.ceilingKey(Math.max(next + 1, segment.end()));
    }
    return ids;
  }

  /** Reads the span {@code (after, end]} into the cache, for an acknowledgement. */
  void span(Partition partition, long after, long end, Consumer<List<Segment>> then) {
    var source = partition.source();
    read(
        reader -> reader.forward(source, after + 1, end + 1, Limits.BATCH_MAX, Long.MAX_VALUE),
        then);
  }

  /** Finds the first offset at or after {@code from} written since an instant; or the end. */
  void startSince(Partition partition, long from, long sinceMicros, Consumer<Long> then) {
    var source = partition.source();
    long to = partition.nextOffset;
    read(reader -> reader.firstSince(source, from, to, sinceMicros), then);
  }

  <T> void read(Reading<T> reading, Consumer<T> then) {
    ask(connection -> reading.read(new SegmentReader(connection)), then);
  }

  /** Starts what was asked for during the pass; its commit is durable. */
  void start() {
    if (!wantedIds.isEmpty()) {
      wantedIds.forEach(this::readIds);
      wantedIds.clear();
    }
    afterCommit.forEach(executor::execute);
    afterCommit.clear();
  }

  private <T> void run(ReadSessions.Reading<T> question, Consumer<T> then) {
    try {
      if (connection == null) {
        connection = opener.call();
      }
      counters.coldReads.increment();
      var value = question.read(connection);
      later.execute(() -> then.accept(value));
    } catch (Exception e) {
      failed.accept(e);
    }
  }

  /** Whether it has opened its session, which it does when it is first needed. */
  boolean isOpen() {
    return connection != null;
  }

  /** Closes the session, after the writer's thread has ended. */
  public void close() {
    unansweredIds.forEach(wanted -> answer(wanted, PushOutcome.UNKNOWN_ID));
    executor.execute(() -> Database.close(connection));
    executor.shutdown();
  }
}
