package dev.queencell.cell.status;

import dev.queencell.cell.output.Program;
import dev.queencell.cell.status.CellStatus.UnitStatus;
import dev.queencell.platform.TextTable;
import dev.queencell.platform.sql.DatabaseAges;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Formats a queue installation's status as text for a terminal. */
final class StatusText {
  // The thresholds of the alerts in docs/monitoring/alerts.yml.
  private static final long SNAPSHOT_SECONDS_MAX = 900;
  private static final long SLOT_SECONDS_MAX = 3_600;
  private static final long SLOT_WAL_BYTES_MAX = 512L << 20;
  private static final long ARCHIVE_SECONDS_MAX = 60;
  private static final long TRANSACTION_IDS_MAX = 500_000_000;

  /** The threshold of the alert in docs/monitoring/alerts.yml. */
  private static final long BACKUP_AGE_SECONDS_MAX = 26 * 3_600;

  private static final String OPEN_BROKER =
      "broker *** its port is open: whoever reaches it can act as any tenant; up --broker-auth 1 closes it ***\n";

  private static final Pattern IN_SUMMARY =
      Pattern.compile("^(kind|capped|proxy|archive) |\\*\\*\\*|FAILS");

  private static final String REHEARSAL =
      "kind   *** a rehearsal, which sends nothing outside its home; up --take-over makes it replace its original ***\n";

  private static final double GIB = 1L << 30;
  private static final double MIB = 1L << 20;

  private StatusText() {}

  static String of(CellStatus status) {
    var home = status.home();
    var text = new StringBuilder();
    text.append("cell ").append(home.get("HOME")).append('\n');
    text.append("version ").append(Program.version()).append('\n');
    text.append(home.isRehearsal() ? REHEARSAL : "kind   live, not a rehearsal\n");
    text.append(caps(status.caps())).append('\n');
    text.append(processes(status)).append('\n');
    text.append("proxy  %s; admin port %d%n".formatted(mode(status), home.port("proxy_admin")));
    text.append(targets(status.targets()));
    text.append(proxies(status.proxies()));
    text.append(status.isBrokerOpen() ? OPEN_BROKER : "");
    text.append("disk   %s%n".formatted(disk(status.disk())));
    text.append(overPromise(status.disk()));
    status
        .disk()
        .lateDeletions()
        .forEach(late -> text.append(line("a deleted tenant still has rows: " + late, true)));
    text.append(retentionAdvice(status.disk().plansWithoutRetention()));
    text.append(home.isRehearsal() ? "" : backup(status.backupAgeSeconds()));
    text.append(status.archive().text());
    status.clocks().map(Clocks::text).ifPresent(text::append);
    text.append(postgres("pg", home.get("PG_MODE"), status.pg()));
    text.append(ages(status.ages("broker")));
    text.append(postgres("statepg", "", status.statePg()));
    text.append(ages(status.ages("state")));
    var operator = home.get("OPERATOR");
    text.append("%nconsole  %s%n".formatted(status.consoleUrl()));
    if (!operator.isEmpty()) {
      text.append(
          "  sign in as %s; the password: cat '%s'%n"
              .formatted(operator, home.get("OPERATOR_PASSWORD_FILE")));
    }
    return text.toString();
  }

  /** The kind, the caps, the modes and the warnings of a healthy cell; all of another one. */
  static String summary(CellStatus status) {
    var all = of(status);
    if (status.exitCode() != CellStatus.EXIT_HEALTHY) {
      return all;
    }
    boolean isWarming = status.processes().stream().anyMatch(one -> one.health().isWarming());
    return "the cell in %s is up and healthy%s\n"
            .formatted(status.home().get("HOME"), isWarming ? "; it serves while it warms up" : "")
        + all.lines()
            .filter(IN_SUMMARY.asPredicate())
            .map(line -> line + "\n")
            .collect(Collectors.joining());
  }

