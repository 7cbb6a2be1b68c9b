package dev.queencell.broker.owner;

import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.Disk.Level;
import dev.queencell.broker.storage.DiskUsage;
import dev.queencell.broker.storage.Reserve;
import dev.queencell.broker.storage.WaterMarks;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.platform.Housekeeping;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Background thread that measures the free space of the database's disk every second, and updates
 * {@link Disk} with the tenants that may not add data. While this broker owns the database, it
 * holds some disk space as ballast ({@link Reserve}), and frees it when the free space falls below
 * the lower of two thresholds ({@link WaterMarks}).
 */
public final class DiskWatch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DiskWatch.class);
  private static final long INTERVAL_MS = 1_000;

  /** An attempt to fill the reserve may take the disk's last block for a moment. */
  private static final int CHECKS_BETWEEN_FILLS = 10;

  /**
   * Unless the disk is between the watermarks, tenants' bytes are read once in this many checks.
   */
  private static final int CHECKS_BETWEEN_FITS = 300;

  private final OwnerEngine engine;
  private final Extent extent;
  private final Disk disk;
  private final Housekeeping thread = Housekeeping.onPlatformThread("disk");
  private int checksUntilFill;
  private int checksUntilFit;
  private int loggedMarks;
  private String loggedFailure;

  /**
   * Settings for measuring the database's free disk space. With neither folder nor size, the disk
   * counts as full only when PostgreSQL reports that.
   *
   * @param folder on the file system of a PostgreSQL on this machine; or null
   * @param sizeBytes that the database may reach, if there is no folder; or 0
   * @param isRehearsal whether production may share the disk, so that all tenants here must be
   *     refused before any is there
   */
  public record Extent(Path folder, long sizeBytes, boolean isRehearsal) {}

  public DiskWatch(OwnerEngine engine, Extent extent) {
    this.engine = engine;
    this.extent = extent;
    this.disk = engine.disk();
  }

  /** Starts the thread that checks the disk until {@link #close}. */
  public void start() {
    thread.every("watch the database's disk", 0, INTERVAL_MS, this::look);
  }

  /** Measures once and acts on the result. A value that can't be measured now is left unchanged. */
  public void look() {
    try {
      if (engine.role() == Role.STANDBY) {
        disk.close();
        return;
      }
      measure();
      if (engine.role() == Role.OWNER) {
        tendReserve();
        disk.limitWal();
        disk.saveUsage();
      }
    } catch (SQLException e) {
      if (!disk.notice(e) && !e.toString().equals(loggedFailure)) {
        loggedFailure = e.toString();
        LOG.warn("can't watch the database's disk now: {}", e.getMessage());
      }
    }
    logLevelChange();
  }

  private void measure() throws SQLException {
    var folder = extent.folder() == null ? null : extent.folder().toFile();
    long size = folder == null ? extent.sizeBytes() : folder.getTotalSpace();
    if (size == 0) {
      return;
    }
    long free = folder == null ? Math.max(0, size - disk.databaseBytes()) : folder.getUsableSpace();
    var marks = WaterMarks.of(size);
    long sparedBytes = extent.isRehearsal() ? marks.firstBytes() : 0;
    // The space of a released reserve is not available for growth.
    long available = free + disk.reserve.heldBytes() - Reserve.BYTES - sparedBytes;
    int passed = marks.passed(available, disk.level().marksPassed());
    disk.measured(
        new Level(
            Math.max(0, available),
            size,
            passed,
            passed == 1 ? refused(marks, available) : Set.of()));
    if (passed == 2) {
      disk.reserve.release();
    } else if (--checksUntilFit < 0 && uses().isPresent()) {
      checksUntilFit = CHECKS_BETWEEN_FITS;
      disk.usage.fitInto(disk.databaseBytes() - disk.reserve.heldBytes(), marks.firstBytes());
    }
  }

  private Set<UUID> refused(WaterMarks marks, long available) {
    return uses().map(uses -> marks.refused(available, uses)).orElse(disk.level().refused());
  }

  /** Measures what the tenants store; empty while this broker can't determine that. */
  private Optional<Map<UUID, DiskUsage.Use>> uses() {
    try {
      if (engine.role() == Role.OWNER) {
        disk.restoreUsage();
        return Optional.of(disk.usage.measured(new QueueCalls(engine.calls()).storedBytes()));
      }
    } catch (SQLException | EngineUnavailableException | IllegalStateException e) {
      LOG.debug("the tenants' storage usage can't be read now: {}", e.getMessage());
    }
    return Optional.empty();
  }

  private void tendReserve() throws SQLException {
    if (disk.reserve.heldBytes() > 0) {
      disk.reserve.tend();
    } else if (--checksUntilFill < 0 && disk.level().marksPassed() < 2) {
      checksUntilFill = CHECKS_BETWEEN_FILLS;
      disk.fillReserve();
    }
  }

  private void logLevelChange() {
    int marks = disk.marksPassed();
    if (marks != loggedMarks) {
      loggedMarks = marks;
      switch (marks) {
        case 0 -> LOG.info("the database's disk has free space again");
        case 1 -> LOG.warn("the database's disk is nearly full: the largest tenants can't grow");
        default -> LOG.warn("the database's disk is full: no tenant can grow");
      }
    }
  }

  @Override
  public void close() {
    thread.closeAfter(disk::close);
  }
}
