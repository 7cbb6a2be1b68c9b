package dev.queencell.broker.writer.queue;

/**
 * Read-only totals of a queue's paged-out partitions, which exist only as database rows. A queue's
 * depth, lag and storage are these totals plus those of its partitions in memory, so reporting them
 * needs no read. The package {@code paging} keeps them: it adds a partition that is paged out, and
 * subtracts one that comes back.
 *
 * <p>There are two kinds of totals, both as a {@link Tally}: what is <em>stored</em>, and the
 * <em>backlog</em>, which is what a consumer group has yet to complete. While {@link
 * PagedOut#isCounting}, the backlogs are only upper bounds.
 */
public interface PagedTotals {
  /**
   * The part of a backlog that is tracked message by message, each in a row of its own, such as
   * delayed jobs and retries. None of these open messages is leased, since a lease keeps its
   * partition in memory. In the backlog of a whole queue, only the two counts of what waits are
   * meaningful.
   *
   * @param messages all open messages
   * @param waiting those that were not due yet when their partition was paged out
   * @param waitingPartitions the partitions whose whole backlog consists of waiting messages
   * @param bytes what the rows count towards the storage quota
   */
  record Open(long messages, long waiting, long waitingPartitions, long bytes) {
    public static final Open NONE = new Open(0, 0, 0, 0);

    /**
     * Adds (sign 1) or subtracts (-1) another count. Without messages, the result is {@link #NONE}.
     */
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
   * A count of some partitions and of messages in them: either all that they store, or a backlog.
   *
   * @param partitions the partitions counted; for a backlog, only those that have one
   * @param filled those of them that have at least one of the messages
   * @param segments the stored batches that hold the messages; 0 for a backlog
   * @param bytes what the messages count towards the storage quota; for a backlog, estimated from
   *     its share of each partition's messages
   * @param open the open messages among those of a backlog
   */
  record Tally(long partitions, long filled, long messages, long segments, long bytes, Open open) {
    public static final Tally NONE = new Tally(0, 0, 0, 0, 0);

    public Tally(long partitions, long filled, long messages, long segments, long bytes) {
      this(partitions, filled, messages, segments, bytes, Open.NONE);
    }

    /** The messages of a backlog that are not known to wait for a delay or a retry. */
    public long ready() {
      return Math.max(0, messages - open.waiting);
    }

    /** The partitions of a backlog that have a {@link #ready} message. */
    public long readyPartitions() {
      return Math.max(0, partitions - open.waitingPartitions);
    }

    /**
     * Adds (sign 1) or subtracts (-1) another tally. Each count stops at 0, because a recount fills
     * only the counts that it needs, but subtracts a returning partition from all of them.
     */
    public Tally plus(Tally more, int sign) {
      return new Tally(
          Math.max(0, partitions + sign * more.partitions),
          Math.max(0, filled + sign * more.filled),
          Math.max(0, messages + sign * more.messages),
          Math.max(0, segments + sign * more.segments),
          Math.max(0, bytes + sign * more.bytes),
          open.plus(more.open, sign));
    }

    /**
     * Turns a tally of stored messages into the backlog of a group that has completed none of them.
     */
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

    /** Reads what {@link #save} has written, which leaves out {@link #open}. */
    public static Tally restore(StateInput in) {
      return new Tally(in.number(), in.number(), in.number(), in.number(), in.number());
    }
  }

  /** All paged-out partitions, and the messages in their segments. */
  Tally stored();

  /**
   * The queue's backlog: in each partition that of the slowest group, or all messages if no group
   * reads the partition.
   */
  Tally backlog();

  /**
   * The part of {@link #stored} in the partitions that a group reads: all for a subscriber, else
   * those that it has popped by name. Empty for null. Its bytes are not kept up to date.
   */
  Tally readBy(Group group);

  /** What a group has yet to complete in the partitions that it reads. */
  Tally backlogOf(Group group);

  /** A group's backlog, plus all messages of the partitions that the group does not read. */
  Tally depthOf(Group group);

  /** All stored messages: those in segments, and the {@link #outliving} ones. */
  long retained();

  /**
   * The open messages whose segments retention has deleted, and which survive as copies in their
   * own rows.
   */
  long outliving();

  /** What the rows of all groups' open messages count towards the storage quota. */
  long deferredBytes();
}
