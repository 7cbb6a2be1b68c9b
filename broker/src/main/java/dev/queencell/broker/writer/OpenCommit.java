package dev.queencell.broker.writer;

import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.journal.Commit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The commit that is being filled: its rows, the time of its messages, what of the memory is to be
 * written with it, and who is answered once it is durable. Used by the writer's thread.
 */
final class OpenCommit {
  private static final int CHECKPOINT_ROWS_MAX = 10_000;

  final Sealing sealing;

  /** Messages that it appends. */
  int messagesAppended;

  /** Tenants with a consumer in it that falls behind. */
  final Set<UUID> behind = new HashSet<>();

  /** Runs something with a later commit, when others have had their turn. */
  final Executor later;

  final List<Work> answers = new ArrayList<>();
  private final IdMint mint;

  private final List<GroupCursor> dirtyCursors = new ArrayList<>();
  private final List<Partition> checkpointDue = new ArrayList<>();
  private final List<Partition> contentsChanged = new ArrayList<>();
  private Commit rows = new Commit();
  private long createdAtMicros;

  OpenCommit(Sealing sealing, Executor later, IdMint mint) {
    this.mint = mint;
    this.sealing = sealing;
    this.later = later;
  }

  Commit rows() {
    return rows;
  }

  /** The time of the messages that it appends. */
  long createdAtMicros() {
    return createdAtMicros;
  }

  void stamp(long micros) {
    createdAtMicros = micros;
  }

  UUID mint() {
    return mint.next(createdAtMicros);
  }

  /** Puts work aside until the commit is durable. */
  void answer(Work work) {
    answers.add(work);
  }

  /** Notes that the commit answers a consumer of the group, who may be falling behind. */
  void serves(Group group) {
    if (group.behind) {
      behind.add(group.queue.key.tenant());
    }
  }

  /** Writes a cursor as it is when the commit is closed. */
  void dirty(GroupCursor cursor) {
    cursor.partition.usedAtSeconds = (int) (createdAtMicros / 1_000_000);

    if (!cursor.dirty) {
      cursor.dirty = true;
      dirtyCursors.add(cursor);
    }
  }

  /** Adds the rows of the changed cursors, and reports the partition of each. */
  void closeCursors(long nanoTime, Consumer<Partition> changed) {
    for (var cursor : dirtyCursors) {
      cursor.dirty = false;
      cursor.nextRevision();
      cursor.write(rows, nanoTime);
      changed.accept(cursor.partition);
    }
    dirtyCursors.clear();
  }

  /** Writes a partition's row. */
  void contentsChanged(Partition partition) {
    if (!partition.contentsChanged) {
      partition.contentsChanged = true;
      contentsChanged.add(partition);
    }
  }

  void closeContents() {
    for (var partition : contentsChanged) {
      partition.contentsChanged = false;
      rows.contents(partition.id, partition.contents());
    }
    contentsChanged.clear();
  }

  /** The partition's stored next offset is behind what its segments say. */
  void checkpointDue(Partition partition) {
    if (!partition.checkpointDue) {
      partition.checkpointDue = true;
      checkpointDue.add(partition);
    }
  }

  boolean isCheckpointDue() {
    return !checkpointDue.isEmpty();
  }

  /** Takes partitions into the checkpoint, up to a number; true when these were all. */
  boolean checkpoint() {
    boolean all = checkpointDue.size() <= CHECKPOINT_ROWS_MAX;
    var some = all ? checkpointDue : checkpointDue.subList(0, CHECKPOINT_ROWS_MAX);
    for (var partition : some) {
      partition.checkpointDue = false;
      if (!partition.contentsChanged) {
        rows.contents(partition.id, partition.contents());
      }
    }
    some.clear();
    return all;
  }

  /** A partition is going: its row is not written any more. */
  void drop(Partition partition) {
    if (partition.checkpointDue) {
      checkpointDue.remove(partition);
    }
  }

  /** A queue is going: nothing of it may be written any more. */
  void drop(Queue queue) {
    checkpointDue.removeIf(partition -> partition.queue == queue);
  }

  /** Begins the next commit. */
  void begin() {
    rows = new Commit();
    messagesAppended = 0;
  }
}