  private static String caps(CellStatus.Caps caps) {
    var text = new StringBuilder();
    var inForce = caps.group().tightest();
    var usage = caps.group().usage();
    if (caps.isCapped()) {
      text.append(
          "capped by %s: %s and %s for everything together (%s)%n"
              .formatted(
                  caps.how(),
                  cpus(inForce.cpus()),
                  memory(inForce.memoryBytes()),
                  inForce.equals(caps.group().caps())
                      ? "read back from the kernel"
                      : "the machine or a parent group allows no more"));
    } else {
      text.append(
          "*** UNCAPPED (%s): measurements here are not limited by a cap ***%n"
              .formatted(caps.how()));
    }
    if (!caps.why().isEmpty()) {
      text.append("  why: ").append(caps.why()).append('\n');
    }
    if (!caps.missing().isEmpty()) {
      text.append("  *** %s ***%n".formatted(caps.missing()));
    }
    if (usage.periods().orElse(0) > 0) {
      text.append(
          "  throttled in %d of %d periods, %.1f s in all; memory %s now, %s at most%n"
              .formatted(
                  usage.throttledPeriods().orElse(0),
                  usage.periods().getAsLong(),
                  usage.throttledMicros().orElse(0) / 1e6,
                  bytes(usage.memoryBytes()),
                  bytes(usage.memoryPeakBytes())));
    }
    return text.toString();
  }

  private static String processes(CellStatus status) {
    var table =
        new TextTable(
            "process",
            "pid",
            "port",
            "up",
            "restarts",
            "cpu",
            "memory",
            "resident",
            "health",
            "cgroup");
    for (var one : status.processes()) {
      table.row(
          "queencell-" + one.name(),
          one.run().pid() > 0 ? one.run().pid() : "-",
          one.port(),
          one.uptimeMs() > 0 ? duration(one.uptimeMs()) : "-",
          one.run().restarts(),
          String.format(Locale.ROOT, "%.1f%%", one.cpuPercent()),
          bytes(one.memoryBytes()),
          bytes(one.residentBytes()),
          health(one),
          one.cgroup());
    }
    return table.render();
  }

  private static String health(UnitStatus one) {
    var detail = one.health().detail();
    if (one.health().isHealthy()) {
      var warming = one.health().isWarming() ? ", warming up" : "";
      return (detail.isEmpty() ? "well" : "well, " + detail) + warming;
    }
    return "NOT WELL" + (detail.isEmpty() ? "" : ": " + detail);
  }

  private static String mode(CellStatus status) {
    return status.isEnforcing()
        ? "enforce: requests over a limit are refused"
        : "shadow: requests over a limit are counted and allowed";
  }

  private static String targets(CellStatus.Targets targets) {
    if (targets.waiting() > 0) {
      return ("proxy  *** targets are off, so %s no calls; up --targets public or trusted switches"
              + " them on ***%n")
          .formatted(targets.waiting() == 1 ? "1 target gets" : targets.waiting() + " targets get");
    }
    var mode =
        switch (targets.mode()) {
          case "public" -> "proxy  targets public: calls HTTPS endpoints at public addresses\n";
          case "trusted" -> "proxy  targets trusted: calls endpoints in private networks too\n";
          default -> "";
        };
    var warning = "sign-up is open, so strangers can call into your network; use --targets public";
    return mode + (targets.trustsStrangers() ? line(warning, true) : "");
  }

  private static String proxies(CellStatus.Proxies proxies) {
    if (proxies.count() <= 1) {
      return "";
    }
    var text = "proxy  %d proxies share the tenants' limits%n".formatted(proxies.count());
    var kinds = new StringJoiner("; ", "they disagree: ", "; give all the same options");
    proxies.settings().forEach((options, count) -> kinds.add(count + " with " + options));
    return text + (proxies.agree() ? "" : line(kinds.toString(), true));
  }

  private static String disk(CellStatus.Disk disk) {
    return "%s used (pg %s, statepg %s, logs %s), %s free"
        .formatted(
            bytes(disk.usedBytes()),
            bytes(disk.pgBytes()),
            bytes(disk.statepgBytes()),
            bytes(disk.logBytes()),
            bytes(disk.freeBytes()));
  }

  private static String backup(Long ageSeconds) {
    if (ageSeconds == null) {
      return "backup none is recorded; vm-cell.sh backup DIR takes one\n";
    }
    var age = "the last one is %s old".formatted(duration(ageSeconds * 1000));
    return (ageSeconds > BACKUP_AGE_SECONDS_MAX ? "backup *** %s ***%n" : "backup %s%n")
        .formatted(age);
  }

  private static String retentionAdvice(List<String> plans) {
    if (plans.isEmpty()) {
      return "";
    }
    return ("  queues keep completed messages for ever under the plans %s; to give new queues a"
            + " default retention:%n    tools/tenant.sh define-plan PLAN"
            + " default_retention_seconds=86400%n")
        .formatted(String.join(", ", plans));
  }

