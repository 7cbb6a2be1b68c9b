package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.Seek;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Runs an action of many steps (a {@link Turn}) on a queue's partitions, a few at a time. A large
 * queue has most partitions <em>paged out</em>, that is, only in the database, and the walk pages
 * those in as it goes. {@code JobHandover} uses it to give a group the jobs that only other groups'
 * rows hold, and to save such jobs before their group is deleted. {@link Walks} is unrelated.
 *
 * <p><b>Invariant.</b> Each wanted partition that has not had its turn is in {@link #waiting}, or
 * is paged out and lies in a page that has yet to be read. A partition in {@link #waiting} or
 * {@link #current} stays in memory. So none is missed, although other requests page partitions in
 * and out during the walk.
 *
 * <p>For example, a walk begins with A in memory, and B and C paged out:
 *
 * <ol>
 *   <li>A has its turn. Meanwhile a push pages in B, so no page will list B any more. But every
 *       page-in calls {@link #beforePageIn}, which adds B to {@link #waiting}.
 *   <li>B has its turn, and A is paged out.
 *   <li>Nothing waits, so the walk reads a page, which lists A and C. A's row has a later
 *       <em>epoch</em> than the walk's start, which shows that it was in memory since. So only C is
 *       paged in, and has its turn.
 * </ol>
 *
 * <p>The pages list only partitions with delayed or deferred messages. A partition gets a second
 * turn only if the group seeks in it during the first.
 */
public final class PartitionWalk {
  /** How many idle partitions the walk may add once the queue admits no further page-ins. */
  private static final int SPARE_PARTITIONS = 1_024;

  /** Bounds the estimated work of the turns that run together, and so share commits. */
  private static final int WEIGHT_MAX = 1_024;

  /** The turns that run together; each weighs at least its share of {@link #WEIGHT_MAX}. */
  private static final int TURNS_MAX = 32;

  private static final long RETRY_MICROS = 100_000;

  public interface Turn {
    /**
     * Handles a partition in any number of steps, and then runs {@code done}. If the group has
     * sought forward since the walk began, {@code skippedUntilMicros} is that seek's time, so that
     * a backfill can leave out what the group has skipped; otherwise it is 0.
     */
    void begin(Partition partition, long skippedUntilMicros, Runnable done);
  }

  public final Group group;
  private final Queue queue;

  private final Predicate<Partition> isWanted;
  private final ToLongFunction<Partition> work;

  /** The partitions that wait for their turn, each with its {@code skippedUntilMicros}. */
  private final SequencedMap<Partition, Long> waiting = new LinkedHashMap<>();

  private boolean isCancelled;

  /** The partitions whose turn is under way, each with its {@code skippedUntilMicros}. */
  private final Map<Partition, Long> current = new HashMap<>();

  private long currentWeight; // The estimated work of those turns.

  private boolean isBeginningTurns; // Keeps a turn that ends at once from recursing into run.

  /**
   * The {@code skippedUntilMicros} of all paged-out partitions. After a seek to the end it is
   * {@code Long.MAX_VALUE}, and no more pages are read.
   */
  private long pagedOutSkippedUntilMicros;

  /** The walk reads no page while the queue has more idle partitions than this in memory. */
  private int idleMax = Integer.MAX_VALUE;

  private Predicate<Partition> isWantedIfPagedOut = _ -> false; // Until addPagedOut.

  /** The position after which the next page begins; null when no page is left. */
  private Position after;

  /**
   * Begins a walk over some partitions in memory, which must be run or closed. {@code isWanted} is
   * tested at a partition's turn, and {@code work} estimates that turn, in messages and KiB.
   */
  public PartitionWalk(
      Group group,
      Stream<Partition> inMemory,
      Predicate<Partition> isWanted,
      ToLongFunction<Partition> work) {
    this.group = group;
    this.queue = group.queue;
    this.isWanted = isWanted;
    this.work = work;
    inMemory.forEach(one -> waiting.put(one, 0L));
    IdlePartitions.of(queue).walks.add(this);
  }

  /** Extends a new walk to those of the partitions that are paged out now which pass a filter. */
  public void addPagedOut(Predicate<Partition> filter) {
    if (queue.pagedOut().count() > 0) {
      // A page-out stamps the partition with the queue's epoch. So one that is paged out from now
      // on, as after its turn, fails this test.
      long epoch = PagedQueue.of(queue).beginEpoch();
      isWantedIfPagedOut =
          one ->
              BuiltPartition.rowOf(one).epoch() < epoch && isWanted.test(one) && filter.test(one);
      after = Position.START;
    }
  }

  public boolean isEmpty() {
    return after == null && waiting.keySet().stream().noneMatch(isWanted);
  }

  /**
   * Gives each remaining partition its turn. {@code onProgress} runs after each turn and each page,
   * and {@code then} at the end, also if the group is gone.
   */
  public void run(Turn turn, Runnable onProgress, Runnable then) {
    if (isBeginningTurns) {
      return; // The loop below is on the stack, and goes on by itself.
    }
    onProgress.run();
    Runnable goOn = () -> run(turn, onProgress, then);
    isBeginningTurns = true;
    while (!waiting.isEmpty() && !isOver() && mayBegin(waiting.firstEntry().getKey())) {
      beginNext(turn, goOn);
    }
    isBeginningTurns = false;
    if (current.isEmpty() && !readPage(goOn)) {
      close();
      then.run();
    }
  }

  private boolean mayBegin(Partition partition) {
    return currentWeight + weight(partition) <= WEIGHT_MAX && !current.containsKey(partition);
  }

  private long weight(Partition partition) {
    return Math.clamp(work.applyAsLong(partition), WEIGHT_MAX / TURNS_MAX, WEIGHT_MAX);
  }

  private void beginNext(Turn turn, Runnable goOn) {
    var next = waiting.pollFirstEntry();
    var partition = next.getKey();
    if (partition.isInQueue() && isWanted.test(partition)) {
      long weight = weight(partition);
      current.put(partition, next.getValue());
      currentWeight += weight;
      turn.begin(
          partition,
          next.getValue(),
          () -> {
            current.remove(partition);
            currentWeight -= weight;
            goOn.run();
          });
    }
  }

  /** Tries to page in further partitions, and then runs a task; false at the walk's end. */
  private boolean readPage(Runnable then) {
    if (after == null || isOver() || pagedOutSkippedUntilMicros == Long.MAX_VALUE) {
      return false;
    }
    var idle = IdlePartitions.of(queue);
    // A group that reads a paged-out backlog may keep the queue at its limit of idle partitions
    // indefinitely, so the walk may exceed that limit.
    idleMax =
        idle.hasMemoryForPage()
            ? Integer.MAX_VALUE
            : Math.min(idleMax, idle.idleCount() + SPARE_PARTITIONS);
    if (idle.idleCount() > idleMax) {
      // Raise the limit on each retry, or partitions too large to page out would stall the walk.
      idleMax++;
      idle.retryIn(RETRY_MICROS, then);
    } else {
      // A listing with cursors is cut to the queue's usual page size.
      PagedQueue.of(queue)
          .list(
              new PagedReads.Listing(
                  PagedRows.Order.LAST_DUE, after, Integer.MAX_VALUE, /* withCursors= */ true),
              page -> {
                after = page.next();
                pageIn(page.partitions(), then);
              });
    }
    return true;
  }

  private void pageIn(List<Partition> page, Runnable then) {
    // The lookup calls beforePageIn, which puts these partitions in line for their turns.
    var ids = page.stream().filter(isWantedIfPagedOut).map(one -> one.id).toList();
    if (ids.isEmpty()) {
      then.run();
    } else {
      queue.pagedOut().lookUp(List.of(), ids, then);
    }
  }

  private boolean isOver() {
    return isCancelled || !group.exists();
  }

  /** Lets all partitions of the walk leave memory. */
  public void close() {
    IdlePartitions.of(queue).walks.remove(this);
  }

  void beforePageIn(Partition partition) {
    if (isWantedIfPagedOut.test(partition)) {
      waiting.put(partition, pagedOutSkippedUntilMicros);
    }
  }

  boolean holds(Partition partition) {
    return current.containsKey(partition) || waiting.containsKey(partition);
  }

  /** Tells a queue's walks of a seek in one partition, or for null in all paged-out ones. */
  public static void noteSeek(Group moved, Partition partition, Seek seek) {
    IdlePartitions.of(moved.queue).walks.forEach(walk -> walk.follow(moved, partition, seek));
  }

  private void follow(Group moved, Partition partition, Seek seek) {
    if (moved == group && current.containsKey(partition)) {
      // The cursor's move cancels a backfill, so the partition gets another turn.
      waiting.putIfAbsent(partition, current.get(partition));
    }
    if (moved != group || seek.back()) {
      return;
    }
    if (partition == null) {
      pagedOutSkippedUntilMicros = Math.max(pagedOutSkippedUntilMicros, seek.sinceMicros());
    } else {
      waiting.computeIfPresent(partition, (_, micros) -> Math.max(micros, seek.sinceMicros()));
    }
  }

  /** Skips the partitions whose turn has not begun. */
  public void cancel() {
    isCancelled = true;
  }

  boolean hasBacklog() {
    return !waiting.isEmpty();
  }
}
