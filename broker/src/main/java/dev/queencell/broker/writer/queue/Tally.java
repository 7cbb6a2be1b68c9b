package dev.queencell.broker.writer.queue;

/**
 * A running total over partitions that are not in memory, so that a queue's size and lag are known
 * without reading them. It counts either all messages that they store, or a backlog: those that one
 * group, or any group of the queue, has yet to complete.
 *
 * @param partitions the partitions counted; for a backlog, only those that have one
 * @param filled those of them that have at least one of the messages
 * @param segments the stored batches that hold the messages; 0 for a backlog
 * @param bytes what the messages count towards the storage quota; for a backlog, estimated from its
 *     share of each partition's messages
 * @param open the open messages among those of a backlog
 */
public record Tally(
    long partitions, long filled, long messages, long segments, long bytes, Open open) {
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
   * Adds (sign 1) or subtracts (-1) another tally. Each count stops at 0, because a recount of
   * backlogs skips finished partitions, yet subtracts one that enters memory meanwhile.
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

  /** Turns a tally of stored messages into the backlog of a group that has completed none. */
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

  /**
   * The part of a backlog that is tracked message by message, each in a row of its own, such as
   * delayed jobs and retries. None of these open messages is leased, since a lease keeps its
   * partition in memory. In the backlog of a whole queue, only the two counts of what waits are
   * meaningful.
   *
   * @param messages all open messages
   * @param waiting those that were not due yet when their partition was counted
   * @param waitingPartitions the partitions whose whole backlog consists of waiting messages
   * @param bytes what the rows count towards the storage quota
   */
  public record Open(long messages, long waiting, long waitingPartitions, long bytes) {
    public static final Open NONE = new Open(0, 0, 0, 0);

    /** Adds (sign 1) or subtracts (-1) another count; {@link #NONE} if no message is left. */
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
}
