package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.share.Payer;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.ReadAhead;
import dev.queencell.broker.storage.ReadAhead.Address;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentReader;
import dev.queencell.broker.writer.inbox.Command.PartitionNames;
import dev.queencell.broker.writer.push.PushCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * Keeps a push, SQS send or transaction from being stored twice when the proxy has lost the
 * response and retries. Every attempt gives a message the same <em>tag</em>, which becomes part of
 * its id. A retry's thread first calls {@code findStored}, which searches the last minute of the
 * partitions for its tags, so that only the missing messages are stored. If the search may have
 * missed one, the retry is refused as in doubt. A tenant's concurrent retries share one search.
 *
 * <p>An earlier attempt may still be in the inbox or the spool, where no search finds it. So the
 * retry <em>supersedes</em> it, and the writer asks {@code isSuperseded} before it appends. This
 * object outlives terms, and is thread-safe.
 */
public final class RepeatedPushes implements PushCommand.Attempts {
  /** Twice the time within which a proxy retries a push. */
  private static final int SEARCH_SECONDS = 60;

  private static final long SEARCH_MICROS = SEARCH_SECONDS * 1_000_000L;

  /** Caps the time counted between two segments, so that a clock jump can't end a scan early. */
  private static final long GAP_MICROS_MAX = 5_000_000;

  private static final int PAGE_SEGMENTS = 256; // the bounds of one read
  private static final long PAGE_BYTES = 2L * 1024 * 1024;
  private static final int REPEATS_MAX = 10_000; // Older retries are forgotten.

  /** For each retried push, the object that identifies its latest attempt. Guarded by this. */
  private final SequencedMap<Long, Object> latest = new LinkedHashMap<>();

  private final Map<UUID, Line> lines = new ConcurrentHashMap<>(); // by tenant

  /** Whether any push was ever retried; until then no push takes the lock. */
  private volatile boolean hasRetries;

  /** A tenant's waiting searches. The holder of the lock does them all at once. */
  private record Line(ReentrantLock lock, ConcurrentLinkedQueue<Search> waiting) {}

  /** A partition's next offset, and whether retention has surely spared its last minute. */
  private record Tail(SegmentReader.Source source, long end, long nowMicros, boolean isIntact) {
    Address last() {
      return new Address(source.partitionId(), end - 1);
    }
  }

  /** The input and result of one retried push's search. Guarded by its tenant's lock. */
  private static final class Search {
    final List<PushItem> items;
    boolean isTaken; // A holder of the lock has done this search, or failed at it.
    Optional<Map<Long, UUID>> found = Optional.empty(); // message ids by tag; empty if in doubt

    Search(List<PushItem> items) {
      this.items = items;
    }
  }

  @Override
  public boolean isSuperseded(UUID tenant, PushItem item) {
    if (!hasRetries) {
      return false;
    }
    if (item.tag() != null) {
      var repeat = latest(tenant, item.tag().value());
      return repeat != null && !repeat.equals(item.tag().repeat());
    }
    // A spooled message has a tag only in its id, and only if a first attempt has spooled it.
    return item.wasSpooled() && latest(tenant, PushTag.valueIn(item.id())) != null;
  }

  private synchronized Object latest(UUID tenant, long tag) {
    return latest.get(key(tenant, tag));
  }

  /** Identifies a push: {@code nameIn} drops the index of the message from its tag. */
  private static long key(UUID tenant, long tag) {
    return tenant.getLeastSignificantBits() ^ PushTag.nameIn(tag);
  }

  private synchronized void supersede(UUID tenant, List<PushItem> items) {
    items.forEach(item -> latest.putLast(key(tenant, item.tag().value()), item.tag().repeat()));
    while (latest.size() > REPEATS_MAX) {
      latest.pollFirstEntry();
    }
    hasRetries = true;
  }

  /**
   * Supersedes the earlier attempts of a push, and returns the ids that they have stored, by tag.
   * The map may also hold messages of other pushes that shared the search. Throws if in doubt.
   */
  public Map<Long, UUID> findStored(WriterCalls calls, UUID tenant, List<PushItem> items) {
    supersede(tenant, items);
    var own = new Search(items);
    var line =
        lines.computeIfAbsent(
            tenant, _ -> new Line(new ReentrantLock(), new ConcurrentLinkedQueue<>()));
    line.waiting.add(own);
    line.lock.lock();
    try {
      if (!own.isTaken) {
        var batch = new ArrayList<Search>();
        for (var next = line.waiting.poll(); next != null; next = line.waiting.poll()) {
          next.isTaken = true;
          batch.add(next);
        }
        Payer.as(tenant, () -> search(calls, tenant, batch));
      }
      return own.found.orElseThrow(PushTag::inDoubt);
    } finally {
      if (line.waiting.isEmpty()) {
        lines.remove(tenant, line);
      }
      line.lock.unlock();
    }
  }