  private static String overPromise(CellStatus.Disk disk) {
    if (disk.promisedBytes() == null || disk.promisedBytes() <= disk.capacityBytes()) {
      return "";
    }
    return "  *** the tenants' plans promise %s of storage; this disk has room for %s ***%n"
        .formatted(bytes(disk.promisedBytes()), bytes(disk.capacityBytes()));
  }

  private static String postgres(String name, String mode, PostgresView view) {
    if (!view.health().isHealthy()) {
      return "%s  NOT WELL: %s%n".formatted(name, view.health().detail());
    }
    var text = new StringBuilder();
    text.append(
        "%s  PostgreSQL %s%s, database %s; settings that differ from its defaults:%n"
            .formatted(
                name,
                view.version(),
                mode.isEmpty() ? "" : " (" + mode + ")",
                bytes(view.databaseBytes())));
    appendWrapped(text, view.settings());
    return text.toString();
  }

  private static String ages(DatabaseAges ages) {
    if (ages == null) {
      return "  ages: unknown; its service reports none%n".formatted();
    }
    var snapshot =
        ages.snapshotHolder().isEmpty()
            ? "none"
            : "%s and %d transactions old, held by %s"
                .formatted(
                    duration(ages.snapshotSeconds() * 1000),
                    ages.snapshotTransactions(),
                    ages.snapshotHolder());
    var slots =
        ages.slot().isEmpty()
            ? "none"
            : "%s keeps %s of WAL; the longest time without a consumer is %s"
                .formatted(
                    ages.slot(), bytes(ages.slotWalBytes()), duration(ages.slotSeconds() * 1000));
    return line("oldest snapshot: " + snapshot, ages.snapshotSeconds() > SNAPSHOT_SECONDS_MAX)
        + line(
            "replication slots: " + slots,
            ages.slotSeconds() > SLOT_SECONDS_MAX || ages.slotWalBytes() > SLOT_WAL_BYTES_MAX)
        + line(
            "transaction ids: %d old, of about 2 billion".formatted(ages.transactionIds()),
            ages.transactionIds() > TRANSACTION_IDS_MAX)
        + archiveWarning(ages);
  }

  private static String archiveWarning(DatabaseAges ages) {
    if (ages.archiveFailedWal().isEmpty() && ages.archiveSeconds() <= ARCHIVE_SECONDS_MAX) {
      return "";
    }
    var file = ages.archiveFailedWal().isEmpty() ? "a WAL file" : ages.archiveFailedWal();
    return line(
        "WAL archiving fails or lags: %s has waited for %s, and pg_wal grows; see the server's log"
            .formatted(file, duration(ages.archiveSeconds() * 1000)),
        true);
  }

  private static String line(String text, boolean isWarning) {
    return (isWarning ? "  *** %s ***%n" : "  %s%n").formatted(text);
  }

  private static void appendWrapped(StringBuilder text, Map<String, String> settings) {
    int column = 0;
    for (var setting : settings.entrySet()) {
      var word = setting.getKey() + "=" + setting.getValue();
      if (column > 0 && column + word.length() > 96) {
        text.append('\n');
        column = 0;
      }
      text.append(column == 0 ? "  " : " ").append(word);
      column += word.length() + 1;
    }
    text.append(column > 0 ? "\n" : "");
  }

  private static String cpus(double cores) {
    return cores == 0 ? "no cap on CPU" : plain(cores) + (cores == 1 ? " CPU" : " CPUs");
  }

  private static String memory(long limit) {
    return limit == 0 ? "no cap on memory" : plain(limit / GIB) + " GiB";
  }

  private static String plain(double number) {
    return String.format(Locale.ROOT, "%.3f", number).replaceAll("\\.?0+$", "");
  }

  private static String bytes(OptionalLong count) {
    return count.isEmpty() ? "?" : bytes(count.getAsLong());
  }

  static String bytes(long count) {
    return count >= GIB
        ? String.format(Locale.ROOT, "%.1f GiB", count / GIB)
        : String.format(Locale.ROOT, "%.0f MiB", Math.ceil(count / MIB));
  }

  private static String duration(long ms) {
    var time = Duration.ofMillis(ms);
    if (time.toDays() > 0) {
      return "%dd%02dh".formatted(time.toDays(), time.toHoursPart());
    }
    if (time.toHours() > 0) {
      return "%dh%02dm".formatted(time.toHours(), time.toMinutesPart());
    }
    return "%dm%02ds".formatted(time.toMinutes(), time.toSecondsPart());
  }
}
