package dev.queencell.broker.writer.paging;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.share.Payer;
import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.journal.Storage;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.inbox.Command.PartitionNames;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Pages in the partitions that a command names, before it runs. A <em>lookup</em> is one command's
 * request for one queue; after it, a partition that is not in memory does not exist. The lookups of
 * a queue share reads, and so do all queues with few names. A queue with many names, or with
 * deferred messages, gets reads of its own, which count as its tenant's.
 */
public final class Lookups {
  // The bounds of a shared read, in partitions, their cursors and their searches by time.
  private static final int SHARED_ROWS_OF_QUEUE_MAX = 32;
  private static final int SHARED_ROWS_MAX = 512;

  private final QueueDirectory directory;
  private final ColdReader reader;
  private final PageIn pageIn;
  private final List<Asked> shared = new ArrayList<>(); // The reads that wait for startSharedRead.
  private int sharedRows; // Their estimated size.

  /** Stands for this term (the writer's state until it is next loaded anew) in a command. */
  private final Object term = new Object(); // A command may outlive a term, and must not pin it.

  record Named(Set<String> names, Set<Long> ids) {
    Named() {
      this(new LinkedHashSet<>(), new LinkedHashSet<>());
    }

    int size() {
      return names.size() + ids.size();
    }

    boolean contains(Partition partition) {
      return names.contains(partition.name) || ids.contains(partition.id);
    }
  }

  private record Asked(PartitionRead read, Named named) {}

  public Lookups(QueueDirectory directory, ColdReader reader, PageIn pageIn) {
    this.directory = directory;
    this.reader = reader;
    this.pageIn = pageIn;
  }

  /** Whether a command must wait for a lookup; it resumes with its partitions in memory. */
  public boolean holds(Command command, Consumer<Command> resume) {
    if (directory.pagedOutCount() == 0 || term.equals(command.lookedUpIn())) {
      return false;
    }
    var unknown = new Collector(directory, command.tenant, /* onlyUnknown= */ true);
    command.namePartitions(unknown);
    var left = new AtomicInteger(unknown.byQueue.size()); // Only the writer thread counts down.
    Runnable then =
        () -> {
          if (left.decrementAndGet() == 0) {
            command.lookedUpBy(term);
            resume.accept(command);
          }
        };
    unknown.byQueue.forEach(
        (queue, named) -> queue.pagedOut().lookUp(named.names, named.ids, then));
    return !unknown.byQueue.isEmpty();
  }

  /** The partitions of a queue that some commands of its tenant name. */
  Named namedBy(Stream<Command> commands, Queue queue) {
    var all = new Collector(directory, queue.tenant(), /* onlyUnknown= */ false);
    commands.forEach(command -> command.namePartitions(all));
    return all.of(queue);
  }

  private static final class Collector implements PartitionNames {
    final Map<Queue, Named> byQueue = new LinkedHashMap<>(0);
    private final QueueDirectory directory;
    private final UUID tenant;
    private final boolean onlyUnknown; // Collects only the partitions that may be paged out.
    private Queue last; // Saves a search when a command names the same queue again.

    Collector(QueueDirectory directory, UUID tenant, boolean onlyUnknown) {
      this.directory = directory;
      this.tenant = tenant;
      this.onlyUnknown = onlyUnknown;
    }

    Named of(Queue queue) {
      return byQueue.computeIfAbsent(queue, _ -> new Named());
    }

    @Override
    public void add(String queue, String partition) {
      if (queue != null && partition != null) {
        last = last != null && last.key.name().equals(queue) ? last : directory.find(tenant, queue);
        if (last != null && (!onlyUnknown || last.pagedOut().mayHold(partition))) {
          of(last).names.add(partition);
        }
      }
    }

    @Override
    public void add(PartitionId named) {
      var id = directory.formerIds.present(tenant, named);
      var queue = id == null ? null : directory.find(tenant, id.queue());
      if (queue != null
          && (!onlyUnknown
              || (queue.pagedOut().count() > 0
                  && !queue.partitionsById.containsKey(id.partition())))) {
        of(queue).ids.add(id.partition());
      }
    }
  }

  /** Starts a read for the first of a queue's lookups; false without any. */
  boolean start(Queue queue) {
    var named = new Named();
    int size = pageIn.pageSize(queue);
    for (var lookups = PagedQueue.of(queue).reads.lookups.iterator();
        lookups.hasNext() && named.size() < size; ) {
      var lookup = lookups.next();
      lookup.names().stream().limit(size - named.size()).forEach(named.names::add);
      lookup.ids().stream().limit(size - named.size()).forEach(named.ids::add);
    }
    if (named.size() == 0) {
      return false;
    }
    var asked = new Asked(PartitionRead.begin(queue, /* withCursors= */ true), named);
    int rows = named.size() * (1 + queue.groups.size() + asked.read.searchesMax());
    if (rows > SHARED_ROWS_OF_QUEUE_MAX
        || queue.pagedOut().hasDeferred()
        || PagedQueue.of(queue).hasOutdatedRows()) {
      ask(queue.tenant(), List.of(asked));
    } else {
      shared.add(asked);
      sharedRows += rows;
      if (sharedRows >= SHARED_ROWS_MAX) {
        startSharedRead();
      }
    }
    return true;
  }

  void startSharedRead() {
    if (!shared.isEmpty()) {
      ask(Payer.BROKER_ITSELF, List.copyOf(shared));
      shared.clear();
      sharedRows = 0;
    }
  }

  private void ask(UUID payer, List<Asked> all) {
    reader.ask(payer, stored -> read(stored, all), _ -> all.forEach(this::end));
  }

  private static List<Asked> read(Storage.Reader stored, List<Asked> all) throws SQLException {
    var names = all.stream().flatMap(one -> one.named.names.stream()).toList();
    var queueIds =
        all.stream()
            .flatMapToLong(one -> one.named.names.stream().mapToLong(_ -> one.read.queue.id))
            .toArray();
    var ids =
        all.stream().flatMap(one -> one.named.ids.stream()).mapToLong(Long::longValue).toArray();
    var rows =
        new ArrayList<PagedRows.Row>(
            names.isEmpty() ? List.of() : stored.paged().named(queueIds, names));
    rows.addAll(ids.length == 0 ? List.of() : stored.paged().numbered(ids));
    var byQueue = rows.stream().collect(Collectors.groupingBy(row -> row.identity().queueId()));
    for (var one : all) {
      one.read.rows.addAll(byQueue.getOrDefault(one.read.queue.id, List.of()));
      one.read.readDetails(stored);
    }
    return all;
  }

  /** Pages in what a read has found, and resumes the commands whose lookups are now complete. */
  private void end(Asked asked) {
    if (!pageIn.end(asked.read)) {
      return; // The read is discarded. The lookups stay, and the pager reads again.
    }
    pageIn.takeAll(asked.read);
    for (var row : asked.read.leftOut) {
      asked.named.names.remove(row.identity().name());
      asked.named.ids.remove(row.identity().id());
    }
    var lookups = PagedQueue.of(asked.read.queue).reads.lookups;
    // A resumed command may add a lookup, which this read does not serve.
    for (int left = lookups.size(); left > 0; left--) {
      var first = lookups.element();
      while (asked.named.names.contains(first.names().peek())) {
        first.names().remove();
      }
      while (asked.named.ids.contains(first.ids().peek())) {
        first.ids().remove();
      }
      if (!first.names().isEmpty() || !first.ids().isEmpty()) {
        return; // Lookups end in order, so the later ones wait too.
      }
      lookups.remove().then().run();
    }
  }
}
