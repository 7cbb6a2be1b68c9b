package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.StoredSize;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

/**
 * Knows which of a queue's {@link PagedSums} are unknown after changes of the whole queue. It
 * derives those that follow from the others, and keeps one {@link Recount} for the rest.
 */
public final class Recounts {
  private final Queue queue;
  private final PagedOut paged;
  private Recount recount;
  private CompletableFuture<Void> recountEnd;

  Recounts(Queue queue, PagedOut paged) {
    this.queue = queue;
    this.paged = paged;
  }

  /** The recount that is under way, or null. */
  public Recount current() {
    return recount;
  }

  /** Completes when all sums are known again; null while they are. */
  public Future<Void> end() {
    return recountEnd;
  }

  /** The same future if a group's backlog is unknown; else null. */
  public Future<Void> end(Group group) {
    return isUnknown(group) ? recountEnd : null;
  }

  /** Whether a group's backlog is unknown until the recount ends. */
  public boolean isUnknown(Group group) {
    return recount != null && recount.groups.contains(group);
  }

  private Set<Group> unknownGroups() {
    return recount == null ? new HashSet<>() : new HashSet<>(recount.groups);
  }

  /** The groups that may have a paged-out backlog. */
  Set<Group> laggingGroups() {
    return paged.groups.keySet().stream()
        .filter(group -> !paged.backlogAfter(group).isEnd())
        .collect(Collectors.toSet());
  }

  /** Searches all partitions for a group's backlog, and counts that backlog again. */
  public void rescan(Group group) {
    paged.of(group).backlogAfter = Position.START;
    backlogChanged(group, false);
  }

  /** Follows a change of one group's backlog. A recount of other groups keeps its progress. */
  void backlogChanged(Group group, boolean isKnown) {
    var unknown = unknownGroups();
    if (!isKnown) {
      unknown.add(group);
    } else if (!unknown.remove(group) && !unknown.isEmpty() && !recount.countsBytes) {
      recount.isQueueBacklogOutdated = true;
      return;
    }
    updateSums(unknown, false);
  }

  /** Derives the sums that follow from the known ones, and starts a recount for the others. */
  void updateSums(Set<Group> unknownBacklogs, boolean areBytesUnknown) {
    boolean countsBytes = areBytesUnknown || (recount != null && recount.countsBytes);
    var counted = new HashSet<Group>();
    for (var group : countsBytes ? paged.groups.keySet() : unknownBacklogs) {
      if (paged.backlogAfter(group).isEnd()) {
        paged.sums.backlogByGroup.remove(group);
      } else {
        counted.add(group);
      }
    }
    boolean countsQueueBacklog = countsBytes || !paged.sums.deriveBacklog(counted);
    // The new epoch discards a read for the former recount.
    paged.epoch++;
    if (countsQueueBacklog || !counted.isEmpty()) {
      recount = new Recount(paged, counted, countsQueueBacklog, countsBytes);
      recountEnd = recountEnd == null ? new CompletableFuture<>() : recountEnd;
      paged.changed();
    } else {
      finish();
    }
  }

  /** Adds one step of the recount: a sum, and the partitions that the sum has left out. */
  public void addStep(PagedRows.Sum sum, List<Partition> others) {
    others.forEach(partition -> recount.sums.count(partition, 1));
    others.forEach(paged::noteConsumed);
    recount.advance(sum);
    if (sum.next().isEnd()) {
      recount.publish(paged.sums);
      if (recount.isQueueBacklogOutdated) {
        updateSums(Set.of(), false);
      } else {
        finish();
      }
    }
  }

  void finish() {
    if (recountEnd != null) {
      recountEnd.complete(null);
    }
    recountEnd = null;
    recount = null;
    queue.size.readersChanged();
    paged.changed();
  }

  /** Follows new options by which the stored bytes are estimated. */
  void resize(StoredSize before, StoredSize now) {
    if (now.equals(before)) {
      return;
    }
    if (!before.ignoresSpan(paged.spanMicrosMax) || !now.ignoresSpan(paged.spanMicrosMax)) {
      updateSums(unknownGroups(), true);
      return;
    }
    var stored = paged.sums.stored;
    long moreBytes =
        now.overheadBytes(stored.segments(), stored.messages(), 0)
            - before.overheadBytes(stored.segments(), stored.messages(), 0);
    if (moreBytes != 0) {
      paged.sums.stored = stored.withBytes(stored.bytes() + moreBytes);
      var unknown = unknownGroups();
      unknown.addAll(laggingGroups());
      updateSums(unknown, false);
    }
  }

  /** Follows a partition that is paged out (1) or in (-1). */
  void follow(Partition partition, int sign) {
    if (recount != null) {
      recount.follow(partition, sign);
    }
  }

  /** Forgets a deleted group. */
  void forget(Group group) {
    if (recount != null) {
      recount.sums.remove(group);
    }
  }
}
