package dev.queencell.broker.writer.calls;

import static java.util.stream.Collectors.toMap;

import dev.queencell.broker.engine.Inventory;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.QueueView.PartitionView;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterTask;
import dev.queencell.broker.writer.admin.QueueAdmin;
import dev.queencell.broker.writer.admin.QueueViews;
import dev.queencell.broker.writer.inbox.Command.PartitionNames;
import dev.queencell.broker.writer.jobs.DeferredSweep;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.Seek;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Lets request threads purge and list a queue's partitions, and read what each tenant stores (its
 * inventory). Thread-safe; throws like {@link Engine}.
 */
public record QueueCalls(WriterCalls calls) {
  static final Statements SQL = Statements.beside(QueueCalls.class);

  /** A purge of more partitions, or of many leased or waiting messages, is several commits. */
  private static final int PARTITIONS_PER_COMMIT = 1_000;

  /** The writer serves requests after it has summed up so many tenants. */
  private static final int TENANTS_PER_CALL = 500;

  /** The number under which a queue's rows are stored; empty without such a queue. */
  public Optional<Long> idOf(UUID tenant, String queue) {
    return calls.onQueue(tenant, queue, found -> found.id);
  }

  /** A queue's partitions, read lazily, with a group's backlog; for null, the slowest group's. */
  public Stream<PartitionView> partitions(
      UUID tenant, String queue, String group, PartitionFilter filter) {
    PartitionLists.Copier<List<PartitionView>> views =
        (writer, _, page) ->
            page.stream().map(one -> QueueViews.of(one, group, writer.commit.timeline())).toList();
    return new PartitionLists(calls, tenant, queue).of(filter, group, views).flatMap(List::stream);
  }

  /** Loads a tenant, or throws the refusal that its requests get. */
  public void requireLoadable(UUID tenant) {
    calls.tell(tenant, _ -> {});
  }

  /**
   * Empties a partition, or for null a queue, and returns the number of messages; empty if either
   * is missing. The first offset of each partition moves to its end, and every cursor with it, so
   * live leases end. Retention deletes the segments later.
   *
   * <p>Partitions that exist only as rows are emptied at once, by one record in the queue. For
   * those in memory, steps first delete (<em>sweep</em>) the delayed and retrying messages that
   * wait in rows of their own, and then empty the partitions.
   */
  public OptionalLong purge(UUID tenant, String queue, String partition) {
    var begun =
        calls.onPartitions(
            tenant,
            used -> used.add(queue, partition),
            writer -> beginPurge(writer.directory.find(tenant, queue), partition));
    if (begun == null) {
      return OptionalLong.empty();
    }
    var names = begun.names;
    Function<Partition, Long> committed =
        one -> partition == null || partition.equals(one.name) ? one.nextOffset() - 1 : null;
    Function<Queue, List<DeferredSweep.SweptCursor>> toSweep =
        found -> DeferredSweep.cursorsToSweep(found, /* group= */ null, committed, Seek.TO_THE_END);
    long withoutSegment =
        new Seeks(calls).sweepDeferred(tenant, queue, toSweep, Seek.TO_THE_END, Long.MAX_VALUE);
    long deleted = begun.emptiedAtOnce + withoutSegment;
    for (int from = 0; from < names.size(); ) {
      var some = names.subList(from, Math.min(names.size(), from + PARTITIONS_PER_COMMIT));
      var step = empty(tenant, queue, some);
      from += step.partitions();
      deleted += step.messages();
    }
    return OptionalLong.of(deleted);
  }

  /** A purge's progress: the partitions left to empty, and the messages that are gone already. */
  private record Purge(List<String> names, long emptiedAtOnce) {}

  private static Purge beginPurge(Queue queue, String partition) {
    if (queue == null || (partition != null && !queue.partitions.containsKey(partition))) {
      return null;
    }
    return partition == null
        ? new Purge(List.copyOf(queue.partitions.keySet()), queue.beginPurge())
        : new Purge(List.of(partition), 0);
  }

