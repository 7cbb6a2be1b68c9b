package dev.queencell.broker.spool;

import dev.queencell.broker.engine.PushItem;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consecutive records of one spool file, which are read into memory and replayed into the database
 * together. The spool holds pushes on local disk during a database outage. Used by one thread.
 */
final class Batch {
  static final int BYTES_MAX = 8 * 1024 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(Batch.class);

  /**
   * One spooled message, as its raw bytes and in decoded form.
   *
   * @param record null when the body can't be decoded
   */
  record Entry(byte[] body, SpoolRecord record) {
    PushItem item() {
      return record.item();
    }
  }

  final List<Entry> entries = new ArrayList<>();

  private final Spool spool;
  private final SpoolDirectory directory;
  private final SpoolFile file;
  private long endBytes;

  private Batch(Spool spool, SpoolDirectory directory, SpoolFile file) {
    this.spool = spool;
    this.directory = directory;
    this.file = file;
    this.endBytes = file.replayedBytes();
  }

  /** Reads the oldest records of the files that all tenants share. */
  static Batch oldest(Spool spool) throws IOException {
    return oldest(spool, spool.shared, BYTES_MAX);
  }

  /**
   * Reads a directory's oldest records; null when none is durable, or their file is corrupt and was
   * set aside. The last record may end beyond {@code bytesMax}.
   */
  static Batch oldest(Spool spool, SpoolDirectory directory, int bytesMax) throws IOException {
    var file = spool.oldest(directory);
    if (file == null) {
      return null;
    }
    var batch = new Batch(spool, directory, file);
    batch.read(bytesMax);
    if (batch.entries.isEmpty()) {
      LOG.error("{} is corrupt at byte {}; the rest goes to failed/", file.path, batch.endBytes);
      spool.setAside(directory, file);
      return null;
    }
    return batch;
  }

  /** The batch of entries that have just been appended to an empty directory. */
  static Batch ofAppended(Spool spool, SpoolDirectory directory, List<Entry> entries)
      throws IOException {
    var batch = new Batch(spool, directory, spool.oldest(directory));
    entries.forEach(batch::add);
    return batch;
  }

  private void read(int bytesMax) throws IOException {
    long limit = Math.min(file.durableBytes(), endBytes + bytesMax);
    while (entries.size() < spool.config.batchMax() && endBytes < limit) {
      var body = file.body(endBytes);
      if (body == null) {
        return;
      }
      add(new Entry(body, SpoolRecord.decode(body, spool.cipher)));
    }
  }

  private void add(Entry entry) {
    entries.add(entry);
    endBytes += SpoolRecord.HEADER_BYTES + entry.body.length;
  }

  long bytes() {
    return endBytes - file.replayedBytes();
  }

  /** Marks the records as replayed, once each is durable elsewhere. Idempotent. */
  void finish() throws IOException {
    if (bytes() > 0) {
      file.mark(endBytes);
      directory.pending.remove(SpoolRecord.bucketsOf(bodies(entries)));
    }
    if (file.isReplayed()) {
      // Removes the file.
      spool.oldest(directory);
    }
  }

  static List<byte[]> bodies(List<Entry> entries) {
    return entries.stream().map(Entry::body).toList();
  }

  /** Each tenant's records, in the order of the file. */
  Map<UUID, List<Entry>> byTenant() {
    Map<UUID, List<Entry>> byTenant = new LinkedHashMap<>();
    for (var entry : entries) {
      byTenant.computeIfAbsent(SpoolRecord.tenantOf(entry.body), _ -> new ArrayList<>()).add(entry);
    }
    return byTenant;
  }
}
