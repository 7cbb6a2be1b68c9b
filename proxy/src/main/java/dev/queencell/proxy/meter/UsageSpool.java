package dev.queencell.proxy.meter;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The on-disk queue of usage batches that have yet to be sent to the tenant-state service, oldest
 * first, including those that earlier processes left in the folder. A batch's file is deleted only
 * when the service has accepted it, or when its refused rows have been set aside in a file for the
 * operator; beyond 1,000 such files they are discarded.
 *
 * <p>Thread-safe.
 */
final class UsageSpool {
  /**
   * A usage batch that waits to be sent.
   *
   * @param path its file; null for a batch in memory
   * @param byRow whether it was refused whole, and is sent row by row from then on
   */
  record Waiting(UsageBatch batch, Path path, boolean byRow) {
    List<UsageBatch> parts() {
      return byRow ? batch.byRow() : List.of(batch);
    }
  }

  /** A quarter of a GiB of files. */
  static final int WAITING_MAX = 1000;

  /** The most files of rejected usage that are kept for the operator. */
  static final int REJECTED_MAX = 1000;

  private static final Logger LOG = LoggerFactory.getLogger(UsageSpool.class);
  private static final String PREFIX = "meter-";
  private static final String SUFFIX = ".usage";
  private static final String BY_ROW = SUFFIX + ".by-row";
  private static final String REJECTED = ".rejected";
  private static final String UNREADABLE = ".unreadable";

  private final Path folder;
  private final int batchRows;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private final AtomicLong sequence = new AtomicLong();
  private int unreadable;

  /**
   * @param folder exists, and belongs to this process alone
   * @param batchRows the most rows in a batch
   * @throws IllegalStateException when the folder can't be read
   */
  UsageSpool(Path folder, int batchRows) {
    this.folder = folder;
    this.batchRows = batchRows;
    try (var files = Files.list(folder)) {
      for (var path : files.filter(UsageSpool::holdsBatch).sorted().toList()) {
        recover(path);
      }
    } catch (IOException e) {
      throw new IllegalStateException("the spool %s can't be read: %s".formatted(folder, e), e);
    }
  }

  /** A new file to count in, or one in memory when no file can be created. */
  UsageFile next() {
    var name =
        "%s%013d-%06d%s"
            .formatted(PREFIX, System.currentTimeMillis(), sequence.getAndIncrement(), SUFFIX);
    // An interrupt would close the channel, and a stop interrupts the threads of requests.
    boolean interrupted = Thread.interrupted();
    try {
      return UsageFile.create(folder.resolve(name), batchRows);
    } catch (IOException e) {
      LOG.error("usage is counted in memory only, and lost with the process: {}", e.toString());
      return UsageFile.inMemory(batchRows);
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Syncs a finished file, and queues its batch for sending. */
  void seal(UsageFile file) {
    var batch = file.batch();
    file.force();
    synchronized (this) {
      waiting.addLast(new Waiting(batch, file.path(), false));
    }
  }

  synchronized boolean isFull() {
    return waiting.size() >= WAITING_MAX;
  }

  synchronized int size() {
    return waiting.size();
  }

  /** The number of files from earlier processes that can't be read. */
  int unreadable() {
    return unreadable;
  }

  synchronized Optional<Waiting> oldest() {
    return Optional.ofNullable(waiting.peekFirst());
  }

  /** Deletes a batch that the tenant state accepted. */
  synchronized void taken(Waiting one) {
    waiting.remove(one);
    delete(one.path());
  }

  /** Puts a batch behind all others. */
  synchronized void postpone(Waiting one) {
    waiting.remove(one);
    waiting.addLast(one);
  }

  /**
   * Marks a refused batch to be sent row by row. Its file is renamed before the first row is sent:
   * if the batch were later accepted whole, its rows would count twice.
   *
   * @return false, and nothing is changed, when the rename fails
   */
  synchronized boolean divide(Waiting whole) {
    var path = whole.path();
    if (path != null) {
      try {
        path = Files.move(path, beside(path, BY_ROW), StandardCopyOption.ATOMIC_MOVE);
      } catch (IOException e) {
        LOG.error("a refused batch of usage can't be divided: {}", e.toString());
        return false;
      }
    }
    waiting.remove(whole);
    waiting.addFirst(new Waiting(whole.batch(), path, true));
    return true;
  }

  /**
   * Gives up a batch: its refused parts go into a file that people can read, one batch a line with
   * the reason, each line a body that {@code POST /api/edge/usage} takes.
   */
  synchronized void reject(Waiting one, Map<UsageBatch, String> refused) {
    waiting.remove(one);
    var name =
        one.path() == null
            ? folder.resolve(PREFIX + one.batch().id() + SUFFIX + REJECTED)
            : beside(one.path(), SUFFIX + REJECTED);
    var lines =
        refused.entrySet().stream()
            .map(entry -> entry.getKey().json().put("refused", entry.getValue()).toString())
            .toList();
    try {
      if (rejectedFiles() < REJECTED_MAX) {
        Files.write(name, lines, CREATE, TRUNCATE_EXISTING, WRITE, DSYNC);
        var reason = refused.values().iterator().next();
        LOG.error(
            "usage that the tenant-state service refuses is not billed, see {}: {}", name, reason);
      } else {
        LOG.error(
            "refused usage is discarded, since the limit of {} files is reached; its first line:"
                + " {}",
            REJECTED_MAX,
            lines.getFirst());
      }
      delete(one.path());
    } catch (IOException e) {
      // On a disk that is full the batch stays as it is, and is sent again after the next start.
      LOG.error("refused usage can't be written to {}: {}", name, e.toString());
    }
  }

  /** Deletes an empty file. */
  void discard(UsageFile empty) {
    delete(empty.path());
  }

  private long rejectedFiles() throws IOException {
    try (var files = Files.list(folder)) {
      return files.filter(file -> file.toString().endsWith(REJECTED)).count();
    }
  }

  private static boolean holdsBatch(Path path) {
    var name = path.getFileName().toString();
    return name.endsWith(SUFFIX) || name.endsWith(BY_ROW);
  }

  private static Path beside(Path path, String suffix) {
    var name = path.getFileName().toString();
    return path.resolveSibling(name.substring(0, name.indexOf(SUFFIX)) + suffix);
  }

  /** An unreadable file blocks neither the proxy's start nor the other files. */
  private void recover(Path path) {
    try {
      var batch = UsageFile.read(path);
      if (batch == null || batch.rows().isEmpty()) {
        delete(path);
      } else {
        waiting.addLast(new Waiting(batch, path, path.toString().endsWith(BY_ROW)));
      }
    } catch (IOException e) {
      unreadable++;
      LOG.error("usage in {} can't be read and is not billed: {}", path, e.toString());
      try {
        Files.move(path, Path.of(path + UNREADABLE));
      } catch (IOException stays) {
        LOG.warn("can't move the usage file aside: {}", stays.toString());
      }
    }
  }

  private static void delete(Path path) {
    if (path == null) {
      return;
    }
    try {
      Files.deleteIfExists(path);
    } catch (IOException e) {
      // It is sent again after a restart, and deduplicated by its id.
      LOG.warn("can't delete an accepted usage batch: {}", e.toString());
    }
  }
}