  private QueueAdmin.Emptied empty(UUID tenant, String queue, List<String> names) {
    WriterTask.Body<QueueAdmin.Emptied> step =
        writer -> {
          // A first offset never lies inside a segment: what was pushed before is committed first.
          writer.committer.flush();
          return writer.queueAdmin.empty(tenant, queue, names);
        };
    Consumer<PartitionNames> used = all -> names.forEach(name -> all.add(queue, name));
    return calls.run(tenant, () -> WriterTask.of(tenant, step).using(used).flushing());
  }

  /**
   * The inventories of the first tenants of a list, up to the one that brings them to {@code
   * rowsMax} queues. An unloaded tenant's comes from the row of its summary. One without that is
   * loaded, but awaited only if that is quick; else, or if it moves, its queues are null.
   */
  public List<Inventory> inventories(List<UUID> tenants, int rowsMax) {
    return calls.inOneTerm(term -> {
      loadUnknown(term, tenants);
      var listed = term.call(null, writer -> writer.inventories.list(tenants, rowsMax));
      var unloaded =
          listed.stream()
              .filter(one -> one.queues() == null && !term.tenants.isMoving(one.tenant()))
              .collect(toMap(Inventory::tenant, one -> one, (first, _) -> first));
      var stored = unloaded.isEmpty() ? Map.<UUID, Inventory>of() : stored(term, unloaded);
      return listed.stream().map(one -> stored.getOrDefault(one.tenant(), one)).toList();
    });
  }

  /** Starts to load the tenants whose totals are unknown, and waits for those with little data. */
  private static void loadUnknown(Term term, List<UUID> tenants) {
    var unloaded = tenants.stream().filter(term.tenants::lacksFigures).toList();
    if (!unloaded.isEmpty()) {
      var loads =
          term.call(null, writer -> unloaded.stream().map(writer.residency::loadIfQuick).toList());
      WriterCalls.joined(CompletableFuture.allOf(loads.toArray(CompletableFuture[]::new)));
    }
  }

  private Map<UUID, Inventory> stored(Term term, Map<UUID, Inventory> unloaded) {
    var tenants = List.copyOf(unloaded.keySet());
    Tx.Row<Inventory> inventory =
        row ->
            term.parts.inventories.ofUnloaded(
                unloaded.get(row.getObject(1, UUID.class)), row.getString(2));
    return calls.read(SQL, tx -> tx.list("unloaded_inventories", inventory, tenants)).stream()
        .collect(toMap(Inventory::tenant, one -> one));
  }

  /** Deletes all queues of a tenant that can't be loaded; does nothing to any other tenant. */
  public void deleteIfNotLoadable(UUID tenant) {
    var term = calls.term();
    WriterCalls.joined(term.takeEmptyTurn(tenant).exceptionally(_ -> null));
    term.call(
        null,
        writer -> writer.residency.hasFailed(tenant) && writer.removals.deleteStoredQueues(tenant));
  }

  /** The bytes that each tenant stores, or {@code DiskUsage.UNKNOWN_BYTES}. */
  public Map<UUID, Long> storedBytes() {
    return calls.inOneTerm(QueueCalls::storedBytes);
  }

  public static Map<UUID, Long> storedBytes(Term term) {
    var bytes = new HashMap<UUID, Long>();
    for (var some :
        tenants(term).stream().gather(Gatherers.windowFixed(TENANTS_PER_CALL)).toList()) {
      WriterTask.Body<Map<UUID, Long>> measure =
          writer -> some.stream().collect(toMap(one -> one, writer.inventories::knownBytesOf));
      bytes.putAll(term.call(null, measure));
    }
    return bytes;
  }

  /** The tenants that store anything, as a new set. Does not wait for the writer. */
  public static Set<UUID> tenants(Term term) {
    var tenants = term.tenants.withFigures();
    term.queues.all().forEach(queue -> tenants.add(queue.tenant()));
    term.parts.entries.tenants().forEach(tenants::add);
    return tenants;
  }

  /** For each tenant a hash of its inventory and its schedules' runs, which shows any change. */
  public static long[] fingerprints(Term term, List<UUID> tenants) {
    return term.call(
        null, writer -> tenants.stream().mapToLong(writer.inventories::fingerprint).toArray());
  }
}
