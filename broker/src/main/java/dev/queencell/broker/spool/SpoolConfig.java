package dev.queencell.broker.spool;

import java.nio.file.Path;

/**
 * Settings of the spool, which buffers pushes on local disk while the database is unavailable.
 *
 * @param directory used by this broker alone; created if it is missing
 * @param bytesMax the limit for all files together, including those of failed records
 * @param recordsPerFile the records after which the next file begins
 * @param batchMax the most records in one replayed push
 * @param retryMs the replay's retry interval while the engine is unavailable
 */
public record SpoolConfig(
    Path directory, long bytesMax, int recordsPerFile, int batchMax, long retryMs) {
  public static final long BYTES_MAX_DEFAULT = 1L << 30;
  public static final int RECORDS_PER_FILE_DEFAULT = 10_000;
  public static final int BATCH_MAX_DEFAULT = 1_000;
  public static final long RETRY_MS_DEFAULT = 100;
}