  /** Sets {@code found} of each search whose messages are all found, or surely not stored. */
  private static Void search(WriterCalls calls, UUID tenant, List<Search> batch) {
    var tags = new HashMap<Destination, Set<Long>>();
    for (var search : batch) {
      for (var item : search.items) {
        tags.computeIfAbsent(destination(item), _ -> new HashSet<>()).add(item.tag().value());
      }
    }
    // onPartitions returns after the writer's commit, so all messages before each end are stored.
    var wanted = tags.keySet();
    Consumer<PartitionNames> used =
        names -> wanted.forEach(to -> names.add(to.queue(), to.partition()));
    var tails = calls.onPartitions(tenant, used, writer -> tails(writer, tenant, wanted));
    long deadlineNanos = WriterCalls.deadlineNanos(calls.clock);
    var found = new HashMap<Long, UUID>();
    var mayHaveMissed = new HashSet<Destination>();
    var newest =
        ReadAhead.of(calls::readSegments, tails.values().stream().map(Tail::last).toList());
    tails.forEach((destination, tail) -> {
      if (!scan(calls, newest, tail, tags.get(destination), found, deadlineNanos)) {
        mayHaveMissed.add(destination);
      }
    });
    for (var search : batch) {
      var unfound = search.items.stream().filter(item -> !found.containsKey(item.tag().value()));
      if (unfound.noneMatch(item -> mayHaveMissed.contains(destination(item)))) {
        search.found = Optional.of(found);
      }
    }
    return null;
  }

  private static Destination destination(PushItem item) {
    return new Destination(item.queue(), item.partition());
  }

  /** A partition that does not exist holds no earlier attempt, and is left out. */
  private static Map<Destination, Tail> tails(
      WriterParts writer, UUID tenant, Set<Destination> destinations) {
    long now = writer.commit.nowMicros();
    var tails = new HashMap<Destination, Tail>();
    for (var destination : destinations) {
      var partition = writer.directory.find(tenant, destination.queue(), destination.partition());
      if (partition != null) {
        var queue = partition.queue;
        boolean hasDeletedNothing = partition.firstOffset() == 0;
        boolean isIntact =
            hasDeletedNothing
                || (keepsLongEnough(queue.retention().allSeconds())
                    && keepsLongEnough(queue.options().completedRetentionSeconds()));
        long end = partition.nextOffset();
        tails.put(destination, new Tail(partition.segmentSource(), end, now, isIntact));
      }
    }
    return tails;
  }

  private static boolean keepsLongEnough(int retentionSeconds) {
    boolean neverDeletes = retentionSeconds <= 0;
    return neverDeletes || retentionSeconds >= SEARCH_SECONDS;
  }

  /** Moves the tags that it finds to {@code found}; false if it may have missed an attempt. */
  private static boolean scan(
      WriterCalls calls,
      ReadAhead<Segment> newest,
      Tail tail,
      Set<Long> tags,
      Map<Long, UUID> found,
      long deadlineNanos) {
    boolean isCertain = tail.isIntact;
    long lastReadMicros = tail.nowMicros;
    long scannedMicros = 0;
    for (long end = tail.end; end > 0 && scannedMicros < SEARCH_MICROS && !tags.isEmpty(); ) {
      if (calls.clock.nanoTime() - deadlineNanos >= 0) {
        return false;
      }
      long before = end;
      var page =
          end == tail.end && newest.at(tail.last()).isPresent()
              ? newest.at(tail.last()).stream().toList()
              : calls.readSegments(
                  reader -> reader.backward(tail.source, 0, before, PAGE_SEGMENTS, PAGE_BYTES));
      end = page.isEmpty() ? 0 : page.getLast().base();
      for (var segment : page) {
        scannedMicros += Math.clamp(lastReadMicros - segment.createdAtMicros(), 0, GAP_MICROS_MAX);
        lastReadMicros = segment.createdAtMicros();
        boolean isRecent = tail.nowMicros - lastReadMicros < SEARCH_MICROS;
        for (var frame = new Frames.Reader(segment.frames()); frame.next(); ) {
          long tag = PushTag.valueIn(frame.idHigh(), frame.idLow());
          if (tags.remove(tag)) {
            found.put(tag, frame.id());
          }
          // A recent message of a release that stores no tags may be the first attempt.
          isCertain &= !isRecent || IdMint.keepsTags(frame.idHigh(), frame.idLow());
        }
      }
    }
    return isCertain;
  }
}
