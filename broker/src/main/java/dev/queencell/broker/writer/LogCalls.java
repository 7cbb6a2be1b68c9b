package dev.queencell.broker.writer;

import dev.queencell.broker.engine.LogView;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.engine.PartitionWrite;
import dev.queencell.broker.engine.PartitionWrite.SortKey;
import dev.queencell.broker.engine.Readers;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.Timeline;
import dev.queencell.broker.writer.intake.AppendWatch;
import dev.queencell.broker.writer.state.FormerIds;
import dev.queencell.broker.writer.state.Partition;
import dev.queencell.broker.writer.state.Queue;
import dev.queencell.broker.writer.state.QueueDirectory;
import dev.queencell.platform.sql.Statements;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The views of partitions for those who read messages without taking them: browsing, and fetching
 * by offset. No call takes a lease, moves a cursor or creates a queue. A view reaches its caller
 * after the commit, so all that it shows is durable. Thread-safe; throws like {@link Engine}.
 */
public record LogCalls(WriterCalls calls) {
  private static final Statements SQL = Statements.beside(LogCalls.class);

  /** Partitions that one question walks over. */
  private static final int VISITED_MAX = 100_000;

  private static final Comparator<Partition> WRITTEN_LAST_FIRST =
      Comparator.<Partition>comparingLong(partition -> partition.newestAtMicros)
          .thenComparingLong(partition -> partition.id)
          .reversed();

  /**
   * The partitions of a scope that were written last.
   *
   * @param name of the partitions; null for all
   */
  public PartitionState.Listing partitions(Scope scope, String name, int partitionsMax) {
    return calls.onWriter(
        scope.tenant(), writer -> partitions(writer.directory, scope, name, partitionsMax));
  }

  private static PartitionState.Listing partitions(
      QueueDirectory directory, Scope scope, String name, int partitionsMax) {
    var found = new ArrayList<Partition>();
    var groups = new HashSet<String>();
    int visited = 0;
    for (var queue : directory.queuesOf(scope.tenant())) {
      if (queue.isIn(scope)) {
        groups.addAll(queue.groups.keySet());
        var partitions =
            name == null
                ? queue.partitions.values()
                : Stream.ofNullable(queue.partitions.get(name)).toList();
        partitions.stream()
            .limit(Math.max(0, VISITED_MAX - visited))
            .filter(
                partition ->
                    partition.firstOffset < partition.nextOffset || partition.retained() > 0)
            .forEach(found::add);
        visited += partitions.size();
      }
    }
    var newest = found.stream().sorted(WRITTEN_LAST_FIRST).limit(partitionsMax);
    return new PartitionState.Listing(
        newest.map(LogCalls::stateOf).toList(),
        Readers.Mode.of(groups),
        visited <= VISITED_MAX && found.size() <= partitionsMax);
  }

  /** A partition with its readers; empty when it is gone or another tenant's. */
  public Optional<PartitionState.WithReaders> partition(UUID tenant, PartitionId id) {
    return calls.onWriter(
        tenant,
        writer ->
            Optional.ofNullable(writer.directory.find(tenant, id))
                .map(
                    found ->
                        new PartitionState.WithReaders(stateOf(found), readersOf(writer, found))));
  }

  /** Whether a tenant has a partition. */
  public boolean exists(UUID tenant, PartitionId id) {
    return calls.onWriter(tenant, writer -> writer.directory.find(tenant, id) != null);
  }

  /** The readers of partitions by their numbers; a partition that is gone is left out. */
  public Map<Long, Readers> readers(UUID tenant, List<PartitionId> ids) {
    return calls.onWriter(
        tenant,
        writer -> {
          var readers = new HashMap<Long, Readers>();
          for (var id : ids) {
            var partition = writer.directory.find(tenant, id);
            if (partition != null) {
              readers.computeIfAbsent(partition.id, _ -> readersOf(writer, partition));
            }
          }
          return readers;
        });
  }

  private static PartitionState stateOf(Partition partition) {
    var queue = partition.queue;
    return new PartitionState(
        partition.id,
        partition.uuid(),
        partition.name,
        queue.key.name(),
        queue.namespace,
        queue.task,
        queue.options,
        partition.firstOffset,
        partition.nextOffset);
  }

  private static Readers readersOf(WriterParts writer, Partition partition) {
    var positions = writer.cursors.views(partition).map(cursor -> cursor.position());
    return new Readers(Readers.Mode.of(partition.queue.groups.keySet()), positions.toList());
  }

  /**
   * One view for each entry of a fetch.
   *
   * @param bytesMax of the cached segments of all views
   * @param woken when every view is at its end, is completed by the next append to one of the
   *     partitions, by the deletion of its queue or by the end of the term; null for no watch
   */
  public List<LogView> views(
      UUID tenant, List<LogView.Entry> entries, long bytesMax, CompletableFuture<Void> woken) {
    return calls.onWriter(
        tenant,
        writer -> {
          var views = new ArrayList<LogView>();
          long bytesLeft = bytesMax;
          for (var entry : entries) {
            var partition = writer.directory.find(tenant, entry.queue(), entry.partition());
            views.add(
                view(
                    writer.directory.formerIds,
                    partition,
                    entry,
                    Math.min(bytesLeft, entry.bytesMax())));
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
        partition.source(),
        partition.uuid(),
        entry.partitionId() != null && !isNamed(former, entry.partitionId(), partition),
        partition.firstOffset,
        partition.sealedEnd(),
        cached);
  }

  /** Whether an id is that of a partition, also from before its cluster has moved. */
  private static boolean isNamed(FormerIds former, String id, Partition partition) {
    var named = PartitionId.parse(id);
    return named != null
        && former.present(partition.queue.key.tenant(), named).toUuid().equals(partition.uuid());
  }

  /**
   * Stores and returns a time at or before which no further message will be written: one
   * microsecond below the {@linkplain Timeline#ascendingMicros ascending time} of the open commit.
   * Every later owner starts its clock above the stored time, whatever its wall clock says.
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
   * The first partitions of a queue after a place, of those written since an instant; empty without
   * such a queue.
   *
   * @param sinceMicros or {@link PartitionWrite#BY_NAME}
   */
  public Optional<List<PartitionWrite>> writtenSince(
      UUID tenant, String queue, long sinceMicros, SortKey after, int count) {
    return calls.onQueue(
        tenant, queue, found -> first(found, calls.timeline(), sinceMicros, after, count));
  }

  /** One pass over the partitions: an index by time would cost every push. */
  private static List<PartitionWrite> first(
      Queue queue, Timeline timeline, long sinceMicros, SortKey after, int count) {

    var rows = new TreeMap<SortKey, PartitionWrite>();
    for (var partition : queue.partitions.values()) {
      long written =
          timeline.ascendingMicros(Math.max(partition.createdAtMicros, partition.newestAtMicros));
      var place =
          new SortKey(
              sinceMicros == PartitionWrite.BY_NAME ? PartitionWrite.BY_NAME : written,
              partition.name);
      if (written >= sinceMicros
          && place.compareTo(after) > 0
          && (rows.size() < count || place.compareTo(rows.lastKey()) < 0)) {
        long last = partition.sealedEnd() - 1;
        rows.put(
            place,
            new PartitionWrite(place, partition.uuid(), last, partition.firstOffset, written));
        if (rows.size() > count) {
          rows.pollLastEntry();
        }
      }
    }
    return List.copyOf(rows.values());
  }
}
