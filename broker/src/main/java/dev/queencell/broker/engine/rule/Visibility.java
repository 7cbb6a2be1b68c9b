package dev.queencell.broker.engine.rule;

import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.Timeline;

/**
 * Evaluates which messages are deliverable at one moment under a queue's time options. A message is
 * hidden until {@code delayedProcessing} and its own delay have elapsed, and expires when it has
 * been due for longer than {@code ttl}. Where a partition is delivered in order, a message that is
 * not due holds back all later ones.
 *
 * @param nowMicros the moment, in broker time
 * @param ttlMicros a message that has been due for longer is never delivered; 0 for no limit
 * @param delayMicros how old a message must be
 * @param windowMicros how long a message waits for later ones to form a batch ({@code
 *     windowBuffer})
 */
public record Visibility(
    Timeline timeline, long nowMicros, long ttlMicros, long delayMicros, long windowMicros) {
  private static final long MICROS_PER_SECOND = 1_000_000L;

  public static Visibility of(QueueOptions options, Timeline timeline, long nowMicros) {
    return new Visibility(
        timeline,
        nowMicros,
        options.ttl() * MICROS_PER_SECOND,
        delayMicros(options),
        options.windowBuffer() * MICROS_PER_SECOND);
  }

  /** The queue's delay for every message; a message's own delay may be longer. */
  public static long delayMicros(QueueOptions options) {
    return options.delayedProcessing() * MICROS_PER_SECOND;
  }

  /** When a message may be delivered: from then on its age counts. */
  public static long dueMicros(long createdAtMicros, byte[] frames, int index, long delayMicros) {
    int own = Frames.someDelayed(frames) ? Frames.at(frames, index).delaySeconds() : 0;
    return createdAtMicros + Math.max(delayMicros, own * MICROS_PER_SECOND);
  }

  /** Messages written before this instant have outlived the {@code ttl}, unless delayed. */
  public long aliveFromMicros() {
    return timeline.storedSince(nowMicros - ttlMicros - delayMicros);
  }

  /** The time from which the delays and the age of a segment's messages count. */
  public long ageFrom(Segment segment) {
    return timeline.ageFrom(segment.createdAtMicros());
  }

  /** Whether one message of a segment has outlived the {@code ttl}. */
  public boolean isExpired(Segment segment, int index) {
    return ttlMicros > 0
        && dueMicros(ageFrom(segment), segment.frames(), index, delayMicros) + ttlMicros
            < nowMicros;
  }

  /** Whether a message with a delay of its own, or with 0, is too old. */
  public boolean isExpired(long createdAtMicros, int delaySeconds) {
    return ttlMicros > 0 && dueAfterDelays(createdAtMicros, delaySeconds) + ttlMicros < nowMicros;
  }

  /** When a message with a delay of its own, or with 0, may be delivered. */
  public long dueAfterDelays(long createdAtMicros, int delaySeconds) {
    return timeline.ageFrom(createdAtMicros)
        + Math.max(delayMicros, delaySeconds * MICROS_PER_SECOND);
  }

  /** The number of consecutive expired messages in a segment, from the index {@code skip} on. */
  public int expiredCount(Segment segment, int skip) {
    int index = skip;
    if (!Frames.someDelayed(segment.frames())) {
      return isExpired(segment, skip) ? segment.count() - skip : 0;
    }
    while (index < segment.count() && isExpired(segment, index)) {
      index++;
    }
    return index - skip;
  }

  /** How long the queue's delay still hides a segment; a message's own delay may be longer. */
  public long untilVisibleMicros(Segment segment) {
    return delayMicros == 0 ? 0 : Math.max(0, ageFrom(segment) + delayMicros - nowMicros);
  }

  /** How long {@code windowBuffer} still holds the first pending message; 0 when it is over. */
  public long untilGatheredMicros(Segment head) {
    return windowMicros == 0 ? 0 : Math.max(0, head.createdAtMicros() + windowMicros - nowMicros);
  }

  /** The number of consecutive due messages in a segment, from the index {@code skip} on. */
  public int dueCount(Segment segment, int skip, int count) {
    if (!Frames.someDelayed(segment.frames())) {
      return count;
    }
    var frame = new Frames.Reader(segment.frames());
    frame.skip(skip);
    for (int i = 0; i < count; i++) {
      frame.next();
      if (untilDueMicros(segment, frame) > 0) {
        return i;
      }
    }
    return count;
  }

  /** How long until one message of a segment is due. */
  public long untilDueMicros(Segment segment, int index) {
    return untilDueMicros(segment, Frames.at(segment.frames(), index));
  }

  private long untilDueMicros(Segment segment, Frames.Reader frame) {
    return Math.max(0, delayEndMicros(segment, frame) - nowMicros);
  }

  /** When a message's own delay ends. */
  public long delayEndMicros(Segment segment, Frames.Reader frame) {
    return ageFrom(segment) + frame.delaySeconds() * MICROS_PER_SECOND;
  }

  /** The last message of a segment's {@code [from, to)} that is due; -1 when none is. */
  public int lastDue(Segment segment, int from, int to) {
    if (!Frames.someDelayed(segment.frames())) {
      return to - 1;
    }
    var frame = new Frames.Reader(segment.frames());
    frame.skip(from);
    int last = -1;
    for (int i = from; i < to; i++) {
      frame.next();
      if (untilDueMicros(segment, frame) == 0) {
        last = i;
      }
    }
    return last;
  }

  /** When the message at an offset is due; for an offset below the segment, its first message. */
  public static long dueMicros(Segment segment, long offset, QueueOptions options) {
    int index = (int) Math.max(0, offset - segment.base());
    return dueMicros(segment.createdAtMicros(), segment.frames(), index, delayMicros(options));
  }
}
