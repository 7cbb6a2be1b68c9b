package dev.queencell.broker.writer;

import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.PushTag;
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

  final Encryption encryption;

  /** The number of messages that the commit appends. */
  int messagesAppended;

  /** Tenants for which the commit answers a lagging consumer. */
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

  OpenCommit(Encryption encryption, Executor later, IdMint mint) {
    this.mint = mint;
    this.encryption = encryption;
    this.later = later;
  }

  Commit rows() {
    return rows;
  }

  /** The creation time of the commit's messages. */
  long createdAtMicros() {
    return createdAtMicros;
  }

  void stamp(long micros) {
    createdAtMicros = micros;
  }

  UUID mint(PushTag tag) {
    return mint.next(createdAtMicros, tag);
  }

  UUID mint() {
    return mint.next(createdAtMicros);
  }

  /** Answers a work once the commit is durable. */
  void answer(Work work) {
    answers.add(work);
  }

  /** Notes that the commit answers a consumer of the group, who may be falling behind. */
  void serves(Group group) {
    if (group.behind) {
      behind.add(group.queue.key.tenant());
    }
  }

  /** Marks a cursor as changed: its row is written as it stands when the commit closes. */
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

  /** Marks a partition as changed: the commit writes its row. */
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

  /** Marks a partition for the next checkpoint: its row lags its segments. */
  void checkpointDue(Partition partition) {
    if (!partition.checkpointDue) {
      partition.checkpointDue = true;
      checkpointDue.add(partition);
    }
  }

  boolean isCheckpointDue() {
    return !checkpointDue.isEmpty();
  }

  /** Adds a bounded number of partitions to the checkpoint; true when none is left. */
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

  /** Takes a deleted partition out of the next checkpoint. */
  void drop(Partition partition) {
    if (partition.checkpointDue) {
      checkpointDue.remove(partition);
    }
  }

  /** Takes a deleted queue's partitions out of the next checkpoint. */
  void drop(Queue queue) {
    checkpointDue.removeIf(partition -> partition.queue == queue);
  }

  /** Begins the next commit. */
  void begin() {
    rows = new Commit();
    messagesAppended = 0;
  }
}
