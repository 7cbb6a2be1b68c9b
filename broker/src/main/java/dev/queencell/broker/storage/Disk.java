package dev.queencell.broker.storage;

import dev.queencell.broker.storage.DiskUsage.Total;
import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.Statements;
import java.sql.SQLException;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the free space of the database's disk, and determines which tenants may still add data. If
 * PostgreSQL reports a full disk, it stops all growth and frees the disk space that was held as
 * ballast ({@link Reserve}). It survives a reload of the broker's state. Thread-safe.
 */
public final class Disk implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Disk.class);
  private static final Statements SQL = Statements.beside(Disk.class);
  private static final String DISK_FULL = "53100";
  private static final String INSUFFICIENT_PRIVILEGE = "42501";

  /** One segment of WAL. */
  private static final long CHECKPOINT_BYTES_MIN = 16L << 20;

  private static final long SCARCE_BYTES = 8L << 30;

  /** The usage is saved when it has changed by the first watermark divided by this. */
  private static final int UNSAVED_DIVISOR = 32;

  public final Reserve reserve;
  public final DiskUsage usage = new DiskUsage();

  /** The age of the oldest tenant deletion that may still have rows; else 0. */
  public final AtomicLong deletionAgeSeconds = new AtomicLong();

  /** Requests that were refused for lack of disk space. */
  public final LongAdder refusals = new LongAdder();

  private final KeptSession session;
  private volatile Level level = Level.UNKNOWN;
  private volatile boolean exhausted;
  private volatile boolean isUsageRestored;
  private volatile long savedAtChangedBytes;

  /**
   * One measurement of the database disk's free space, and the tenants that are refused as a
   * result.
   *
   * @param freeBytes excluding the reserve, whether that is held or not
   * @param sizeBytes 0 when the disk can't be measured
   * @param marksPassed 0, 1 or 2 of the {@link WaterMarks}
   * @param refused the tenants that may not add data between the two watermarks
   */
  public record Level(long freeBytes, long sizeBytes, int marksPassed, Set<UUID> refused) {
    public static final Level UNKNOWN = new Level(0, 0, 0, Set.of());
  }

  /** A database transaction that is safe to retry after PostgreSQL has rejected it. */
  public interface Write {
    void run() throws SQLException;
  }

  Disk(Primary primary) {
    this.reserve =
        new Reserve(new KeptSession(primary, "reserve", Database.SOCKET_TIMEOUT_SECONDS, SQL));
    this.session = new KeptSession(primary, "disk", Database.SOCKET_TIMEOUT_SECONDS, SQL);
  }

  public Level level() {
    return level;
  }

  public void measured(Level now) {
    level = now;
  }

  /** Counts a tenant's new rows, where the disk is measured. */
  public void wrote(UUID tenant, long bytes) {
    if (level.sizeBytes() > 0) {
      usage.wrote(tenant, bytes);
    }
  }

  /** Reads the usage that the previous owner saved, once after this broker has become the owner. */
  public void restoreUsage() throws SQLException {
    if (!isUsageRestored) {
      usage.restore(session.call(tx -> tx.list("disk/read_usage", Total.class)));
      isUsageRestored = true;
    }
  }

  /** Saves the usage if it has changed enough, unless the disk is full or not measured. */
  public void saveUsage() throws SQLException {
    if (level.sizeBytes() == 0 || marksPassed() == 2) {
      return;
    }
    restoreUsage();
    long changedBytes = usage.changedBytes();
    if (changedBytes - savedAtChangedBytes
        > WaterMarks.of(level.sizeBytes()).firstBytes() / UNSAVED_DIVISOR) {
      var totals = usage.largest();
      var tenants = totals.stream().map(Total::tenant).toList();
      var bytes = totals.stream().map(Total::bytes).toList();
      session.call(tx -> tx.change("disk/write_usage", tenants, bytes));
      savedAtChangedBytes = changedBytes;
    }
  }

  /** The measured level, or 2 from a "disk full" error until the reserve is held again. */
  public int marksPassed() {
    return exhausted ? 2 : level.marksPassed();
  }

  /** Whether a tenant's data may not grow now. */
  public boolean refuses(UUID tenant) {
    return marksPassed() == 2 || level.refused().contains(tenant);
  }

  /**
   * Runs a transaction. If the disk is full, stops all growth, releases the reserve and retries.
   */
  public void write(Write write) throws SQLException {
    try {
      write.run();
    } catch (SQLException e) {
      if (!notice(e)) {
        throw e;
      }
      write.run();
    }
  }

  /** If a failure says that the disk is full: stops all growth, and releases the reserve. */
  public boolean notice(SQLException failure) {
    if (!DISK_FULL.equals(failure.getSQLState())) {
      return false;
    }
    if (!exhausted) {
      LOG.warn("PostgreSQL has found its disk full: {}", failure.getMessage());
    }
    synchronized (reserve) {
      exhausted = true;
      reserve.release();
    }
    return true;
  }

  /** Fills the reserve. Success clears the state of a "disk full" error. */
  public void fillReserve() throws SQLException {
    synchronized (reserve) {
      try {
        reserve.fill();
        exhausted = false;
      } catch (SQLException e) {
        // Without the privilege to create the reserve, the next commit shows whether the disk is
        // full.
        exhausted = exhausted && !INSUFFICIENT_PRIVILEGE.equals(e.getSQLState());
        throw e;
      }
    }
  }

  /** The size of the database's files, the reserve included. */
  public long databaseBytes() throws SQLException {
    return session.call(tx -> tx.number("disk/database_bytes"));
  }

  /**
   * When space is scarce, runs a checkpoint once the new WAL takes a quarter of the free space, so
   * that PostgreSQL reuses its WAL files. A failure is only logged.
   */
  public void limitWal() {
    if (!exhausted && (level.sizeBytes() == 0 || level.freeBytes() >= SCARCE_BYTES)) {
      return;
    }
    long bytesMax = Math.max(CHECKPOINT_BYTES_MIN, exhausted ? 0 : level.freeBytes() / 4);
    try {
      if (session.call(tx -> tx.one("disk/wal_since_checkpoint", Long.class)).orElse(0L)
          > bytesMax) {
        session.call(tx -> tx.change("disk/checkpoint"));
      }
    } catch (SQLException e) {
      LOG.debug("can't run a checkpoint now: {}", e.getMessage());
    }
  }

  /** Closes the sessions, which drops the reserve. Later calls open new ones. */
  @Override
  public void close() {
    isUsageRestored = false;
    reserve.close();
    session.close();
  }
}
