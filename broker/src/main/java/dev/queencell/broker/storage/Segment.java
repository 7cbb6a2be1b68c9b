package dev.queencell.broker.storage;

import java.util.List;

/**
 * A segment in memory: uncompressed messages that one commit appended to one partition, at offsets
 * {@code base} to {@code base + count - 1}. Immutable.
 *
 * @param createdAtMicros since the epoch, shared by its messages
 * @param frames the encoded messages, see {@link Frames}
 */
public record Segment(long base, int count, long createdAtMicros, byte[] frames) {
  /** The offset after the segment's last message. */
  public long end() {
    return base + count;
  }

  public boolean holds(long offset) {
    return offset >= base && offset < end();
  }

  /** A reader positioned on the message at an offset. */
  public Frames.Reader frameAt(long offset) {
    return Frames.at(frames, (int) (offset - base));
  }

  /**
   * The message at an offset as a segment of its own, which keeps the others' bytes out of memory.
   */
  public Segment only(long offset) {
    if (count == 1) {
      return this;
    }
    return new Segment(offset, 1, createdAtMicros, frameAt(offset).alone());
  }

  /**
   * Looks up a partition's messages at ascending offsets in one pass over each segment, whereas
   * {@link #frameAt} rescans the segment for every message. Used by one thread.
   */
  public static final class Walk {
    private Segment walked;
    private Frames.Reader reader;
    private long at;

    /** Like {@link Segment#frameAt}; the reader moves on with the next call. */
    public Frames.Reader frameAt(Segment segment, long offset) {
      if (walked == null || !walked.holds(offset) || offset < at) {
        walked = segment;
        reader = segment.frameAt(offset);
      } else if (offset > at) {
        reader.skip((int) (offset - at - 1));
        reader.next();
      }
      at = offset;
      return reader;
    }

    /** Like {@link Segment#only}. */
    public Segment only(Segment segment, long offset) {
      return segment.count == 1
          ? segment
          : new Segment(offset, 1, segment.createdAtMicros, frameAt(segment, offset).alone());
    }
  }

  /** The uncompressed bytes of some segments. */
  public static long bytesOf(List<Segment> segments) {
    return segments.stream().mapToLong(segment -> segment.frames.length).sum();
  }
}
