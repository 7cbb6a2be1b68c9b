package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.LogView;
import dev.queencell.broker.engine.MessageOrder;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.engine.PartitionState.StoredQueue;
import dev.queencell.broker.engine.PartitionWrite;
import dev.queencell.broker.engine.PartitionWrite.SortKey;
import dev.queencell.broker.engine.Readers;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.engine.StoredLog;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterParts;
import dev.queencell.broker.writer.WriterTask;
import dev.queencell.broker.writer.paging.BuiltPartition;
import dev.queencell.broker.writer.paging.PagedQueue;
import dev.queencell.broker.writer.push.AppendWatch;
import dev.queencell.broker.writer.queue.FormerIds;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Statements;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * Gives read-only snapshots of partitions to requests that read messages without consuming them:
 * browsing, fetching by offset, and looking up one message (a <em>job</em>). A snapshot tells the
 * caller which offsets exist, and is returned after the commit, so all that it shows is durable. No
 * call takes a lease, advances a group or creates a queue. Thread-safe; throws like {@link Engine}.
 *
 * <p>A list of partitions has two sources: those in memory, and the paged-out ones. {@link
 * PartitionLists} reads the latter in pages, and passes each page to a callback (a {@code Copier})
 * on the writer thread.
 */
public record LogCalls(WriterCalls calls) {
  private static final Statements SQL = Statements.beside(LogCalls.class);

  /**
   * Collects the most recently written partitions that have messages, so that a browsing request
   * finds the newest ones. The calling thread and the writer never use it at the same time.
   */
  private static final class Newest {
    private final int partitionsMax;
    private final Set<Long> ids = new HashSet<>();
    private final TreeMap<MessageOrder, PartitionState> byEnd = new TreeMap<>();

    /** All omitted partitions end before this, so only the messages from here on are complete. */
    private MessageOrder horizon = MessageOrder.FIRST;

    Newest(int partitionsMax) {
      this.partitionsMax = partitionsMax;
    }

    Newest addAll(Collection<Partition> partitions) {
      for (var one : partitions) {
        var end = new MessageOrder(one.writtenMicros(), one.id, Long.MAX_VALUE);
        // Without a segment, it may still have messages that survive as a group's copies.
        boolean isFilled = !one.isLogEmpty() || BuiltPartition.mayRetain(one);
        if (isFilled && horizon.isBefore(end) && ids.add(one.id)) {
          byEnd.put(end, stateOf(one));
        }
        if (byEnd.size() > partitionsMax) {
          var oldest = byEnd.pollFirstEntry().getKey();
          ids.remove(oldest.partitionId());
          horizon = horizon.max(oldest);
        }
      }
      return this;
    }

    /**
     * Adds the newest page, and further ones while they end at the same time: one commit gives many
     * partitions one time, and pages order those by name, but this list does so by id.
     */
    void addPagedOut(PartitionLists lists) {
      var next = addPage(lists, Position.END);
      long micros = next == null ? 0 : next.micros();
      while (next != null && next.micros() == micros && micros >= horizon.micros()) {
        next = addPage(lists, next);
      }
      // The unread pages may have partitions up to that time, so the horizon must pass it.
      horizon = next == null ? horizon : horizon.max(MessageOrder.at(next.micros() + 1));
    }

    private Position addPage(PartitionLists lists, Position after) {
      // Memory is visited again for the partitions that were paged in meanwhile.
      PartitionLists.Copier<Newest> copier =
          (_, queue, page) -> addAll(page).addAll(queue.partitions.values());
      return lists
          .page(
              Order.LAST_WRITE_DESCENDING,
              after,
              partitionsMax + 1,
              /* withCursors= */ false,
              copier)
          .map(PartitionLists.Copied::next)
          .orElse(null);
    }
  }

  /** What a listing found in memory, and the queues whose paged-out partitions it must read. */
  private record Candidates(Newest newest, List<String> pagedQueues, Readers.Mode mode) {}

