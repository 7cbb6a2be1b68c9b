package dev.queencell.broker.writer.state;

/**
 * Read-only totals of a queue's paged-out (database-only) partitions: the stored messages and
 * bytes, and the backlog of the queue and of each consumer group.
 */
public interface PagedTotals {
  /**
   * Counts the open messages in a paged-out backlog: those that are tracked one by one, such as
   * delayed jobs and retries. None of them is leased.
   *
   * @param waiting the messages that were not due when their partition was paged out
   * @param waitingPartitions the partitions whose whole backlog waits
   * @param bytes the size of a group's rows; like {@code messages}, not kept for the backlog of a
   *     queue
   */
  record Open(long messages, long waiting, long waitingPartitions, long bytes) {
    public static final Open NONE = new Open(0, 0, 0, 0);

    public Open plus(Open more, int sign) {
      if (more.messages == 0) {
        return this;
      }
      return messages + sign * more.messages <= 0
          ? NONE
          : new Open(
              messages + sign * more.messages,
              Math.max(0, waiting + sign * more.waiting),
              Math.max(0, waitingPartitions + sign * more.waitingPartitions),
              Math.max(0, bytes + sign * more.bytes));
    }

    public void save(StateOutput out) {
      out.number(messages).number(waiting).number(waitingPartitions).number(bytes);
    }

    public static Open restore(StateInput in) {
      return new Open(in.number(), in.number(), in.number(), in.number());
    }
  }

  /**
   * A count of some partitions, and of their messages, segments and bytes.
   *
   * @param filled the partitions that have some of those messages
   * @param bytes as they count towards the storage quota
   */
  record Tally(long partitions, long filled, long messages, long segments, long bytes, Open open) {
    public static final Tally NONE = new Tally(0, 0, 0, 0, 0);

    public Tally(long partitions, long filled, long messages, long segments, long bytes) {
      this(partitions, filled, messages, segments, bytes, Open.NONE);
    }

    /** The messages of a backlog that don't wait. */
    public long ready() {
      return Math.max(0, messages - open.waiting);
    }

    public long readyPartitions() {
      return Math.max(0, partitions - open.waitingPartitions);
    }

    /** A recount also subtracts from tallies that it does not use, which stop at 0. */
    public Tally plus(Tally more, int sign) {
      return new Tally(
          Math.max(0, partitions + sign * more.partitions),
          Math.max(0, filled + sign * more.filled),
          Math.max(0, messages + sign * more.messages),
          Math.max(0, segments + sign * more.segments),
          Math.max(0, bytes + sign * more.bytes),
          open.plus(more.open, sign));
    }

    /** The backlog of a reader that has completed none of the messages. */
    public Tally unread() {
      return new Tally(filled, filled, messages, 0, bytes);
    }

    public Tally withPartitions(long other) {
      return new Tally(other, filled, messages, segments, bytes, open);
    }

    public Tally withBytes(long other) {
      return new Tally(partitions, filled, messages, segments, other, open);
    }

    public Tally with(Open other) {
      return new Tally(partitions, filled, messages, segments, bytes, other);
    }

    public void save(StateOutput out) {
      out.number(partitions).number(filled).number(messages).number(segments).number(bytes);
    }

    public static Tally restore(StateInput in) {
      return new Tally(in.number(), in.number(), in.number(), in.number(), in.number());
    }
  }

  Tally stored();

  /** Of each partition's slowest group; all messages where no group reads. */
  Tally backlog();

  /** The partitions that a group reads; none for null. */
  Tally readBy(Group group);

  Tally backlogOf(Group group);

  /** A group's backlog, with all messages of the partitions that the group does not read. */
  Tally depthOf(Group group);

  /** The stored messages, in segments or as copies. */
  long retained();

  /** The messages that are stored only as the copies of deferred messages. */
  long outliving();

  /** What the deferred messages count towards the storage quota. */
  long deferredBytes();
}
