package dev.queencell.cell.status;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * A whole cell at one moment.
 *
 * @param home where it lives
 * @param isUp whether it was brought up and not taken down since
 * @param caps what was asked for and what the kernel enforces
 * @param processes the units that the cell runs, in the order of their start
 * @param proxyAdminPort where the proxy answers its operator
 * @param isEnforcing whether the proxy refuses what is over a limit, or only counts it
 * @param pg the server of the messages
 * @param pgMode embedded, system or external
 * @param statePg the server of the tenant state
 * @param disk bytes that the home and its databases take, and that are left
 * @param console where people sign in
 */
record CellStatus(
    String home,
    boolean isUp,
    Caps caps,
    List<UnitStatus> processes,
    int proxyAdminPort,
    boolean isEnforcing,
    PostgresView pg,
    String pgMode,
    PostgresView statePg,
    Disk disk,
    Console console) {

  /**
   * The web console.
   *
   * @param email of the operator's account; empty, like the file, when {@code up} made none
   */
  record Console(String url, String email, String passwordFile) {}

  /** Exit codes of {@code status}, for scripts. */
  static final int EXIT_HEALTHY = 0;

  static final int EXIT_UNHEALTHY = 3;
  static final int EXIT_DOWN = 4;

  CellStatus {
    processes = List.copyOf(processes);
  }

  /** The ages in the database of a service, {@code broker} or {@code state}; null when unknown. */
  Ages ages(String service) {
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
    if (!isUp || processes.stream().noneMatch(UnitStatus::exists)) {
      return EXIT_DOWN;
    }
    boolean allHealthy = processes.stream().allMatch(one -> one.health().isHealthy());
    return allHealthy && pg.health().isHealthy() ? EXIT_HEALTHY : EXIT_UNHEALTHY;
  }

  /**
   * @param how systemd, cgroup or none
   * @param why what decided that
   * @param askedCpus 0 for no cap
   * @param askedMemoryGib 0 for no cap
   * @param group the whole cell's group as the kernel shows it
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
   * One process of the cell.
   *
   * @param name like {@code broker}
   * @param cgroup its group below the hierarchy's root; empty when it has none
   * @param cpuMicros processor time so far, of its group where it has one
   * @param cpuPercent of one CPU, over the moment that was looked at
   * @param memoryBytes charged to its group, files in memory included; without a group what is
   *     resident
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
   * The sizes of three folders and of the whole home, and the room on its file system.
   *
   * @param promisedBytes the sum of the storage quotas of the cell's clusters; null when the tenant
   *     state does not tell, or the messages are on another disk
   * @param plansWithoutRetention the codes of plans that have no default retention
   * @param raisedQuotas the clusters whose storage quota an upgrade has raised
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
      List<String> raisedQuotas,
      List<String> lateDeletions) {
    /** What the messages take already, and may take yet. */
    long roomBytes() {
      return pgBytes + freeBytes;
    }
  }
}
