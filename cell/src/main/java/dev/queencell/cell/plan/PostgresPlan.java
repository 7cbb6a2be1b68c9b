package dev.queencell.cell.plan;

import static dev.queencell.cell.plan.Budget.GIB;
import static dev.queencell.cell.plan.Budget.MIB;

import java.util.List;

/**
 * The computed settings of one PostgreSQL server, and the most memory that it is expected to use.
 *
 * @param sharedBytes shared buffers and WAL buffers
 * @param privateBytes the sum of its processes' private memory
 * @param settings the settings for {@code postgresql.conf}
 */
record PostgresPlan(long sharedBytes, long privateBytes, List<Setting> settings) {
  /** The share of the CELL's memory, whatever the machine has. */
  static final double SHARED_BUFFERS_SHARE = 0.25;

  /** The broker's sessions on one CPU: the writer, readers, retention, ownership. */
  private static final int BUSY_SESSIONS_MIN = 6;

  /** The state service's pool. */
  private static final int TENANT_STATE_SESSIONS = 8;

  private static final int VACUUM_WORKERS_MAX = 3;

  /**
   * Maintenance and parked sessions beside those that carry the load: samplers, a psql, restarts.
   */
  private static final int SPARE_CONNECTIONS = 24;

  /** Postmaster, checkpointer, writers, launcher and the shared memory's own administration. */
  private static final long FIXED_BYTES = 20 * MIB;

  private static final long SESSION_BYTES = 3 * MIB;

  /** Sessions that sort or hash at the same moment; the broker's statements do neither. */
  private static final int SORTING_SESSIONS = 2;

  /** The server that holds the messages. */
  static PostgresPlan messages(Budget budget, long pageCacheBytes) {
    long sharedBuffers = budget.share(SHARED_BUFFERS_SHARE, 64 * MIB, 1024 * GIB);
    // Each session and worker takes memory: more CPUs only help where there is some for them.
    int parallel = Math.max(1, Math.min(budget.processors(), (int) (budget.memoryBytes() / GIB)));
    int busySessions = BUSY_SESSIONS_MIN + 2 * parallel;
    long workMem = budget.share(1.0 / 256, 4 * MIB, 64 * MIB);
    long maintenanceWorkMem = budget.share(1.0 / 64, 16 * MIB, GIB);
    int vacuumWorkers = Math.min(VACUUM_WORKERS_MAX, parallel);
    long walBuffers = Math.clamp(sharedBuffers / 32 / MIB * MIB, 4 * MIB, 16 * MIB);

    var settings = new Settings();
    addDurability(settings);
    settings.add("shared_buffers", mb(sharedBuffers), "25 % of the cell's memory");
    settings.add(
        "effective_cache_size",
        mb(sharedBuffers + pageCacheBytes),
        "shared buffers and what the plan leaves to the page cache under the same cap");
    settings.add(
        "max_connections",
        busySessions + SPARE_CONNECTIONS,
        "the broker's %d busy sessions, plus samplers, psql and the overlap during a restart"
            .formatted(busySessions));
    settings.add("work_mem", mb(workMem), "1/256 of the memory; few statements here sort");
    settings.add(
        "maintenance_work_mem", mb(maintenanceWorkMem), "1/64 of the memory, for index builds");
    settings.add(
        "autovacuum_work_mem",
        mb(maintenanceWorkMem),
        "the same for each of %d vacuum workers".formatted(vacuumWorkers));
    settings.add(
        "autovacuum_max_workers",
        vacuumWorkers,
        "as many as can run beside the load on %s CPUs".formatted(Budget.text(budget.cpus())));
    settings.add(
        "autovacuum_naptime",
        "15s",
        "queue tables turn over in minutes; the default minute lets dead rows pile up");
    addWal(settings, budget, walBuffers);
    addIo(settings, budget);
    addShape(settings, budget);
    return new PostgresPlan(
        sharedBuffers + walBuffers,
        FIXED_BYTES
            + busySessions * SESSION_BYTES
            + SORTING_SESSIONS * workMem
            + vacuumWorkers * (maintenanceWorkMem / 4 + SESSION_BYTES),
        settings.toList());
  }

