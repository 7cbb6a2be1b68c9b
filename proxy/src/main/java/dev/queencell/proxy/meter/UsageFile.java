package dev.queencell.proxy.meter;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One batch of the proxy's usage counters for billing, in a memory-mapped file. Adding takes a few
 * memory writes, and the counts survive any crash of the process; a power cut loses those added
 * since the last {@link #force()}.
 *
 * <p>The file has a header, then slots (rows) of eight longs: usage class (0 while free), the
 * billed cluster's UUID (two longs), minute, requests, messages, bytes in, bytes out. The class is
 * written last, so a slot is either complete or free.
 *
 * <p>Not thread-safe; the caller holds a lock.
 */
final class UsageFile {
  /**
   * The rows (cluster, class, minute) that a file can hold; the tenant state accepts no more in a
   * batch.
   */
  static final int SLOTS = 4000;

  private static final Logger LOG = LoggerFactory.getLogger(UsageFile.class);

  /**
   * Identifies a row of usage counters: cluster, minute and usage class. {@code equals} and {@code
   * hashCode} are written out, because every request looks a key up and a record's generated
   * methods take long to compile.
   */
  record Key(UUID clusterId, long minute, UsageClass usageClass) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Key key
          && minute == key.minute
          && usageClass == key.usageClass
          && clusterId.equals(key.clusterId);
    }

    @Override
    public int hashCode() {
      return clusterId.hashCode() + (int) (31 * minute + usageClass.code());
    }
  }

  /** "QCUSAGE1". */
  private static final long MAGIC = 0x5143555341474531L;

  private static final int LONGS_PER_SLOT = 8;
  private static final int HEADER_LONGS = 8;
  private static final int LONGS = HEADER_LONGS + SLOTS * LONGS_PER_SLOT;
  private static final int BYTES = LONGS * Long.BYTES;
  private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG;

  private static final int BATCH_ID = 1;
  private static final int CLUSTER = 1;
  private static final int MINUTE = 3;
  private static final int REQUESTS = 4;
  private static final int MESSAGES = 5;
  private static final int BYTES_IN = 6;
  private static final int BYTES_OUT = 7;

  private final MemorySegment longs;
  private final Path path;
  private final UUID batchId = UUID.randomUUID();
  private final int rowsMax;
  private int rowCount;

  private UsageFile(MemorySegment longs, Path path, int rowsMax) {
    this.longs = longs;
    this.path = path;
    this.rowsMax = rowsMax;
    setUuid(BATCH_ID, batchId);
    longs.setAtIndex(LONG, 0, MAGIC);
  }

  /**
   * Creates a batch on disk. All of its space is allocated now, since a write to the mapping would
   * crash on a full disk.
   *
   * @throws IOException when the disk is full
   */
  static UsageFile create(Path path, int rowsMax) throws IOException {
    try (var channel = FileChannel.open(path, CREATE_NEW, READ, WRITE)) {
      var zeros = ByteBuffer.allocate(BYTES);
      while (zeros.hasRemaining()) {
        channel.write(zeros);
      }
      var mapped = channel.map(FileChannel.MapMode.READ_WRITE, 0, BYTES, Arena.ofAuto());
      return new UsageFile(mapped, path, rowsMax);
    } catch (IOException | RuntimeException e) {
      Files.deleteIfExists(path);
      throw e;
    }
  }

  /** A batch that is kept only in memory, for when no file can be created. */
  static UsageFile inMemory(int rowsMax) {
    return new UsageFile(MemorySegment.ofArray(new long[LONGS]), null, rowsMax);
  }

  /**
   * Reads the batch that an earlier process left in a file.
   *
   * @return null when it holds no batch, because the process ended while creating it
   * @throws IOException when it is damaged or can't be read
   */
  static UsageBatch read(Path path) throws IOException {
    long size = Files.size(path);
    if (size > BYTES) {
      throw new IOException("%d bytes is not a valid size for a usage file".formatted(size));
    }
    var bytes = Files.readAllBytes(path);
    var longs = MemorySegment.ofArray(new long[LONGS]);
    MemorySegment.copy(MemorySegment.ofArray(bytes), 0, longs, 0, bytes.length);
    long magic = longs.getAtIndex(LONG, 0);
    // The header is written last when a file is created, so without one nothing was counted.
    if (magic == 0) {
      return null;
    }
    if (magic != MAGIC || bytes.length != BYTES) {
      throw new IOException("it is damaged");
    }
    try {
      return new UsageBatch(uuid(longs, BATCH_ID), rows(longs));
    } catch (DateTimeException | ArithmeticException e) {
      throw new IOException("it is damaged", e);
    }
  }

  /**
   * A handle to one row of usage counters in a mapped file: requests, messages, bytes in and bytes
   * out.
   */
  record Row(UsageFile file, long base) {
    void add(long requests, long messages, long bytesIn, long bytesOut) {
      file.increase(base + MESSAGES, messages);
      file.increase(base + REQUESTS, requests);
      file.increase(base + BYTES_IN, bytesIn);
      file.increase(base + BYTES_OUT, bytesOut);
    }
  }

  /** Takes the next slot for a key. Only while the file is not full. */
  Row newRow(Key key) {
    long base = base(rowCount++);
    setUuid(base + CLUSTER, key.clusterId());
    longs.setAtIndex(LONG, base + MINUTE, key.minute());
    longs.setAtIndex(LONG, base, key.usageClass().code());
    return new Row(this, base);
  }

  boolean isFull() {
    return rowCount == rowsMax;
  }

  boolean isEmpty() {
    return rowCount == 0;
  }

  UsageBatch batch() {
    return new UsageBatch(batchId, rows(longs));
  }

  /** The file's path; null for a batch in memory. */
  Path path() {
    return path;
  }

  /** Syncs the counters to disk. */
  void force() {
    try {
      if (path != null) {
        longs.force();
      }
    } catch (UncheckedIOException e) {
      LOG.warn("can't sync usage to disk, so it is only in the page cache: {}", e.toString());
    }
  }

  private void setUuid(long index, UUID id) {
    longs.setAtIndex(LONG, index, id.getMostSignificantBits());
    longs.setAtIndex(LONG, index + 1, id.getLeastSignificantBits());
  }

  private static UUID uuid(MemorySegment longs, long index) {
    return new UUID(longs.getAtIndex(LONG, index), longs.getAtIndex(LONG, index + 1));
  }

  private void increase(long index, long by) {
    longs.setAtIndex(LONG, index, longs.getAtIndex(LONG, index) + by);
  }

  private static List<UsageRow> rows(MemorySegment longs) {
    var rows = new ArrayList<UsageRow>();
    for (int slot = 0; slot < SLOTS; slot++) {
      long base = base(slot);
      var usageClass = UsageClass.of(longs.getAtIndex(LONG, base));
      if (usageClass == null) {
        break;
      }
      rows.add(
          new UsageRow(
              uuid(longs, base + CLUSTER),
              Instant.ofEpochSecond(Math.multiplyExact(longs.getAtIndex(LONG, base + MINUTE), 60L)),
              usageClass,
              longs.getAtIndex(LONG, base + REQUESTS),
              longs.getAtIndex(LONG, base + MESSAGES),
              longs.getAtIndex(LONG, base + BYTES_IN),
              longs.getAtIndex(LONG, base + BYTES_OUT)));
    }
    return rows;
  }

  private static long base(int slot) {
    return HEADER_LONGS + (long) slot * LONGS_PER_SLOT;
  }
}
