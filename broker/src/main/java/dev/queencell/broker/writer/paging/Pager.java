package dev.queencell.broker.writer.paging;

import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import dev.queencell.broker.writer.tenant.Tenant;
import dev.queencell.broker.writer.tenant.Tenants;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Moves partitions between memory and PostgreSQL, so that a queue's heap does not depend on its
 * number of partitions. At the end of each pass of the writer's loop, it visits the queues that are
 * marked for it: it pages idle partitions out, and starts the queue's next read on the reader
 * thread.
 *
 * <p>A queue has one such read at a time, and pages nothing out meanwhile. A read begins when all
 * earlier commits are durable. So a partition that it finds paged out still is when it ends, and a
 * name that it does not find is new. The partitions that {@code waitingCommands} name (a tenant's
 * commands that wait for any read) stay in memory.
 */
public record Pager(
    OpenCommit commit,
    PagedQueues all,
    QueueDirectory directory,
    Tenants tenants,
    RetentionSchedule retention,
    PageOut pageOut,
    Lookups lookups,
    Walks walks,
    DelayWalks delays,
    Function<UUID, Stream<Command>> waitingCommands) {
  /** The partitions and cursors that one commit pages out, beyond some for each of its segments. */
  private static final int COMMIT_ROWS = 512;

  private static final int ROWS_PER_SEGMENT = 2; // So page-outs keep up with pushes.
  private static final long STEP_PAUSE_MICROS = 10_000; // Before a timed page-out.

  /** The wait for retention or consumers to catch up, or for a tenant to be served again. */
  private static final long RETRY_MICROS = 100_000;

  public boolean isDue() {
    return !all.due.isEmpty();
  }

  /** Call this when a pass has served its pops, before its commit closes. */
  public void pageInAndOut() {
    int rowsLeft = COMMIT_ROWS + ROWS_PER_SEGMENT * commit.rows().segmentCount();
    while (isDue()) {
      var queue = all.due.getFirst();
      if (!PagedQueue.of(queue).reads.isUnderWay) { // Else the read's end marks the queue again.
        rowsLeft -= visit(queue, rowsLeft);
      }
      all.due.remove(queue); // Only now, or the visit's own changes would mark it for ever.
    }
    lookups.startSharedRead();
  }

  /** When the pager next needs a queue's tenant in memory; {@code Long.MAX_VALUE} for never. */
  public long wakeMicros(Queue queue) {
    var paged = PagedQueue.of(queue);
    if (paged.isCounting() || paged.hasOutdatedRows()) {
      return 0;
    }
    long dueMicros = paged.hasDeferred() ? paged.dueMicros() : Long.MAX_VALUE;
    return Math.min(dueMicros, paged.expiryMicros(retention));
  }

  /** Pages out what is due, and starts a read or sets a wakeup; returns the rows paged out. */
  private int visit(Queue queue, int rowsMax) {
    var tenant = queue.tenant();
    long now = commit.nowMicros();
    boolean isDeletedOrUnloaded = directory.find(tenant, queue.id) != queue;
    if (isDeletedOrUnloaded) {
      endWaits(queue);
      return 0;
    }
    // A tenant that is to be unloaded or moved gets only the reads that its requests wait for.
    boolean isLoaded = tenants.state(tenant) == Tenant.State.LOADED && !tenants.isMoving(tenant);
    // A task that holds partitions, such as a backfill, goes on paging in meanwhile, so the
    // partitions that it has finished must be able to leave.
    boolean pagesOut = isLoaded || queue.activity.hasWalkUnderWay();
    int rows = 0;
    if (pagesOut && rowsMax > 0 && IdlePartitions.of(queue).dueMicros() <= now) {
      rows =
          pageOut.step(
              queue, lookups.namedBy(waitingCommands.apply(tenant), queue)::contains, rowsMax);
      walks.tidyLoadIndex(queue);
    }
    if (pagesOut && rows >= rowsMax && queue.activity.isOverfull()) {
      // One read may page in more than one commit pages out, so the next commit pages out first.
      commit.later(queue.activity::wakePager);
    } else if (!startRead(queue, isLoaded)) {
      long readAt = Math.min(PagedQueue.of(queue).expiryMicros(retention), delays.dueMicros(queue));
      long pageOutAt = Math.max(IdlePartitions.of(queue).dueMicros(), now + STEP_PAUSE_MICROS);
      // A read that is due and has not started is held back by something, so it is tried again.
      long due = Math.min(pageOutAt, readAt > now ? readAt : now + RETRY_MICROS);
      IdlePartitions.of(queue).wakeAt(isLoaded ? due : now + RETRY_MICROS);
    }
    return rows;
  }

  /** Starts a read, or returns false. The kinds take turns, and lookups get every second one. */
  private boolean startRead(Queue queue, boolean isLoaded) {
    if (!queue.pagedOut().hasBegun()) {
      return false;
    }
    PagedQueue.of(queue).forgetGroupsThatReadNone();
    List<Predicate<Queue>> kinds =
        List.of(
            walks::readForListing,
            one -> walks.readForLaps(one, isLoaded),
            one -> isLoaded && delays.pageInNextDue(one),
            one -> isLoaded && delays.pageInOutdated(one),
            one -> isLoaded && delays.pageInUndeferred(one),
            one -> delays.pageInDue(one, isLoaded),
            one -> (isLoaded || one.activity.hasWalkUnderWay()) && walks.readForRecount(one),
            one -> isLoaded && walks.readForRetention(one));
    int turn = PagedQueue.of(queue).reads.turn++;
    if (turn % 2 == 0 && lookups.start(queue)) {
      return true;
    }
    for (int i = 0; i < kinds.size(); i++) {
      if (kinds.get(Math.floorMod(turn / 2 + i, kinds.size())).test(queue)) {
        return true;
      }
    }
    return lookups.start(queue);
  }

  /** Resumes the requests that wait for a deleted queue; they find no partition. */
  private void endWaits(Queue queue) {
    var reads = PagedQueue.of(queue).reads;
    if (queue.pagedOut().hasBegun()) {
      reads.lookups.forEach(lookup -> commit.later(lookup.then()));
      reads.lookups.clear();
      reads.listings.forEach(
          listing -> commit.later(() -> listing.then().accept(PagedReads.Page.EMPTY)));
      reads.listings.clear();
    }
  }
}
