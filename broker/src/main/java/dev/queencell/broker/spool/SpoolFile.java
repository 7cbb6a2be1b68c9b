package dev.queencell.broker.spool;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;

/**
 * One append-only file of pushes that are buffered during an outage, with a second file (the mark)
 * that records how far it has been replayed into the database. One thread writes it and one other
 * reads it, never beyond {@link #durableBytes()}.
 *
 * <p>The mark is 12 bytes, written in place: a position and its checksum. With an unreadable mark
 * the replay restarts at the beginning, and deduplication drops the repeats.
 */
final class SpoolFile {
  private static final String MARK_SUFFIX = ".mark";
  private static final byte[] MAGIC = {'Q', 'C', 'S', 'P', 'O', 'O', 'L', '1'};
  private static final int MARK_BYTES = 12;

  final Path path;
  private final Path markPath;
  private final FileChannel channel;
  private FileChannel markChannel;
  private volatile long durableBytes;
  private long replayedBytes;

  private SpoolFile(Path path, FileChannel channel, long durableBytes) {
    this.path = path;
    this.markPath = path.resolveSibling(path.getFileName() + MARK_SUFFIX);
    this.channel = channel;
    this.durableBytes = durableBytes;
    this.replayedBytes = MAGIC.length;
  }

  /** Makes an empty file, durably. */
  static SpoolFile create(Path path) throws IOException {
    var channel = Permissions.open(path, StandardOpenOption.CREATE_NEW);
    try {
      var file = new SpoolFile(path, channel, MAGIC.length);
      // A crash may have left the mark of a deleted file of this name, which would hide new
      // records.
      Files.deleteIfExists(file.markPath);
      channel.write(ByteBuffer.wrap(MAGIC));
      channel.force(true);
      Permissions.force(path.getParent());
      return file;
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /** Opens a file that is there, and counts the records that have not been replayed. */
  static SpoolFile open(Path path, PendingPartitions into) throws IOException {
    var channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
    var magic = ByteBuffer.allocate(MAGIC.length);
    var file = new SpoolFile(path, channel, channel.size());
    // A crash during the creation may leave anything in place of the header, but no record.
    if (channel.size() > MAGIC.length
        && file.readFully(magic, 0)
        && !Arrays.equals(magic.array(), MAGIC)) {
      channel.close();
      throw new IOException(path + " is not a spool file of this version");
    }
    file.replayedBytes = Math.max(MAGIC.length, file.readMark());
    file.durableBytes = Math.min(file.count(into), channel.size());
    return file;
  }

  /** Counts the records that have not been replayed; returns where the good ones end. */
  long count(PendingPartitions into) throws IOException {
    long at = replayedBytes;
    for (var body = body(at); body != null && at < durableBytes; body = body(at)) {
      into.add(SpoolRecord.bucketOf(body));
      at += SpoolRecord.HEADER_BYTES + body.length;
    }
    return at;
  }

  /** The bytes after the last good record: a torn write, or corruption. */
  long tornBytes() throws IOException {
    return channel.size() - durableBytes;
  }

  void cutTorn() throws IOException {
    channel.truncate(durableBytes);
    channel.force(true);
  }

  /** Receives the body of each intact record that is salvaged from a corrupt spool file. */
  interface BodyConsumer {
    void accept(byte[] body) throws IOException;
  }

  /**
   * Reads the intact records of a corrupt file, and returns their number. A damaged record is
   * skipped by its length: a search for the next header might mistake a payload for a record.
   */
  static int salvage(Path path, long fromBytes, BodyConsumer each) throws IOException {
    try (var channel = FileChannel.open(path, StandardOpenOption.READ)) {
      var file = new SpoolFile(path, channel, channel.size());
      var header = ByteBuffer.allocate(SpoolRecord.HEADER_BYTES);
      int records = 0;
      for (long at = fromBytes; file.readFully(header.clear(), at) && header.getInt(0) > 0; ) {
        var body = file.body(at);
        if (body != null) {
          each.accept(body);
          records++;
        }
        long bodyBytes = Arrays.equals(header.array(), MAGIC) ? 0 : header.getInt(0);
        at += SpoolRecord.HEADER_BYTES + bodyBytes;
      }
      return records;
    }
  }

  /**
   * Appends records and returns when they are durable.
   *
   * @throws IOException with nothing appended; the file must not be appended to any more then,
   *     since a failed flush says nothing about what is on the disk
   */
  void append(List<byte[]> more) throws IOException {
    long at = durableBytes;
    try {
      for (var bytes : more) {
        var buffer = ByteBuffer.wrap(bytes);
        while (buffer.hasRemaining()) {
          at += channel.write(buffer, at);
        }
      }
      channel.force(false);
    } catch (IOException e) {
      try {
        cutTorn();
      } catch (IOException again) {
        e.addSuppressed(again);
      }
      throw e;
    }
    durableBytes = at;
  }

  /** The body of the record at a position, or null when there is no good one. */
  byte[] body(long at) throws IOException {
    var header = ByteBuffer.allocate(SpoolRecord.HEADER_BYTES);
    if (!readFully(header, at)) {
      return null;
    }
    int length = header.getInt(0);
    // A crash may leave zeros, which read as an empty body with a good checksum.
    if (length <= 0 || length > SpoolRecord.BODY_BYTES_MAX || at + length > channel.size()) {
      return null;
    }
    var body = ByteBuffer.allocate(length);
    if (!readFully(body, at + SpoolRecord.HEADER_BYTES)) {
      return null;
    }
    boolean good = SpoolRecord.checksum(body.array(), 0, length) == header.getInt(4);
    return good ? body.array() : null;
  }

  private boolean readFully(ByteBuffer buffer, long from) throws IOException {
    while (buffer.hasRemaining()) {
      int read = channel.read(buffer, from + buffer.position());
      if (read < 0) {
        return false;
      }
    }
    return true;
  }

  /** Durably records that everything before a position has been replayed. */
  void mark(long position) throws IOException {
    if (markChannel == null) {
      markChannel = Permissions.open(markPath, StandardOpenOption.CREATE);
    }
    var mark = ByteBuffer.allocate(MARK_BYTES).putLong(position);
    mark.putInt(SpoolRecord.checksum(mark.array(), 0, Long.BYTES)).flip();
    markChannel.write(mark, 0);
    markChannel.force(false);
    replayedBytes = position;
  }

  private long readMark() throws IOException {
    if (!Files.exists(markPath)) {
      return 0;
    }
    var bytes = Files.readAllBytes(markPath);
    var mark = ByteBuffer.wrap(bytes);
    boolean good =
        bytes.length == MARK_BYTES
            && mark.getInt(Long.BYTES) == SpoolRecord.checksum(bytes, 0, Long.BYTES);
    return good ? mark.getLong(0) : 0;
  }

  long durableBytes() {
    return durableBytes;
  }

  /** The position up to which the file has been replayed. */
  long replayedBytes() {
    return replayedBytes;
  }

  boolean isReplayed() {
    return replayedBytes >= durableBytes;
  }

  void close() throws IOException {
    channel.close();
    if (markChannel != null) {
      markChannel.close();
    }
  }

  /** Removes the file with its mark. */
  void delete() throws IOException {
    close();
    Files.deleteIfExists(path);
    Files.deleteIfExists(markPath);
  }
}