  /** The most recently written partitions of a scope; a name, unless null, selects among them. */
  public PartitionState.Listing partitions(Scope scope, String name, int partitionsMax) {
    var tenant = scope.tenant();
    var found =
        calls.onWriter(tenant, writer -> candidates(writer.directory, scope, name, partitionsMax));
    var newest = found.newest;
    for (var queue : found.pagedQueues) {
      var lists = new PartitionLists(calls, tenant, queue);
      if (name == null) {
        newest.addPagedOut(lists);
      } else {
        var filter = new PartitionFilter(name, /* limit= */ 0);
        var lazyPages = lists.of(filter, /* group= */ null, (_, _, page) -> newest.addAll(page));
        var _ = lazyPages.toList();
      }
    }
    var listed = List.copyOf(newest.byEnd.descendingMap().values());
    return new PartitionState.Listing(listed, found.mode, newest.horizon);
  }

  public List<StoredQueue> storedQueues(Scope scope, String firstName) {
    return calls
        .onQueues(scope.tenant(), (_, queue) -> queue.isIn(scope) ? stored(queue) : null)
        .filter(queue -> queue.name().compareTo(firstName) >= 0)
        .sorted(Comparator.comparing(StoredQueue::name))
        .toList();
  }

  private static StoredQueue stored(Queue queue) {
    return new StoredQueue(
        queue.id,
        queue.key.name(),
        queue.namespace(),
        queue.task(),
        queue.jobsOptions(), // If any group leases single messages, readers look for copies.
        PagedQueue.of(queue).purgedEpoch());
  }

  public List<PartitionState> states(UUID tenant, List<PartitionId> ids) {
    return ofEach(tenant, ids, (_, found) -> stateOf(found));
  }

  /** Brings partitions into memory and takes a view of each, skipping missing and repeated ids. */
  private <T> List<T> ofEach(
      UUID tenant, List<PartitionId> ids, BiFunction<WriterParts, Partition, T> view) {
    return calls.onPartitions(
        tenant,
        used -> ids.forEach(used::add),
        writer ->
            ids.stream()
                .map(id -> writer.directory.find(tenant, id))
                .filter(Objects::nonNull)
                .distinct()
                .map(found -> view.apply(writer, found))
                .toList());
  }

  private static Candidates candidates(
      QueueDirectory directory, Scope scope, String name, int partitionsMax) {
    var newest = new Newest(partitionsMax);
    var pagedQueues = new ArrayList<String>();
    var groups = new HashSet<String>();
    for (var queue : directory.queuesOf(scope.tenant())) {
      if (queue.isIn(scope)) {
        groups.addAll(queue.groups.keySet());
        newest.addAll(queue.partitionsNamed(name).toList());
        if (queue.pagedOut().totals().retained() > 0) {
          pagedQueues.add(queue.key.name());
        }
      }
    }
    return new Candidates(newest, pagedQueues, Readers.Mode.of(groups));
  }

  /** A partition with its readers; empty when it is gone or another tenant's. */
  public Optional<PartitionState.WithReaders> partition(UUID tenant, PartitionId id) {
    BiFunction<WriterParts, Partition, PartitionState.WithReaders> view =
        (writer, one) -> new PartitionState.WithReaders(stateOf(one), readersOf(writer, one));
    return ofEach(tenant, List.of(id), view).stream().findAny();
  }

  public boolean exists(UUID tenant, PartitionId id) {
    return !ofEach(tenant, List.of(id), (_, found) -> found.id).isEmpty();
  }

