package dev.queencell.broker.retention;

import dev.queencell.broker.writer.EntryRemoval;
import dev.queencell.broker.writer.RetentionDue;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;

/**
 * Deletes what queues, groups and partitions that are gone have left behind, in steps of a bounded
 * number of rows. What is left to do is what the database still lists, so that a restart resumes by
 * looking; only how far the partitions of a queue have been walked is remembered here. Used by
 * retention's thread.
 */
public final class Reclaimer {
  /** Partitions that one step looks at. */
  private static final int PARTITIONS_MAX = 1_000;

  private final int batchSize;

  /** Runs a removal on the writer, which alone changes entries. */
  private final Consumer<EntryRemoval> writer;

  private final Walk queueWalk = new Walk();
  private final Walk groupWalk = new Walk();
  private long partitionsDoneTo;

  /** How far the partitions of a queue have been walked for one that is gone. */
  private static final class Walk {
    private long id;
    private String name = "";

    /**
     * Where it goes on; at the beginning when it was for another, whose turn it is not any more.
     */
    String from(long goneId) {
      if (id != goneId) {
        id = goneId;
        name = "";
      }
      return name;
    }

    /** Goes on behind some partitions; false when these were the last. */
    boolean goesOn(List<ReclaimStore.Named> partitions) {
      boolean more = partitions.size() == PARTITIONS_MAX;
      name = more ? partitions.getLast().name() : "";
      return more;
    }
  }

  public Reclaimer(int batchSize, Consumer<EntryRemoval> writer) {
    this.writer = writer;
    this.batchSize = batchSize;
  }

  /** Takes one step; false when nothing is left. */
  public boolean step(Connection session) throws SQLException {
    var store = new ReclaimStore(session);
    var queue = store.queue();
    if (queue.isPresent()) {
      stepOfQueue(store, queue.get());
      return true;
    }
    var group = store.group();
    if (group.isPresent()) {
      stepOfGroup(store, group.get());
      return true;
    }
    return stepOfPartitions(store, new RetentionStore(session));
  }

  private void stepOfQueue(ReclaimStore store, long queueId) throws SQLException {
    if (store.deleteUnder(queueId, batchSize) == batchSize) {
      return;
    }
    var partitions = store.partitions(queueId, queueWalk.from(queueId), PARTITIONS_MAX);
    store.deletePartitions(partitions);
    if (!queueWalk.goesOn(partitions)) {
      store.queueDone(queueId);
    }
  }

  private void stepOfGroup(ReclaimStore store, ReclaimStore.GoneGroup group) throws SQLException {
    var partitions = store.partitions(group.queueId(), groupWalk.from(group.id()), PARTITIONS_MAX);
    store.deleteCursors(group, partitions);
    if (!groupWalk.goesOn(partitions)) {
      store.groupDone(group);
    }
  }

  private boolean stepOfPartitions(ReclaimStore store, RetentionStore segments)
      throws SQLException {
    var ids = store.gonePartitions(partitionsDoneTo, PARTITIONS_MAX);
    if (ids.isEmpty()) {
      partitionsDoneTo = 0;
      return false;
    }
    var state = store.streamState(ids);
    if (!state.isEmpty()) {
      writer.accept(new EntryRemoval(state));
      return true;
    }
    var starts =
        ids.stream().map(id -> new RetentionDue.Start(id, Long.MAX_VALUE, (short) 0)).toList();
    if (segments.sweep(starts, batchSize) < batchSize && store.deleteOf(ids, batchSize)) {
      store.partitionsDone(ids);
      partitionsDoneTo = ids.getLast();
    }
    return true;
  }
}
