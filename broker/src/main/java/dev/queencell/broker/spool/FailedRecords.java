package dev.queencell.broker.spool;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory {@code failed/} of the spool, which buffers pushes on disk during a database
 * outage. It holds a file for each push that could not be replayed into the database, and the
 * unread remainders of corrupt spool files. Operators may add and delete files at any time.
 * Thread-safe.
 */
final class FailedRecords {
  static final String RECORD_SUFFIX = ".record";
  static final String CORRUPT_SUFFIX = ".spoiled";

  private static final Logger LOG = LoggerFactory.getLogger(FailedRecords.class);
  private static final Pattern NUMBER = Pattern.compile("[0-9]{16}");

  /** Changes of a directory within this time may get the same modification time. */
  private static final long TIMESTAMP_GRAIN_MS = 1_000;

  /** Earlier releases named a record by its file's number and its unpadded position. */
  private static final Comparator<String> OLDEST_FIRST =
      Comparator.comparingLong(FailedRecords::numberOf)
          .thenComparingInt(String::length)
          .thenComparing(Comparator.naturalOrder());

  private final Path directory;
  private final AtomicLong lastNumber = new AtomicLong();
  private final AtomicLong bytes = new AtomicLong();
  private int files;
  private long countedModifiedMs = -1;

  FailedRecords(Path spool) throws IOException {
    directory = spool.resolve("failed");
    Permissions.makeDirectories(directory);
    count();
  }

  /** Writes each record's body to its own file; durable on return. */
  void keep(List<byte[]> bodies) throws IOException {
    for (var body : bodies) {
      write(SpoolRecord.tenantOf(body) + RECORD_SUFFIX, new ByteArrayInputStream(body));
    }
    Permissions.force(directory);
  }

  /** Copies a corrupt file from a position on; durable on return. */
  void keepEnd(Path file, long fromBytes) throws IOException {
    try (var in = Files.newInputStream(file)) {
      in.skipNBytes(Math.min(fromBytes, Files.size(file)));
      write(file.getFileName() + CORRUPT_SUFFIX, in);
    }
    Permissions.force(directory);
  }

  /** A record's file has no checksum, so it gets its name only when it is complete. */
  private void write(String name, InputStream content) throws IOException {
    Permissions.makeDirectories(directory);
    var numbered = "%016d-%s".formatted(lastNumber.incrementAndGet(), name);
    var draft = directory.resolve(numbered + ".draft");
    try (var channel = Permissions.open(draft, StandardOpenOption.CREATE_NEW)) {
      long size = content.transferTo(Channels.newOutputStream(channel));
      channel.force(true);
      Files.move(draft, directory.resolve(numbered));
      bytes.addAndGet(size);
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  /** The oldest files whose names a filter accepts, in their order. */
  List<Path> oldest(Predicate<String> filter, int filesMax) throws IOException {
    var names = new TreeSet<>(OLDEST_FIRST);
    Permissions.makeDirectories(directory);
    try (var all = Files.newDirectoryStream(directory)) {
      for (var path : all) {
        var name = path.getFileName().toString();
        if (filter.test(name) && names.add(name) && names.size() > filesMax) {
          names.pollLast();
        }
      }
    }
    return names.stream().map(directory::resolve).toList();
  }

  /** The number of files. Lists the directory only if it has changed. */
  synchronized int count() {
    long modifiedMs = directory.toFile().lastModified();
    if (modifiedMs == countedModifiedMs) {
      return files;
    }
    boolean isSettled = System.currentTimeMillis() - modifiedMs > TIMESTAMP_GRAIN_MS;
    countedModifiedMs = isSettled ? modifiedMs : -1;
    files = 0;
    long sum = 0;
    try (var all = Files.newDirectoryStream(directory)) {
      for (var path : all) {
        files++;
        sum += path.toFile().length();
        lastNumber.accumulateAndGet(numberOf(path.getFileName().toString()), Math::max);
      }
    } catch (IOException e) {
      LOG.warn("can't list {}: {}", directory, e.toString());
      countedModifiedMs = -1;
    }
    bytes.set(sum);
    return files;
  }

  /** The size of all files; deleted ones are included until the next {@link #count}. */
  long bytes() {
    return bytes.get();
  }

  private static long numberOf(String name) {
    var number = NUMBER.matcher(name);
    return number.lookingAt() ? Long.parseLong(number.group()) : 0;
  }
}