  /** The readers of partitions by their numbers; a partition that is gone is left out. */
  public Map<Long, Readers> readers(UUID tenant, List<PartitionId> ids) {
    return ofEach(tenant, ids, (writer, one) -> Map.entry(one.id, readersOf(writer, one))).stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  /** Where a partition's jobs are stored; empty if it is missing. Throws 400 for an SQS queue. */
  public Optional<StoredLog> ofJobs(UUID tenant, String queueName, String name) {
    record Found(boolean isSqs, StoredLog log) {}
    WriterTask.Body<Found> find =
        writer -> {
          var queue = writer.directory.find(tenant, queueName);
          var one = writer.directory.find(tenant, queueName, name);
          return new Found(queue != null && queue.isSqs(), one == null ? null : logOf(one));
        };
    var found = calls.onPartitions(tenant, used -> used.add(queueName, name), find);
    if (found.isSqs) { // Thrown on the writer thread, a 400 would end the term.
      throw HttpProblem.badRequest(
          "queue '%s' is an SQS queue; only the jobs of other queues can be looked up"
              .formatted(queueName));
    }
    return Optional.ofNullable(found.log);
  }

  private static StoredLog logOf(Partition partition) {
    var groupIds = partition.readers().stream().map(group -> group.id).toList();
    return new StoredLog(stateOf(partition), partition.segmentSource(), groupIds);
  }

  /** What each group's cursor says of one job; empty when its partition is gone. */
  public Optional<JobState.Snapshot> job(UUID tenant, PartitionId id, JobState.Stored job) {
    return ofEach(tenant, List.of(id), (writer, one) -> snapshotOf(writer, one, job)).stream()
        .findAny();
  }

  private static JobState.Snapshot snapshotOf(
      WriterParts writer, Partition partition, JobState.Stored job) {
    long now = writer.commit.nowMicros();
    long dueMicros =
        Visibility.of(partition.queue.options(), writer.commit.timeline(), now)
            .dueAfterDelays(job.createdAtMicros(), job.delaySeconds());
    var undelivered = JobState.undelivered(dueMicros, now);
    var groups = new ArrayList<JobState.OfGroup>();
    for (var cursor : writer.cursors.views(partition).toList()) {
      var state = cursor.status().stateAt(job.offset(), undelivered, now);
      var failure = writer.errors.of(cursor, job.offset());
      var error = failure != null && failure.offset() == job.offset() ? failure.text() : null;
      groups.add(new JobState.OfGroup(cursor.group.id, cursor.group.name, state, error));
    }
    boolean hasSegment = job.offset() >= partition.firstOffset();
    return new JobState.Snapshot(now, hasSegment, undelivered, List.copyOf(groups));
  }

  private static PartitionState stateOf(Partition partition) {
    return stored(partition.queue)
        .partition(partition.id, partition.name, partition.firstOffset(), partition.nextOffset());
  }

  private static Readers readersOf(WriterParts writer, Partition partition) {
    var positions = writer.cursors.views(partition).map(cursor -> cursor.status().position());
    return new Readers(Readers.Mode.of(partition.queue.groups.keySet()), positions.toList());
  }

  /**
   * For each entry of a fetch, its partition's offsets and cached segments, up to {@code bytesMax}
   * in all. If no view has anything to read, {@code woken} (unless null) is completed by the next
   * append to one of the partitions, by the deletion of its queue or by the end of the term.
   */
  public List<LogView> views(
      UUID tenant, List<LogView.Entry> entries, long bytesMax, CompletableFuture<Void> woken) {
    return calls.onPartitions(
        tenant,
        used -> entries.forEach(entry -> used.add(entry.queue(), entry.partition())),
        writer -> {
          var views = new ArrayList<LogView>();
          long bytesLeft = bytesMax;
          for (var entry : entries) {
            var partition = writer.directory.find(tenant, entry.queue(), entry.partition());
            long ownBytesMax = Math.min(bytesLeft, entry.bytesMax());
            views.add(view(writer.directory.formerIds, partition, entry, ownBytesMax));
            for (var segment : views.getLast().cached()) {
              bytesLeft -= segment.frames().length;
            }
          }
          if (woken != null && views.stream().allMatch(LogView::isAtEnd)) {
            var names =
                entries.stream()
                    .map(entry -> new AppendWatch.Name(tenant, entry.queue(), entry.partition()));
            writer.appendWatch.watch(names.toList(), woken);
          }
          return views;
        });
  }

  private static LogView view(
      FormerIds former, Partition partition, LogView.Entry entry, long bytesMax) {
    if (partition == null) {
      return new LogView(entry, null, null, false, 0, 0, List.of());
    }
    var cached = new ArrayList<Segment>();
    long bytes = 0;
    for (var segment = partition.cachedAt(entry.offset());
        segment != null && bytes < bytesMax;
        segment = partition.cachedAt(segment.end())) {
      cached.add(segment);
      bytes += segment.frames().length;
    }
    return new LogView(
        entry,
        partition.segmentSource(),
        partition.uuid(),
        /* recreated= */ entry.partitionId() != null && !hasId(former, entry, partition),
        partition.firstOffset(),
        partition.sealedEnd(),
        cached);
  }

  /** Whether an entry's id is that of a partition, now or before its tenant moved here. */
  private static boolean hasId(FormerIds former, LogView.Entry entry, Partition partition) {
    var named = PartitionId.parse(entry.partitionId());
    return named != null
        && former.present(partition.queue.tenant(), named).toUuid().equals(partition.uuid());
  }

  /**
   * Returns an {@linkplain Timeline#ascendingMicros ascending time} at or before which no further
   * message will be written, so a client can resume {@code writtenSince} there. The time is stored,
   * so that the next owner of the database starts after it, even if its wall clock is behind.
   */
  public long safeTimeMicros(UUID tenant) {
    return calls.onWriter(
        tenant,
        writer -> {
          long micros = writer.commit.nowMicros();
          writer.commit.change(SQL, "tell_safe_time", micros);
          return writer.commit.timeline().ascendingMicros(micros) - 1;
        });
  }

  /**
   * The next {@code count} partitions after a sort key: those written since a time, by last write,
   * or for {@link PartitionWrite#BY_NAME} all, by name. Empty without such a queue. Times here are
   * <em>ascending</em>: wall times that never go back, while rows are sorted by the broker's own.
   */
  public Optional<List<PartitionWrite>> writtenSince(
      UUID tenant, String queue, long sinceMicros, SortKey after, int count) {
    var timeline = calls.timeline();
    var order = sinceMicros == PartitionWrite.BY_NAME ? Order.NAME : Order.LAST_WRITE;
    // The copier returns two maps: from the page, and from memory. Only the first counts towards
    // the end of the loop, since partitions in memory may sort after pages that are still unread.
    PartitionLists.Copier<List<Map<SortKey, PartitionWrite>>> copier =
        (_, found, pagedOut) ->
            List.of(
                first(pagedOut, timeline, sinceMicros, after, count),
                first(found.partitions.values(), timeline, sinceMicros, after, count));
    var rows = new TreeMap<SortKey, PartitionWrite>();
    var lists = new PartitionLists(calls, tenant, queue);
    var from = storedBefore(timeline, sinceMicros, after);
    for (int fromPages = 0; from != null && fromPages < count; ) {
      var page = lists.page(order, from, count, /* withCursors= */ false, copier).orElse(null);
      if (page == null) {
        return Optional.empty();
      }
      page.value().forEach(rows::putAll);
      fromPages += page.value().getFirst().size();
      from = page.next();
    }
    return Optional.of(rows.values().stream().limit(count).toList());
  }

  /** Translates a client's sort key to the position in the stored rows where the list begins. */
  private static Position storedBefore(Timeline timeline, long sinceMicros, SortKey after) {
    long from = firstShownFrom(timeline, Math.max(sinceMicros, after.micros()));
    boolean nameMatters =
        sinceMicros == PartitionWrite.BY_NAME || timeline.ascendingMicros(from) == after.micros();
    // PostgreSQL takes no NUL, and no name has one.
    return new Position(from, nameMatters ? after.name().split("\0", 2)[0] : "");
  }

  /** The first broker time that is shown as an ascending time, or as a later one. */
  private static long firstShownFrom(Timeline timeline, long wanted) {
    long low = 0;
    for (long high = Long.MAX_VALUE / 2; low < high; ) {
      long middle = (low + high) >>> 1;
      if (timeline.ascendingMicros(middle) < wanted) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Scans for the first {@code count} after a key; an index by time would slow every push. */
  private static Map<SortKey, PartitionWrite> first(
      Collection<Partition> partitions,
      Timeline timeline,
      long sinceMicros,
      SortKey after,
      int count) {
    var rows = new TreeMap<SortKey, PartitionWrite>();
    for (var partition : partitions) {
      long written = timeline.ascendingMicros(partition.writtenMicros());
      boolean isByName = sinceMicros == PartitionWrite.BY_NAME;
      var place = new SortKey(isByName ? PartitionWrite.BY_NAME : written, partition.name);
      if (written >= sinceMicros
          && place.compareTo(after) > 0
          && (rows.size() < count || place.compareTo(rows.lastKey()) < 0)) {
        long last = partition.sealedEnd() - 1;
        long start = partition.firstOffset();
        rows.put(place, new PartitionWrite(place, partition.uuid(), last, start, written));
        if (rows.size() > count) {
          rows.pollLastEntry();
        }
      }
    }
    return rows;
  }
}
