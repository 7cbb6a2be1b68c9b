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

/** Consecutive records of one file that are replayed together. Used by one thread. */
final class Batch {
  private static final Logger LOG = LoggerFactory.getLogger(Batch.class);
  private static final int BYTES_MAX = 8 * 1024 * 1024;

  /** One record of the batch. */
  static final class Entry {
    final byte[] body;
    final SpoolRecord record;
    final String name;
    boolean settled;
    int attempts;

    /**
     * Makes an entry that is not settled yet.
     *
     * @param record null when its body can't be read
     * @param name of its file under {@code failed/}: the spool file and the position
     */
    Entry(byte[] body, SpoolRecord record, String name) {
      this.body = body;
      this.record = record;
      this.name = name;
    }

    PushItem item() {
      return record.item();
    }
  }

  final List<Entry> entries = new ArrayList<>();
  private final Spool spool;
  private final SpoolFile file;
  private long endBytes;

  private Batch(Spool spool, SpoolFile file) {
    this.spool = spool;
    this.file = file;
    this.endBytes = file.replayedBytes();
  }

  /**
   * Reads the oldest records; null when none is durable, or their file is corrupt and was set
   * aside.
   */
  static Batch oldest(Spool spool) throws IOException {
    var file = spool.oldest();
    if (file == null) {
      return null;
    }
    var batch = new Batch(spool, file);
    try {
      batch.read();
    } catch (IOException e) {
      if (batch.entries.isEmpty()) {
        LOG.error("a spool file can't be read on: {}", e.getMessage());
        spool.setAside(file);
        return null;
      }
    }
    return batch;
  }

  private void read() throws IOException {
    long limit = Math.min(file.durableBytes(), endBytes + BYTES_MAX);
    while (entries.size() < spool.config.batchMax() && endBytes < limit) {
      var body = file.body(endBytes);
      if (body == null) {
        throw new IOException("%s is spoiled at byte %d".formatted(file.path, endBytes));
      }
      var name = "%s-%d.record".formatted(file.path.getFileName(), endBytes);
      entries.add(new Entry(body, SpoolRecord.decode(body, spool.cipher), name));
      endBytes += SpoolRecord.HEADER_BYTES + body.length;
    }
  }

  /** Takes the records out of the spool, once all of them are stored or set aside. */
  void finish() throws IOException {
    file.mark(endBytes);
    spool.pending.remove(
        entries.stream().mapToInt(one -> SpoolRecord.bucketOf(one.body)).toArray());
    if (file.isReplayed()) {
      // Removes the file.
      spool.oldest();
    }
  }

  boolean settled() {
    return entries.stream().allMatch(entry -> entry.settled);
  }

  /** The unsettled records by tenant, each in the order of the file. */
  Map<UUID, List<Entry>> unsettled() {
    Map<UUID, List<Entry>> byTenant = new LinkedHashMap<>();
    for (var entry : entries) {
      if (!entry.settled && entry.record != null) {
        byTenant.computeIfAbsent(entry.record.tenant(), key -> new ArrayList<>()).add(entry);
      }
    }
    return byTenant;
  }
}
