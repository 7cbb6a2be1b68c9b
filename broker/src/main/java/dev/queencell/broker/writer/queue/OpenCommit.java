package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The database commit that the writer is currently filling: its rows, its timestamp, the changed
 * partitions and cursors, and the commands that get their response once it is durable. One object
 * serves all commits of a term. {@link #beginNext} and {@link #stamp} open one. To close it, the
 * writer turns the new messages of the {@link #appendedTo} partitions into segments, adds the
 * changed cursors, calls {@link #addPartitionAndQueueRows}, sends the {@link #rows}, and empties
 * the public collections.
 *
 * <p>Updating a row costs more than storing a message, so most pushes leave their partition's row
 * as it is. Every few seconds, {@link #checkpoint(int)} updates such rows, some in each commit.
 */
public final class OpenCommit {
  /** About the most bytes of stored messages that one commit writes again, as for dead letters. */
  public static final long COPIED_BYTES_MAX = 1024 * 1024;

  /**
   * Open messages that one commit expires, or ends for a seek or a purge; a purge counts the
   * cursors that it moves too. Each is a row, and all tenants wait for that commit.
   */
  public static final int OPEN_MESSAGES_MAX = 2_000;

  /** About what a row takes beside its values, with its index. */
  private static final int ROW_BYTES = 128;

  private long copiedBytes; // Of stored messages that the commit files as dead letters, or moves.

  int messagesAppended;

  /** Tenants with a lagging consumer, whose pops and acks cut the wait between commits short. */
  public final Set<UUID> laggingTenants = new HashSet<>();

  public final List<Command> responses = new ArrayList<>();

  /** The partitions with new messages, which are buffered in an {@link OpenSegment}. */
  public final List<Partition> appendedTo = new ArrayList<>();

  /** The new partitions. Retention must learn of those that get no message, to remove them. */
  public final List<Partition> created = new ArrayList<>();

  /** Each adds a queue's <em>summary</em>, the row about its partitions outside memory. */
  private final Map<Queue, Consumer<Commit>> queueRows = new LinkedHashMap<>();

  private final Disk disk; // Tracks each tenant's writes, to decide who may grow as the disk fills.
  private final IdMint mint; // Generates message ids.
  private final Executor later;

  private final CursorWrites cursors;
  private final List<Partition> checkpointDue = new ArrayList<>(); // Outlasts commits.
  private final Set<Partition> contentsChanged = new LinkedHashSet<>(); // For this commit.
  private Commit rows = new Commit();
  private long nowMicros;
  private Timeline timeline = Timeline.STEADY;

  public OpenCommit(Executor later, IdMint mint, CursorWrites cursors, Disk disk) {
    this.disk = disk;
    this.mint = mint;
    this.cursors = cursors;
    this.later = later;
  }

  public Commit rows() {
    return rows;
  }

  public void countDiskUse(UUID tenant, long bytes) {
    disk.wrote(tenant, ROW_BYTES + bytes);
  }

  public void countCopiedBytes(long bytes) {
    copiedBytes += bytes;
  }

  /** Adds a statement on rows that the writer does not keep in memory. */
  public void change(Statements statements, String name, Object... parameters) {
    rows.changes.add(session -> new Tx(session, statements).change(name, parameters));
  }

  /** The time of all decisions of the commit, and the creation time of its messages. */
  public long nowMicros() {
    return nowMicros;
  }

  /** Runs a task with a later commit, when others have had their turn. */
  public void later(Runnable task) {
    later.execute(task);
  }

  /** How broker time relates to the wall clock, as of {@link #nowMicros}. */
  public Timeline timeline() {
    return timeline;
  }

  public long wallMicros() {
    return timeline.wallMicros(nowMicros);
  }

  /** Takes a timestamp that is greater than all earlier timestamps. */
  public void stamp(WriterClock clock, long nanoTime) {
    var stamp = clock.stamp(nanoTime);
    timeline = stamp.clock().timeline();
    nowMicros = stamp.micros();
  }

  /** A new message id that carries its request's tag, so that a retry finds the message. */
  public UUID mintId(PushTag tag) {
    return mint.next(nowMicros, tag);
  }

  public UUID mintId() {
    return mint.next(nowMicros);
  }

  public void respondWhenDurable(Command command) {
    responses.add(command);
  }

  /** Marks a cursor as changed: the commit stores it as it stands at closing. */
  void dirty(GroupCursor cursor) {
    cursor.partition.countCleanupFrom(nowMicros);
    cursors.markDirty(cursor);
  }

  /** Hands a cursor's row, if it has one, to a cursor of the other kind, which rewrites it. */
  public void replace(GroupCursor old, GroupCursor next) {
    cursors.replace(rows, old, next);
  }

  /** Marks a partition as changed: this commit writes its row, without awaiting a checkpoint. */
  public void contentsChanged(Partition partition) {
    contentsChanged.add(partition);
  }

  public boolean willWrite(Partition partition) {
    return !contentsChanged.isEmpty() && contentsChanged.contains(partition);
  }

  /** Adds the rows (offsets and sizes) of the changed partitions, and the queues' summaries. */
  public void addPartitionAndQueueRows() {
    for (var partition : contentsChanged) {
      partition.queue.activity.recheckWork(partition);
      rows.contents(partition.id, partition.contents());
    }
    contentsChanged.clear();
    queueRows.values().forEach(adding -> adding.accept(rows));
    queueRows.clear();
  }

  /** Has a queue's summary added once, when the commit closes, however often it changes before. */
  public void addWhenClosing(Queue queue, Consumer<Commit> adding) {
    queueRows.putIfAbsent(queue, adding);
  }

  /** Marks a partition for the next checkpoint: its row lags its segments, as after an append. */
  public void markForCheckpoint(Partition partition) {
    if (partition.state == Partition.State.CURRENT) {
      partition.state = Partition.State.CHECKPOINT_DUE;
      checkpointDue.add(partition);
    }
  }

  public boolean hasLaggingRows() {
    return !checkpointDue.isEmpty() || cursors.isCheckpointDue();
  }

  /**
   * Adds up to {@code rowsOfEach} partitions and as many cursors to the checkpoint; true when none
   * is left. For each segment of the commit two more partitions are added, so that the checkpoint
   * outpaces the appends.
   */
  public boolean checkpoint(int rowsOfEach) {
    int rowsMax = rowsOfEach + 2 * rows.segmentCount();
    boolean all = checkpointDue.size() <= rowsMax;
    var some = all ? checkpointDue : checkpointDue.subList(0, rowsMax);
    for (var partition : some) {
      partition.state = Partition.State.CURRENT;
      if (!willWrite(partition)) { // Otherwise the closing commit adds the row.
        rows.contents(partition.id, partition.contents());
      }
    }
    some.clear(); // Removes them from checkpointDue, of which this is a view.
    return cursors.checkpoint(rows, rowsOfEach) && all;
  }

  public void writeCursorRows(UUID tenant) {
    cursors.checkpoint(rows, queue -> queue.tenant().equals(tenant));
  }

  /** Adds the checkpoint of some queues now, before their cursors are discarded. */
  public void writeLaggingRows(Set<Queue> leaving) {
    cursors.checkpoint(rows, leaving::contains);
    for (var partition : checkpointDue) {
      if (leaving.contains(partition.queue)) {
        contentsChanged(partition);
      }
    }
    checkpointDue.removeIf(partition -> leaving.contains(partition.queue));
  }

  /** Brings the rows of a partition's cursors up to date now, before they leave memory. */
  public void writeCursorRows(Partition partition) {
    for (var cursor : partition.cursors()) {
      cursors.writeNow(rows, cursor);
    }
  }

  public void dropDetached() {
    checkpointDue.removeIf(Partition::isDetached);
  }

  public void cancelCheckpoint(Partition partition) {
    if (partition.state == Partition.State.CHECKPOINT_DUE) {
      checkpointDue.remove(partition);
    }
  }

  public void drop(Queue queue) {
    cursors.drop(queue);
    queueRows.remove(queue);
    checkpointDue.removeIf(partition -> partition.queue == queue);
  }

  public void beginNext() {
    rows = new Commit();
    messagesAppended = 0;
    copiedBytes = 0;
  }

  public long copiedBytes() {
    return copiedBytes;
  }

  public int messagesAppended() {
    return messagesAppended;
  }
}
