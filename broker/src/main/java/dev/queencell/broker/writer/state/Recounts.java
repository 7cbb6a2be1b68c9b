package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.StoredSize;
import dev.queencell.broker.writer.state.PagedOut.Recount;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Finds the {@link PagedSums} that a change of the whole queue has left unknown. Some follow from
 * the others. A <em>recount</em> gets the rest, in steps along the order of last writes: PostgreSQL
 * adds up the partitions whose backlog follows from their own row, and only the other partitions
 * are read with their cursors. A backlog grows with each step, and never exceeds its true value.
 */
public record Recounts(PagedOut paged) {

  private Set<Group> unknownGroups() {
    return paged.recount == null ? new HashSet<>() : new HashSet<>(paged.recount.groups);
  }

  /** The groups that may have a paged-out backlog. */
  private Set<Group> laggingGroups() {
    return paged.groups.keySet().stream()
        .filter(group -> !paged.backlogAfter(group).isEnd())
        .collect(Collectors.toSet());
  }

  /** Searches all partitions for a group's backlog, and counts that backlog again. */
  public void rescan(Group group) {
    paged.of(group).replayAfter = Position.START;
    backlogChanged(group, false);
  }

  /** Follows a change of one group's backlog. A recount of other groups keeps its progress. */
  void backlogChanged(Group group, boolean isKnown) {
    var unknown = unknownGroups();
    paged.sums.resetBacklog();
    if (!isKnown) {
      unknown.add(group);
    } else if (!unknown.remove(group) && !unknown.isEmpty() && !paged.recount.countsBytes) {
      paged.recount.isQueueBacklogOutdated = true;
      return;
    }
    updateSums(unknown, false);
  }

  /** Derives the sums that follow from the known ones, and starts a recount for the others. */
  void updateSums(Set<Group> unknownBacklogs, boolean areBytesUnknown) {
    boolean countsBytes = areBytesUnknown || (paged.recount != null && paged.recount.countsBytes);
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
      wakeSubscribers();
      paged.recount = begin(counted, countsQueueBacklog, countsBytes);
      paged.recountEnd = paged.recountEnd == null ? new CompletableFuture<>() : paged.recountEnd;
      paged.changed();
    } else {
      finish();
    }
  }

  private Recount begin(Set<Group> groups, boolean countsQueueBacklog, boolean countsBytes) {
    var recount = new Recount();
    recount.groups = groups;
    recount.countsQueueBacklog = countsQueueBacklog;
    recount.countsBytes = countsBytes;
    recount.replaying = groups.isEmpty() ? laggingGroups() : groups;
    recount.summable = summable(recount.replaying);
    var concerned = countsQueueBacklog ? laggingGroups() : groups;
    recount.after =
        countsBytes || (countsQueueBacklog && !paged.sums.hasReaderOfAll())
            ? Position.START
            : concerned.stream()
                .map(paged::backlogAfter)
                .min(Comparator.naturalOrder())
                .orElse(Position.END);
    return recount;
  }

  /**
   * Selects the partitions that the last seek of each replaying group has rewound to their
   * beginning. Without such groups, no partition that is read has a backlog.
   */
  private PagedRows.Summable summable(Set<Group> replaying) {
    long beforeEpoch = replaying.isEmpty() && !paged.sums.hasReaderOfAll() ? 0 : paged.epoch;
    long sinceMicros = 0;
    for (var group : replaying) {
      var seek = paged.of(group).lastSeek();
      beforeEpoch = Math.min(beforeEpoch, seek == null ? 0 : seek.epoch());
      sinceMicros = Math.max(sinceMicros, seek == null ? 0 : seek.sinceMicros());
    }
    return new PagedRows.Summable(paged.purgedEpoch, beforeEpoch, sinceMicros);
  }

  /** Adds one step of the recount: a sum, and the partitions that the sum has left out. */
  public void addStep(PagedRows.Sum sum, List<Partition> others) {
    var recount = paged.recount;
    others.forEach(partition -> recount.sums.count(partition, 1));
    others.forEach(paged::noteConsumed);
    var tally =
        new PagedSums.Tally(sum.partitions(), sum.partitions(), sum.messages(), 0, sum.bytes());
    recount.sums.addUnread(tally, recount.replaying);
    recount.after = sum.next();
    if (sum.next().isEnd()) {
      publish(recount);
    } else {
      publishProgress(recount);
    }
  }

  private void publishProgress(Recount recount) {
    var sums = paged.sums;
    for (var group : recount.groups) {
      var backlog =
          sums.backlogByGroup.merge(group, recount.sums.backlogOf(group), PagedSums.Tally::max);
      sums.backlog = sums.backlog.max(backlog);
    }
    if (!recount.isQueueBacklogOutdated) {
      sums.backlog = sums.backlog.max(recount.sums.backlog);
    }
    paged.queue.size.readersChanged();
  }

  /** Wakes the pops that wait for a recount which is about to end or be replaced. */
  private void wakeSubscribers() {
    unknownGroups().forEach(group -> group.consumers.touch(null));
  }

  private void publish(Recount recount) {
    var sums = paged.sums;
    recount.groups.forEach(group -> sums.backlogByGroup.put(group, recount.sums.backlogOf(group)));
    if (recount.countsBytes) {
      sums.stored = sums.stored.withBytes(recount.sums.stored.bytes());
    }
    if (recount.isQueueBacklogOutdated) {
      updateSums(Set.of(), false);
    } else {
      sums.backlog = recount.countsQueueBacklog ? recount.sums.backlog : sums.backlog;
      finish();
    }
  }

  void finish() {
    if (paged.recountEnd != null) {
      paged.recountEnd.complete(null);
    }
    paged.recountEnd = null;
    wakeSubscribers();
    paged.recount = null;
    paged.queue.size.readersChanged();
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

  /** Forgets a deleted group. */
  void forget(Group group) {
    if (paged.recount != null) {
      paged.recount.sums.remove(group);
    }
  }
}
