package dev.queencell.broker.spool;

import java.io.IOException;
import java.util.List;

/**
 * Replays into the database the pushes of one deferred tenant that were buffered on disk during an
 * outage, a batch at a time. A tenant is deferred when its replay stalls or fails, and its records
 * then have their own directory. Used by the replay thread.
 */
final class DeferredReplay {
  private static final int BATCH_BYTES_MAX = 256 * 1024;

  final TenantReplay replay;
  private final Spool spool;
  private final SpoolDirectory directory;

  /** Null while no records are in memory. */
  private Batch batch;

  /**
   * @param replay its records, if it has any, are all that the tenant's directory holds
   */
  DeferredReplay(Spool spool, TenantReplay replay) throws IOException {
    this.spool = spool;
    this.replay = replay;
    this.directory = spool.deferred.of(replay.tenant);
    this.batch =
        replay.entries.isEmpty() ? null : Batch.ofAppended(spool, directory, replay.entries);
  }

  long bytesInMemory() {
    return batch == null ? 0 : batch.bytes();
  }

  /** Collects the result of a finished attempt; true when the tenant has caught up. */
  boolean collect() throws IOException {
    if (batch != null && replay.collect()) {
      batch.finish();
      batch = null;
    } else if (batch != null && !replay.isRunning() && replay.entries.equals(batch.entries)) {
      // Nothing was stored, so the next attempt can read the records from disk again.
      replay.entries = List.of();
      batch = null;
    }
    spool.deferred.setFailing(replay.tenant, replay.isFailing());
    return directory.pending.records() == 0;
  }

  /**
   * @param mayRead whether the replay has memory for another batch
   */
  void startIfDue(boolean mayRead) throws IOException {
    if (batch == null && mayRead && replay.isDue()) {
      batch = Batch.oldest(spool, directory, BATCH_BYTES_MAX);
      replay.entries = batch == null ? List.of() : batch.entries;
    }
    replay.startIfDue();
  }
}
