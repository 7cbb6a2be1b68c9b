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
 * The batches that wait for the tenant state, oldest first: what earlier processes left in the
 * folder, then what this one sealed. A batch leaves the disk only when it was taken, or when what
 * is refused of it stands in a file for people.
 *
 * <p>Thread-safe.
 */
final class UsageSpool {
  /**
   * A batch and where it is on disk, if it is.
   *
   * @param byRow whether it was refused whole, and is sent row by row from then on
   */
  record Waiting(UsageBatch batch, Path path, boolean byRow) {
    List<UsageBatch> parts() {
      return byRow ? batch.byRow() : List.of(batch);
    }
  }

  /** A quarter of a GiB of files. */
  static final int WAITING_MAX = 1000;

  /** Files for people to look at. */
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
   * @param folder is there, and belongs to this process alone
   * @param batchRows of a batch at most
   * @throws IllegalStateException when it can't be read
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

  /** A new file to count in, or one in memory when the disk takes none. */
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

  /** Ends a file; what it holds waits from now on. */
  void seal(UsageFile file) {
    var batch = file.batch();
    file.force();
    synchronized (this) {
      waiting.addLast(new Waiting(batch, file.path(), false));
    }
  }

  /** True when nothing more may wait. */
  synchronized boolean isFull() {
    return waiting.size() >= WAITING_MAX;
  }

  synchronized int size() {
    return waiting.size();
  }

  /** Files that an earlier process left and nobody can read. */
  int unreadable() {
    return unreadable;
  }

  synchronized Optional<Waiting> oldest() {
    return Optional.ofNullable(waiting.peekFirst());
  }

  /** Deletes a batch that the tenant state took. */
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
   * A batch that was refused whole is sent row by row. Its file tells so before the first row goes
   * out: were it sent whole again later, and taken, its rows would count twice.
   *
   * @return false, and nothing is changed, when the disk doesn't take that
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

  /** One file that can't be read keeps neither the proxy from starting nor others from counting. */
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
      // Sent again after a start, where its id tells that it was taken.
      LOG.warn("can't delete an accepted usage batch: {}", e.toString());
    }
  }
}
