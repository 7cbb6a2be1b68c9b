package dev.queencell.broker.spool;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A directory of spool files, which buffer pushes during a database outage. It forms a queue:
 * records are appended to the newest file and replayed from the oldest. After a failed write the
 * file is truncated and gets no more records; the next append creates a new file. At start-up, a
 * torn write at the end of the last file is truncated, since its pushes were never confirmed.
 *
 * <p>One thread at a time changes the files.
 */
final class SpoolDirectory implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SpoolDirectory.class);
  private static final String SUFFIX = ".spool";

  final PendingPartitions pending;

  /** The size of all files. {@link Spool} adds records when it admits them, before their append. */
  final AtomicLong bytes = new AtomicLong();

  private final Path path;
  private final int recordsPerFile;
  private final int partitionSlots;
  private final FailedRecords failed;
  private final Deque<SpoolFile> files = new ConcurrentLinkedDeque<>();
  private SpoolFile active;
  private int activeRecords;
  private long nextNumber;

  /** Opens the files of a directory, and counts the records that are left in them. */
  SpoolDirectory(Path path, int recordsPerFile, int partitionSlots, FailedRecords failed)
      throws IOException {
    this.path = path;
    this.recordsPerFile = recordsPerFile;
    this.partitionSlots = partitionSlots;
    this.failed = failed;
    this.pending = new PendingPartitions(partitionSlots);
    try (var all = Files.list(path)) {
      var left = all.filter(file -> file.toString().endsWith(SUFFIX)).sorted().toList();
      for (var file : left) {
        recover(SpoolFile.open(file, pending), file.equals(left.getLast()));
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private void recover(SpoolFile file, boolean last) throws IOException {
    var name = file.path.getFileName().toString();
    nextNumber = Long.parseLong(name.replace(SUFFIX, "")) + 1;
    add(file);
    if (file.tornBytes() > 0) {
      // Intact records after a damaged one may have been acknowledged.
      if (last && SpoolFile.salvage(file.path, file.durableBytes(), _ -> {}) == 0) {
        LOG.warn("truncating {} bytes of an incomplete write from {}", file.tornBytes(), file.path);
      } else {
        LOG.error(
            "{} is corrupt in its last {} bytes, which are set aside", file.path, file.tornBytes());
        failed.keepEnd(file.path, file.durableBytes());
      }
      file.cutTorn();
    }
    if (file.isReplayed()) {
      remove(file);
    }
  }

  /** Appends records durably; false when the write fails. */
  boolean append(List<byte[]> records) {
    try {
      if (active == null || activeRecords >= recordsPerFile) {
        var name = "%016d%s".formatted(nextNumber++, SUFFIX);
        active = SpoolFile.create(path.resolve(name));
        activeRecords = 0;
        add(active);
      }
      active.append(records);
      activeRecords += records.size();
      return true;
    } catch (IOException | RuntimeException e) {
      LOG.error("can't write to the spool: {}", e.toString());
      // After a failed flush the file's tail is unknown: the file is replayed, but not appended to.
      active = null;
      return false;
    }
  }

  SpoolFile oldest() throws IOException {
    while (!files.isEmpty() && files.peek().isReplayed()) {
      remove(files.peek());
    }
    return files.peek();
  }

  void setAside(SpoolFile file) throws IOException {
    failed.keepEnd(file.path, file.replayedBytes());
    remove(file);
  }

  PendingPartitions count() throws IOException {
    var counted = new PendingPartitions(partitionSlots);
    for (var file : files) {
      file.count(counted);
    }
    return counted;
  }

  private void add(SpoolFile file) {
    files.add(file);
    bytes.addAndGet(file.durableBytes());
  }

  private void remove(SpoolFile file) throws IOException {
    active = file == active ? null : active;
    files.remove(file);
    bytes.addAndGet(-file.durableBytes());
    file.delete();
  }

  /** Deletes a directory whose records are all replayed. */
  void delete() throws IOException {
    close();
    try (var leftovers = Files.newDirectoryStream(path)) {
      for (var file : leftovers) {
        Files.delete(file);
      }
    }
    Files.delete(path);
  }

  @Override
  public void close() throws IOException {
    for (var file : files) {
      file.close();
    }
  }
}
