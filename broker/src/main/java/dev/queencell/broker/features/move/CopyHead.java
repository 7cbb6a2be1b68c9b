package dev.queencell.broker.features.move;

import dev.queencell.platform.HttpProblem;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Locale;

/**
 * The header of one transfer of a moving tenant's rows, a byte stream ({@link TenantCopy}), to its
 * new cell (a broker with its own database).
 *
 * @param after where the previous stream of this move ended
 * @param epoch changes whenever a broker takes over the source's database
 * @param untilMicros the stream has the messages from {@code after} to before this time
 * @param version the highest version of any entry (key-value pair, timer or the like) that the
 *     source has written
 * @param clockMicros no message or entry of the snapshot is newer
 * @param highestPartition the last partition id that the source has allocated
 */
record CopyHead(
    Part part,
    Mark after,
    long epoch,
    long untilMicros,
    long version,
    long clockMicros,
    long highestPartition) {

  /**
   * Which of a tenant's rows one copy contains, when the tenant moves to another cell in phases.
   */
  enum Part {
    /** Segments and their deduplication keys, while the source still serves the tenant. */
    AHEAD,
    /** All that was not copied ahead, except the history. */
    REST,
    /** The history, while the target serves the tenant. */
    HISTORY,
    /** The rest and the history at once. */
    WHOLE;

    /** The part of that name; the whole for null. */
    static Part of(String name) {
      return Arrays.stream(values())
          .filter(part -> name == null ? part == WHOLE : part.word().equals(name))
          .findAny()
          .orElseThrow(() -> HttpProblem.badRequest("part must be ahead, rest, history or whole"));
    }

    String word() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Whether the tenant is locked during this copy, which completes its data at the target. */
    boolean pauses() {
      return this == REST || this == WHOLE;
    }
  }

  /**
   * The resume point of a tenant's move to another cell: the target has all segments from before
   * {@code micros}. It is valid only while both brokers keep their ownership epochs, since after a
   * failover either database may lack commits.
   */
  record Mark(long sourceEpoch, long targetEpoch, long micros) {
    static final Mark NONE = new Mark(0, 0, 0);

    /** Parses the output of {@link #text}; {@link #NONE} for null. */
    static Mark of(String text) {
      if (text == null) {
        return NONE;
      }
      if (!text.matches("[0-9]{1,18}(-[0-9]{1,18}){2}")) {
        throw HttpProblem.badRequest("after must be the mark that an import returned");
      }
      var numbers = Arrays.stream(text.split("-")).mapToLong(Long::parseLong).toArray();
      return new Mark(numbers[0], numbers[1], numbers[2]);
    }

    String text() {
      return sourceEpoch + "-" + targetEpoch + "-" + micros;
    }
  }

  static CopyHead read(DataInputStream in) throws IOException {
    return new CopyHead(
        Part.of(in.readUTF()),
        Mark.of(in.readUTF()),
        in.readLong(),
        in.readLong(),
        in.readLong(),
        in.readLong(),
        in.readLong());
  }

  void write(DataOutputStream out) throws IOException {
    out.writeUTF(part.word());
    out.writeUTF(after.text());
    out.writeLong(epoch);
    out.writeLong(untilMicros);
    out.writeLong(version);
    out.writeLong(clockMicros);
    out.writeLong(highestPartition);
  }

  /** Whether the earlier copies were made in the current terms of both cells. */
  boolean continuesIn(long targetEpoch) {
    return after.equals(Mark.NONE)
        || (after.sourceEpoch() == epoch && after.targetEpoch() == targetEpoch);
  }
}
