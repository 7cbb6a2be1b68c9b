package dev.queencell.broker.spool;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Moves the pushes that could not be replayed into the database from {@code failed/} back into the
 * spool (the on-disk buffer for outages), oldest first. A record's file is deleted once the record
 * is durable in the spool. From a corrupt file the intact records are salvaged, and the file is
 * renamed. Used once, by one thread.
 */
final class Requeue {
  private static final int FILES_MAX = 100_000;
  private static final int CHUNK_BYTES = 1024 * 1024;

  /** Earlier releases gave this suffix to the corrupt ends that they found at a start. */
  private static final String TORN_SUFFIX = ".torn";

  private final Spool spool;
  private final List<byte[]> chunk = new ArrayList<>();
  private final List<Path> chunkFiles = new ArrayList<>();
  private long chunkBytes;
  private long records;

  Requeue(Spool spool) {
    this.spool = spool;
  }

  /** Returns the number of requeued records. */
  long run() throws IOException {
    for (var file : spool.failed.oldest(name -> isRecord(name) || isCorrupt(name), FILES_MAX)) {
      if (isCorrupt(file.toString())) {
        SpoolFile.salvage(file, 0, this::add);
        flush();
        Files.move(file, file.resolveSibling(file.getFileName() + ".salvaged"));
      } else if (Files.size(file) <= SpoolRecord.BODY_BYTES_MAX) {
        var body = Files.readAllBytes(file);
        if (SpoolRecord.decode(body, spool.cipher) != null) {
          chunkFiles.add(file);
          add(body);
        }
      }
    }
    flush();
    return records;
  }

  private static boolean isRecord(String name) {
    return name.endsWith(FailedRecords.RECORD_SUFFIX);
  }

  private static boolean isCorrupt(String name) {
    return name.endsWith(FailedRecords.CORRUPT_SUFFIX) || name.endsWith(TORN_SUFFIX);
  }

  private void add(byte[] body) throws IOException {
    chunk.add(body);
    chunkBytes += body.length;
    if (chunkBytes >= CHUNK_BYTES) {
      flush();
    }
  }

  private void flush() throws IOException {
    if (!chunk.isEmpty() && !spool.appendAgain(chunk)) {
      throw new IOException("the spool can't be written");
    }
    for (var file : chunkFiles) {
      Files.deleteIfExists(file);
    }
    records += chunk.size();
    chunk.clear();
    chunkFiles.clear();
    chunkBytes = 0;
  }
}
