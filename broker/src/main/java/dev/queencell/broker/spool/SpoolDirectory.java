package dev.queencell.broker.spool;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of a spool, appended to at the one end and replayed from the other. A file whose write
 * failed is cut back and left; the next append begins another. At the start a torn write at the end
 * of the last file is truncated, since no push was answered for it.
 *
 * <p>The directory belongs to one broker at a time, by a lock on a file in it. One thread at a time
 * changes the files.
 */
final class SpoolDirectory implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SpoolDirectory.class);
  private static final String SUFFIX = ".spool";

  final FailedRecords failed;

  /** The size of all files. {@link Spool} adds records when it admits them, before their append. */
  final AtomicLong bytes = new AtomicLong();

  private final SpoolConfig config;
  private final FileChannel lock;
  private final Deque<SpoolFile> files = new ConcurrentLinkedDeque<>();
  private SpoolFile active;
  private int activeRecords;
  private long nextNumber;

  /** Makes the directory where it is missing, claims it, and counts what is left in it. */
  SpoolDirectory(SpoolConfig config, PendingPartitions pending) throws IOException {
    this.config = config;
    var path = config.directory();
    Permissions.makeDirectories(path);
    lock =
        FileChannel.open(path.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try (var all = Files.list(path)) {
      if (!claim()) {
        throw new IllegalStateException(
            "FILE_BUFFER_DIR %s is in use by another broker".formatted(path));
      }
      failed = new FailedRecords(path);
      var left = all.filter(file -> file.toString().endsWith(SUFFIX)).sorted().toList();
      for (var file : left) {
        recover(SpoolFile.open(file, pending), file.equals(left.getLast()));
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private boolean claim() throws IOException {
    try {
      return lock.tryLock() != null;
    } catch (OverlappingFileLockException e) {
      // Another broker of this very process; refused as any other.
      return false;
    }
  }

  private void recover(SpoolFile file, boolean last) throws IOException {
    var name = file.path.getFileName().toString();
    nextNumber = Long.parseLong(name.replace(SUFFIX, "")) + 1;
    add(file);
    if (file.tornBytes() > 0) {
      if (last) {
        LOG.warn("cuts {} torn bytes off {}", file.tornBytes(), file.path);
      } else {
        LOG.error("{} is spoiled in its last {} bytes: kept aside", file.path, file.tornBytes());
        failed.keep(name + ".torn", file.torn());
      }
      file.cutTorn();
    }
    if (file.isReplayed()) {
      remove(file);
    }
  }

  /** Appends records durably; false when the disk refuses. */
  boolean append(List<byte[]> records) {
    try {
      if (active == null || activeRecords >= config.recordsPerFile()) {
        var name = "%016d%s".formatted(nextNumber++, SUFFIX);
        active = SpoolFile.create(config.directory().resolve(name));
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
    failed.keep(file.path.getFileName() + ".spoiled", Files.readAllBytes(file.path));
    remove(file);
  }

  PendingPartitions count() throws IOException {
    var counted = new PendingPartitions();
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

  @Override
  public void close() throws IOException {
    try (lock) {
      for (var file : files) {
        file.close();
      }
    }
  }
}
