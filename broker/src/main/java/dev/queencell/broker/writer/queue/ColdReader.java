package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.share.Permits;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.storage.ScatteredRead;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.storage.StoredSegments;
import dev.queencell.broker.storage.journal.Storage;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Reads what the writer lacks in memory, such as an old segment for a pop, so that the writer never
 * waits for a query. Reads run one at a time, tenants in turn, on a thread and session of their
 * own; callbacks run on the writer's thread. A read begins only after the commit that was open at
 * its request, so a row that is not found really is gone. Every read passes {@link #ask}, {@link
 * #start} and {@link #run}. A <em>short</em> read, of a few small messages, first tries to share a
 * statement in a {@link ReadBatch}, and else runs <em>alone</em>.
 *
 * <p>Two rules keep results from filling the heap. Segments that are <em>fetched</em> for a pop
 * stay in {@code cursor.fetched} for its next try, and count against the tenant's memory for
 * responses; none are read while that is used up. Other large results are read <em>in steps</em>:
 * after {@link OpenCommit#COPIED_BYTES_MAX}, the reader pauses until the writer has committed.
 */
public final class ColdReader {
  private static final int FETCH_SEGMENTS_MAX = 256;
  private static final long FETCH_BYTES_MAX = 4L * 1024 * 1024;
  private static final int SHORT_MESSAGES_MAX = 16;

  /** Bounds the segments that short reads bring together. */
  public static final long BATCH_BYTES_MAX = 1024 * 1024;

  private final Callable<Storage.Reader> opener;
  private final Consumer<Exception> failed; // Ends the term.
  private final Executor later; // Runs a task on the writer's thread.
  private final TailCache cache;
  private final EngineCounters counters;
  private final Shares shares; // The memory budgets and the throttle that all tenants share.

  /** What each cursor's {@link GroupCursor#fetched} takes of the memory for responses. */
  private final Map<GroupCursor, Share> fetchedShares = new ConcurrentHashMap<>();

  private final Map<UUID, Integer> underWay = new HashMap<>(); // The unanswered reads by tenant.
  private final List<Runnable> afterCommit = new ArrayList<>(); // Waits for the next start().
  private final Map<Partition, List<WantedId>> wantedIds = new LinkedHashMap<>();
  private final Set<WantedId> unansweredIds = Collections.synchronizedSet(new LinkedHashSet<>());
  private final Permits turns; // Has one permit, which tenants get in fair order.
  private final List<ReadBatch<?, ?>> batches = new ArrayList<>();
  private final ReadBatch<ScatteredRead, List<Segment>> shortReads =
      newBatch(this::readShort, Segment::bytesOf);

  private final ExecutorService executor; // The reader's thread; drops reads after the term.

  private volatile Storage.Reader session; // Opened by the first read.

  private long stepBytes; // Read since the last wait for a commit; for the reader's thread.

  public ColdReader(
      Callable<Storage.Reader> opener,
      ExecutorService executor,
      Consumer<Exception> failed,
      Executor later,
      TailCache cache,
      EngineCounters counters,
      Shares shares) {
    this.shares = shares;
    this.turns = new Permits(1, 1, shares.pace);
    this.opener = opener;
    this.executor = executor;
    this.failed = failed;
    this.later = later;
    this.cache = cache;
    this.counters = counters;
  }

  /** A call of {@link #messageId}; in {@link #wantedIds} until the next start reads it. */
  private record WantedId(long offset, Consumer<UUID> then) {}

  /** Makes a batch whose reads this reader starts; {@code bytesOf} returns the heap of a result. */
  public <K, V> ReadBatch<K, V> newBatch(ReadBatch.Query<K, V> query, ToLongFunction<V> bytesOf) {
    var batch = new ReadBatch<>(query, bytesOf);
    batches.add(batch);
    return batch;
  }

  private List<Optional<List<Segment>>> readShort(
      Storage.Reader stored, UUID tenant, List<ScatteredRead> reads) throws SQLException {
    return ScatteredRead.together(
        stored.segments(), reads, Math.min(BATCH_BYTES_MAX, shares.responses.popAllowance(tenant)));
  }

  /** Whether some messages are probably small enough to be read with those of other partitions. */
  public static boolean isShort(Partition partition, long messages) {
    return isShort(partition.retainedBytes, partition.segmentCount, messages);
  }

  /** The average segment must be small enough that a full batch of them fits its bytes. */
  public static boolean isShort(long bytes, int segments, long messages) {
    return messages <= SHORT_MESSAGES_MAX
        && bytes <= segments * BATCH_BYTES_MAX / ReadBatch.READS_MAX;
  }

  /** A read at offsets. The group's copies stand in for deleted segments; 0 names no group. */
  private static ScatteredRead at(Partition partition, long groupId, List<Long> offsets) {
    return new ScatteredRead(partition.segmentSource(), partition.firstOffset, groupId, offsets);
  }

  private void askShort(
      Partition partition, ScatteredRead read, Consumer<List<Segment>> then, Runnable alone) {
    if (read == null || read.offsets().isEmpty() || !isShort(partition, read.offsets().size())) {
      alone.run();
    } else {
      shortReads.add(partition.queue.tenant(), read, then, alone);
    }
  }

  /** Reads the segment that holds an offset; the result lacks it if it has been deleted. */
  public void segmentAt(Partition partition, long offset, Consumer<List<Segment>> then) {
    var tenant = partition.queue.tenant();
    var source = partition.segmentSource();
    askShort(
        partition,
        at(partition, 0, List.of(offset)),
        then,
        () ->
            readInSteps(
                tenant,
                stored -> stored.forward(source, offset, offset + 1, 1, Long.MAX_VALUE),
                then));
  }

  /**
   * Fetches and caches the segments from an offset on, and then makes the cursor ready again. The
   * cursor also keeps {@code before}, the pop's earlier segments, which the cache may evict.
   */
  public void fetch(
      BooleanSupplier popIsOver,
      GroupCursor cursor,
      List<Segment> before,
      long from,
      int messages) {
    var partition = cursor.partition;
    var source = partition.segmentSource();
    long to = Math.min(partition.nextOffset, from + messages);
    int seeksBefore = cursor.seekCount;
    cursor.fetched = before;
    readFor(
        popIsOver,
        cursor,
        // One offset beyond the limit is enough to show that the read is not short.
        at(partition, 0, LongStream.range(from, to).limit(SHORT_MESSAGES_MAX + 1).boxed().toList()),
        (reader, bytesMax) -> reader.forward(source, from, to, FETCH_SEGMENTS_MAX, bytesMax),
        segments -> {
          segments.forEach(segment -> cache.add(partition, segment));
          long found = segments.isEmpty() ? to : segments.getFirst().base();
          if (cursor.seekCount == seeksBefore && found > from) {
            // Retention has deleted the offsets in between, so the cursor skips them.
            cursor.skipTo = Math.max(cursor.skipTo, found);
          }
        });
  }

  /** Like {@link #fetch}, with the caller's own query. Caching stops at an empty segment. */
  public void fetchBy(BooleanSupplier popIsOver, GroupCursor cursor, BoundedReading reading) {
    cursor.fetched = List.of();
    readFor(
        popIsOver,
        cursor,
        /* shortRead= */ null,
        reading,
        segments ->
            segments.stream()
                .takeWhile(segment -> segment.count() > 0)
                .forEach(segment -> cache.add(cursor.partition, segment)));
  }

  public interface BoundedReading {
    List<Segment> read(StoredSegments reader, long bytesMax) throws SQLException;
  }

  /**
   * Appends a read's segments to {@code cursor.fetched}; pops skip the cursor meanwhile. They are
   * dropped if the cursor has moved or the pop has ended. If the tenant has no memory for
   * responses, nothing is read and {@code found} is not called. A {@code shortRead} is tried first.
   */
  private void readFor(
      BooleanSupplier popIsOver,
      GroupCursor cursor,
      ScatteredRead shortRead,
      BoundedReading reading,
      Consumer<List<Segment>> found) {
    int seeksBefore = cursor.beginFetch();
    var share = fetchedShares.computeIfAbsent(cursor, _ -> shares.responses.open(cursor.tenant()));
    share.resize(Segment.bytesOf(cursor.fetched));
    SqlFunction<StoredSegments, Optional<List<Segment>>> alone =
        reader -> {
          long bytesMax = shares.responses.popAllowance(cursor.tenant());
          if (bytesMax == 0) {
            return Optional.empty();
          }
          var segments = reading.read(reader, Math.min(FETCH_BYTES_MAX, bytesMax));
          share.resize(share.bytes() + Segment.bytesOf(segments));
          return Optional.of(segments);
        };
    Consumer<Optional<List<Segment>>> end =
        segments -> {
          segments.ifPresent(found);
          cursor.fetched =
              Stream.concat(cursor.fetched.stream(), segments.orElse(List.of()).stream()).toList();
          if (cursor.seekCount != seeksBefore
              || popIsOver.getAsBoolean()
              || cursor.fetched.isEmpty()) {
            freeFetched(cursor);
          }
          cursor.endFetch();
        };
    askShort(
        cursor.partition,
        shortRead,
        segments -> {
          share.resize(share.bytes() + Segment.bytesOf(segments));
          end.accept(Optional.of(segments));
        },
        () -> read(cursor.tenant(), alone, end));
  }

  /** Caches a segment that was read for another purpose, and that a pop will soon need. */
  public void cache(Partition partition, Segment segment) {
    cache.add(partition, segment);
  }

  /** Releases the segments that were fetched for a cursor; they may stay in the tail cache. */
  public void freeFetched(GroupCursor cursor) {
    cursor.fetched = List.of();
    var share = fetchedShares.remove(cursor);
    if (share != null) {
      share.close();
    }
  }

  /** Runs a read on the reader's thread, and hands its result to the writer's thread. */
  public <T> void ask(UUID tenant, SqlFunction<Storage.Reader, T> question, Consumer<T> then) {
    underWay.merge(tenant, 1, Integer::sum);
    Consumer<T> ended =
        value -> {
          underWay.compute(tenant, (_, reads) -> reads == 1 ? null : reads - 1);
          then.accept(value);
        };
    afterCommit.add(
        () -> turns.ask(tenant, turn -> executor.execute(() -> run(question, ended, turn))));
  }

  /** Whether the result of a tenant's read has yet to reach the writer. */
  public boolean isReadingFor(UUID tenant) {
    return underWay.containsKey(tenant) || batches.stream().anyMatch(batch -> batch.has(tenant));
  }

  /** Finds a message's id; the zero id if it is gone, or the term ends. Shares segment reads. */
  public void messageId(Partition partition, long offset, Consumer<UUID> then) {
    var wanted = new WantedId(offset, then);
    unansweredIds.add(wanted);
    wantedIds.computeIfAbsent(partition, none -> new ArrayList<>()).add(wanted);
  }

  private void respond(List<WantedId> all, UUID id) {
    for (var wanted : all) {
      if (unansweredIds.remove(wanted)) { // Each is answered once, by its read or by close().
        wanted.then().accept(id);
      }
    }
  }

  private void readIds(Partition partition, List<WantedId> wanted) {
    var byOffset = new TreeMap<>(wanted.stream().collect(Collectors.groupingBy(WantedId::offset)));
    messages(
        partition,
        at(partition, 0, List.copyOf(byOffset.keySet())),
        found -> {
          for (var one : found) {
            var id = one.count() == 0 ? PushOutcome.UNKNOWN_ID : one.frameAt(one.base()).id();
            respond(byOffset.remove(one.base()), id);
          }
          if (found.getLast().count() == 0) {
            // Retention has deleted this one, so the other expired messages are not worth a search.
            var expired = byOffset.headMap(partition.firstOffset);
            expired.values().forEach(all -> respond(all, PushOutcome.UNKNOWN_ID));
            expired.clear();
          }
          if (!byOffset.isEmpty()) { // A read is bounded, so the remaining offsets need another.
            readIds(partition, byOffset.values().stream().flatMap(List::stream).toList());
          }
        });
  }

  /**
   * Reads the messages at some ascending offsets, each as a segment of its own, which is empty if
   * the message is gone. The read is bounded, so it may stop after any offset.
   */
  public void messages(GroupCursor cursor, List<Long> offsets, Consumer<List<Segment>> then) {
    messages(cursor.partition, at(cursor.partition, cursor.group.id, offsets), then);
  }

  private void messages(Partition partition, ScatteredRead wanted, Consumer<List<Segment>> then) {
    askShort(
        partition,
        wanted,
        segments -> then.accept(wanted.messages(segments)),
        () ->
            readInSteps(
                partition.queue.tenant(),
                reader -> wanted.messages(wanted.segments(reader, FETCH_BYTES_MAX)),
                then));
  }

  /** Reads segments in steps, since no memory budget counts them. */
  public void readInSteps(
      UUID tenant,
      SqlFunction<StoredSegments, List<Segment>> reading,
      Consumer<List<Segment>> then) {
    askInSteps(tenant, stored -> reading.apply(stored.segments()), Segment::bytesOf, then);
  }

  /** The same for any result, whose heap {@code bytesOf} returns. */
  public <T> void askInSteps(
      UUID tenant,
      SqlFunction<Storage.Reader, T> question,
      ToLongFunction<T> bytesOf,
      Consumer<T> then) {
    ask(
        tenant,
        stored -> {
          var result = question.apply(stored);
          stepBytes += bytesOf.applyAsLong(result);
          return result;
        },
        then);
  }

  /** Like {@link #fetch} for scattered open messages; {@code gone} gets the deleted offsets. */
  public void fetchAt(
      BooleanSupplier popIsOver,
      GroupCursor cursor,
      List<Segment> before,
      List<Long> offsets,
      LongConsumer gone) {
    var partition = cursor.partition;
    var wanted = at(partition, cursor.group.id, offsets);
    cursor.fetched = before;
    readFor(
        popIsOver,
        cursor,
        wanted,
        wanted::segments,
        segments -> {
          for (var segment : segments) {
            if (segment.count() == 0) {
              gone.accept(segment.base());
            } else if (segment.base() >= partition.firstOffset) {
              // Below the first offset it may be a copy, which other groups must not see.
              cache.add(partition, segment);
            }
          }
        });
  }

  /** Finds the first offset at or after {@code from} written since an instant; or the end. */
  public void startSince(Partition partition, long from, long sinceMicros, Consumer<Long> then) {
    var source = partition.segmentSource();
    long to = partition.nextOffset;
    read(
        partition.queue.tenant(), reader -> reader.firstSince(source, from, to, sinceMicros), then);
  }

  public <T> void read(UUID tenant, SqlFunction<StoredSegments, T> reading, Consumer<T> then) {
    ask(tenant, stored -> reading.apply(stored.segments()), then);
  }

  /** Ends a pass: starts its reads through an executor that waits until its commit is durable. */
  public void start(Executor whenDurable) {
    if (!wantedIds.isEmpty()) {
      wantedIds.forEach(this::readIds);
      wantedIds.clear();
    }
    batches.forEach(batch -> batch.start(this));
    afterCommit.forEach(whenDurable::execute);
    afterCommit.clear();
  }

  private <T> void run(
      SqlFunction<Storage.Reader, T> question, Consumer<T> then, Permits.Permit turn) {
    try {
      if (session == null) {
        session = opener.call();
      }
      counters.coldReads.increment();
      var value = question.apply(session);
      later.execute(() -> then.accept(value));
    } catch (Exception e) {
      failed.accept(e);
    } finally {
      if (stepBytes < OpenCommit.COPIED_BYTES_MAX) {
        turn.end();
      } else {
        // The only turn is kept until the commit: reads pause, and the tenant pays for that time.
        stepBytes = 0;
        later.execute(() -> afterCommit.add(turn::end));
      }
    }
  }

  /** The number of reads that wait for their turn; for any thread. */
  public int waiting() {
    return turns.waiting();
  }

  public boolean isOpen() {
    return session != null;
  }

  /** Closes the session, after the writer's thread has ended. */
  public void close() {
    respond(List.copyOf(unansweredIds), PushOutcome.UNKNOWN_ID);
    fetchedShares.values().forEach(Share::close);
    executor.execute(() -> {
      if (session != null) {
        session.close();
      }
    });
    executor.shutdown();
  }
}
