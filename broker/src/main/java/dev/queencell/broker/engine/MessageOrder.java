package dev.queencell.broker.engine;

import java.util.Comparator;

/** The sort key of a message in a list over several partitions; newer messages are greater. */
public record MessageOrder(long micros, long partitionId, long offset)
    implements Comparable<MessageOrder> {
  public static final MessageOrder FIRST = at(Long.MIN_VALUE);

  private static final Comparator<MessageOrder> OLDEST_FIRST =
      Comparator.comparingLong(MessageOrder::micros)
          .thenComparingLong(MessageOrder::partitionId)
          .thenComparingLong(MessageOrder::offset);

  /** Stands before all messages of a broker time, and after all older ones. */
  public static MessageOrder at(long micros) {
    return new MessageOrder(micros, 0, 0);
  }

  public boolean isBefore(MessageOrder other) {
    return compareTo(other) < 0;
  }

  public MessageOrder min(MessageOrder other) {
    return isBefore(other) ? this : other;
  }

  public MessageOrder max(MessageOrder other) {
    return isBefore(other) ? other : this;
  }

  @Override
  public int compareTo(MessageOrder other) {
    return OLDEST_FIRST.compare(this, other);
  }
}
