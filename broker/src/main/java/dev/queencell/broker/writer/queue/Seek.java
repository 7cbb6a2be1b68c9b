package dev.queencell.broker.writer.queue;

import dev.queencell.broker.storage.Rows.OpenRow;

/**
 * Decides what moving a consumer group's position (a seek or purge) does to its open messages.
 *
 * <ul>
 *   <li>Those at or after the new position are forgotten, and delivered anew.
 *   <li>Those before it stay open in a seek back, which repeats work and must drop none.
 *   <li>In any other seek they are completed. But a job that is scheduled for after the seek's time
 *       stays, unless the seek also skips messages that were never delivered.
 * </ul>
 *
 * @param sinceMicros the time to which the group seeks, or {@code Long.MAX_VALUE}. Uncompleted
 *     messages written since then are redelivered, from their copies if their segments are gone
 * @param back the seek moves a cursor of the group back, so it moves none forward
 */
public record Seek(long sinceMicros, boolean back) {
  public static final Seek TO_THE_END = new Seek(Long.MAX_VALUE, false);

  public boolean isByTime() {
    return sinceMicros != Long.MAX_VALUE;
  }

  /**
   * Whether an open message before the new position stays. It is {@code scheduled} if undelivered
   * and not due before the seek's time; {@code skips} says that the seek passes undelivered ones.
   */
  public boolean keeps(boolean scheduled, boolean skips) {
    return back || (scheduled && !skips);
  }

  /**
   * Whether the row of a deferred message goes, because the message is completed or read anew.
   * {@code start} is the next offset to deliver after the seek.
   */
  public boolean ends(OpenRow row, long start, boolean skips) {
    return row.offset() >= start
        || !keeps(!row.wasDelivered() && row.dueAtMicros() >= sinceMicros, skips);
  }
}