  /** The small server that holds tenants, plans and usage. */
  static PostgresPlan tenantState(Budget budget) {
    long sharedBuffers = budget.share(1.0 / 64, 16 * MIB, 256 * MIB);
    var settings = new Settings();
    addDurability(settings);
    settings.add(
        "shared_buffers",
        mb(sharedBuffers),
        "tenants, keys and usage are small: 1/64 of the memory, 16 to 256 MB");
    settings.add("effective_cache_size", mb(2 * sharedBuffers), "small, as the data is");
    settings.add("max_connections", "24", "the state service's pool, samplers and psql");
    settings.add("work_mem", "2MB", "reads by key only");
    settings.add("maintenance_work_mem", "16MB", "small tables");
    settings.add("autovacuum_max_workers", "1", "small tables");
    settings.add("autovacuum_vacuum_cost_delay", "20ms", "a vacuum leaves the CPU to the tenants");
    settings.add(
        "default_statistics_target",
        "10",
        "reads by key need few statistics, and ANALYZE sorts its sample without a pause");
    settings.add("max_wal_size", "256MB", "few writes");
    settings.add("min_wal_size", "64MB", "few writes");
    addAgeBounds(settings, GIB);
    settings.add("checkpoint_timeout", "30min", "few writes");
    settings.add("io_method", "sync", "everything is in memory: no workers to pay for");
    addShape(settings, budget);
    return new PostgresPlan(
        sharedBuffers + MIB, 12 * MIB + TENANT_STATE_SESSIONS * SESSION_BYTES, settings.toList());
  }

  long ceilingBytes() {
    return sharedBytes + privateBytes;
  }

  private static void addDurability(Settings settings) {
    var reason = "acknowledged writes must survive a crash, so this is always on";
    settings.add("fsync", "on", reason);
    settings.add("synchronous_commit", "on", reason);
    settings.add("full_page_writes", "on", reason);
  }

  private static void addWal(Settings settings, Budget budget, long walBuffers) {
    long maxWal = budget.share(0.5, GIB, 16 * GIB);
    settings.add(
        "wal_buffers",
        mb(walBuffers),
        "1/32 of shared buffers, 16 MB at most: one shared commit fits");
    settings.add(
        "max_wal_size",
        mb(maxWal),
        "half the memory, 1 to 16 GB on disk: checkpoints are triggered by time, not by volume");
    settings.add("min_wal_size", mb(maxWal / 4), "segments are recycled, not created under load");
    settings.add(
        "checkpoint_timeout",
        "15min",
        "a page changed again costs a full image once per checkpoint; recovery stays in minutes");
    settings.add("checkpoint_completion_target", "0.9", "spreads a checkpoint's writes evenly");
    settings.add(
        "backend_flush_after",
        "1MB",
        "large writes reach the disk as they come, not in a checkpoint's sync that stalls commits");
    addAgeBounds(settings, 2 * maxWal);
  }

  private static void addAgeBounds(Settings settings, long slotWalBytes) {
    settings.add(
        "idle_in_transaction_session_timeout",
        "10min",
        "a forgotten transaction keeps dead rows and locks; dumps, moves and migrations are exempt");
    settings.add(
        "max_slot_wal_keep_size",
        mb(slotWalBytes),
        "a replication slot that falls further behind is invalidated before its WAL fills the"
            + " disk");
  }

  private static void addIo(Settings settings, Budget budget) {
    boolean isSmall = budget.cpus() <= 2;
    settings.add(
        "io_method",
        isSmall ? "sync" : "worker",
        isSmall
            ? "on few CPUs a read by the backend itself is cheaper than a switch to a worker"
            : "reads ahead in workers of its own");
    if (!isSmall) {
      settings.add(
          "io_workers", Math.clamp(budget.processors() / 4, 2, 8), "a quarter of the CPUs");
    }
  }

  private static void addShape(Settings settings, Budget budget) {
    settings.add("jit", "off", "short statements: compiling one costs more than running it");
    settings.add(
        "max_parallel_workers_per_gather",
        budget.cpus() <= 2 ? "0" : "2",
        "no statement on the hot path gains; a report must not take the cell's CPUs");
    settings.add(
        "huge_pages",
        "off",
        "huge pages come from a machine-wide pool that does not count against the cap");
    settings.add("random_page_cost", "1.1", "solid-state disks");
    settings.add("update_process_title", "off", "saves a write per statement");
    settings.add("track_io_timing", "on", "read and write times for the samplers");
    settings.add(
        "track_wal_io_timing",
        "on",
        "the measured sync time goes with every result; one clock reading per sync");
  }

  private static String mb(long bytes) {
    return bytes / MIB + "MB";
  }
}
