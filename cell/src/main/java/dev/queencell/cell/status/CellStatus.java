package dev.queencell.cell.status;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import dev.queencell.cell.home.CellHome;
import dev.queencell.platform.sql.DatabaseAges;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;

/**
 * A snapshot of the state of a whole cell (a queue installation), which the {@code status} command
 * prints.
 *
 * @param home the cell's home, with its settings
 * @param isUp whether it was brought up and not taken down since
 * @param caps the requested and the enforced CPU and memory limits
 * @param processes the cell's processes, in the order of their start
 * @param isEnforcing whether the proxy refuses requests over a limit, or only counts them
 * @param isBrokerOpen whether the broker serves callers without a token
 * @param targets which HTTP endpoints of tenants the proxy calls
 * @param proxies all proxies of the tenant state
 * @param pg the PostgreSQL server of the messages
 * @param statePg the PostgreSQL server of the tenant-state service
 * @param disk the used and free disk space
 * @param backupAgeSeconds the time since the last backup began; null if none is known
 * @param archive the archiving of the WAL
 */
record CellStatus(
    CellHome home,
    boolean isUp,
    Caps caps,
    List<UnitStatus> processes,
    boolean isEnforcing,
    boolean isBrokerOpen,
    Targets targets,
    Proxies proxies,
    PostgresView pg,
    PostgresView statePg,
    Disk disk,
    Long backupAgeSeconds,
    ArchiveStatus archive) {

  /**
   * The mode of delivery to tenants' HTTP endpoints.
   *
   * @param mode off, public or trusted
   * @param trustsStrangers whether the mode is trusted while anybody may sign up
   * @param waiting the targets that get no call because the mode is off
   */
  record Targets(String mode, boolean trustsStrangers, long waiting) {}

  /**
   * The live proxies that share the cell's tenant state, on whichever machine.
   *
   * @param settings how many have each combination of enforcement and mode of targets
   */
  record Proxies(int count, SortedMap<String, Long> settings) {
    /** From the settings of each proxy; null stands for unknown ones. */
    static Proxies of(List<String> each) {
      var known = each.stream().filter(Objects::nonNull);
      return new Proxies(
          each.size(), known.collect(groupingBy(one -> one, TreeMap::new, counting())));
    }

    boolean agree() {
      return settings.size() <= 1;
    }
  }

  /** Exit codes of {@code status}, for scripts. */
  static final int EXIT_HEALTHY = 0;

  static final int EXIT_UNHEALTHY = 3;
  static final int EXIT_DOWN = 4;

  CellStatus {
    processes = List.copyOf(processes);
  }

  String consoleUrl() {
    return home.get("PROXY_URL") + "/console";
  }

  /** The ages in the database of a service, {@code broker} or {@code state}; null when unknown. */
  DatabaseAges ages(String service) {
    return processes.stream()
        .filter(one -> one.name().equals(service))
        .findFirst()
        .map(one -> one.health().ages())
        .orElse(null);
  }

  /** The broker's clocks; empty while it does not respond. */
  Optional<Clocks> clocks() {
    return processes.stream()
        .map(one -> one.health().clocks())
        .filter(Objects::nonNull)
        .findFirst();
  }

  int exitCode() {
    int code = exitCodeOfProcesses();
    return code == EXIT_HEALTHY && archive.hasGap() ? EXIT_UNHEALTHY : code;
  }

  /** For {@code up}, which must not fail for a gap in the archive: only a running cell mends it. */
  int exitCodeOfProcesses() {
    if (!isUp || processes.stream().noneMatch(UnitStatus::exists)) {
      return EXIT_DOWN;
    }
    boolean allHealthy = processes.stream().allMatch(one -> one.health().isHealthy());
    return allHealthy && pg.health().isHealthy() ? EXIT_HEALTHY : EXIT_UNHEALTHY;
  }

  /**
   * The CPU and memory limits that were requested for a cell, and those that the kernel enforces.
   *
   * @param how the mechanism: systemd, cgroup or none
   * @param why the reason for that mechanism
   * @param askedCpus 0 for no cap
   * @param askedMemoryGib 0 for no cap
   * @param group the whole cell's control group as the kernel shows it
   */
  record Caps(String how, String why, double askedCpus, double askedMemoryGib, GroupUse group) {
    /** Whether the kernel holds the cell to any number at all. */
    boolean isCapped() {
      return !group.caps().equals(dev.queencell.cell.cgroup.Caps.NONE);
    }

    /**
     * What was asked for and is not in force, in words; empty when all is, or where there is
     * nothing to enforce it with.
     */
    String missing() {
      var missing = new StringJoiner(", ");
      if (askedCpus > 0 && group.caps().cpus() == 0) {
        missing.add("the CPU cap is not in force");
      }
      if (askedMemoryGib > 0 && group.caps().memoryBytes() == 0) {
        missing.add("the memory cap is not in force");
      }
      return how.equals("none") ? "" : missing.toString();
    }
  }

  /**
   * The state, resource usage and health of one process of the cell.
   *
   * @param name like {@code broker}
   * @param cgroup its group below the hierarchy's root; empty when it has none
   * @param cpuMicros processor time so far, of its group where it has one
   * @param cpuPercent of one CPU, over a short sampling interval
   * @param memoryBytes charged to its group, page cache included; without a group its resident
   *     memory
   * @param residentBytes in use by its processes, shared pages counted once
   */
  record UnitStatus(
      String name,
      UnitRun run,
      int port,
      String cgroup,
      long uptimeMs,
      long cpuMicros,
      double cpuPercent,
      long memoryBytes,
      long residentBytes,
      Health health) {
    boolean exists() {
      return run.state() == UnitRun.State.RUNNING || run.state() == UnitRun.State.RESTARTING;
    }
  }

  /**
   * A cell's disk usage: the sizes of its databases, logs and whole home directory, the free space,
   * and storage facts that the status warns about.
   *
   * @param promisedBytes the sum of the storage quotas of the cell's clusters; null when it is
   *     unknown, or the messages are on another disk
   * @param plansWithoutRetention the codes of plans that have no default retention
   * @param lateDeletions deleted tenants that still have rows, each with the reason
   */
  record Disk(
      long pgBytes,
      long statepgBytes,
      long logBytes,
      long usedBytes,
      long freeBytes,
      Long promisedBytes,
      List<String> plansWithoutRetention,
      List<String> lateDeletions) {
    /** What the messages take already, and may take yet. */
    long capacityBytes() {
      return pgBytes + freeBytes;
    }
  }
}
