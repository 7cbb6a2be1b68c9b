package dev.queencell.state.features.watch;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Looks up the process id and the restart count of the processes of the cell (this installation):
 * from systemd if the cell's control group is a systemd slice, else from the files that the cell's
 * own supervisor scripts keep in its home directory.
 *
 * @param home the cell's home directory; null if there is none
 * @param cgroup the cell's control group, or null
 */
record Units(Path home, String cgroup) {
  private static final Pattern SLICE = Pattern.compile("(?:.*/)?([\\w-]+)\\.slice");
  private static final Pattern USER_MANAGER = Pattern.compile("user@(\\d+)\\.service");
  private static final int SYSTEMCTL_SECONDS_MAX = 2;

  /**
   * The process id and restart count of a process that the cell supervises.
   *
   * @param pid 0 while it does not run
   */
  record Run(long pid, long restarts) {}

  /** Empty for a process that the cell does not supervise. */
  Optional<Run> read(String name) throws InterruptedException {
    var slice = SLICE.matcher(cgroup == null ? "" : cgroup);
    try {
      if (slice.matches()) {
        return fromSystemd(systemctl(slice.group(1) + "-" + name + ".service"));
      }
      return home == null ? Optional.empty() : Optional.of(fromSupervisor(name));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private Run fromSupervisor(String name) throws IOException {
    long restarts = number(Files.readString(home.resolve("run", name + ".restarts")));
    var pid = home.resolve("run", name + ".pid");
    return new Run(Files.exists(pid) ? number(Files.readString(pid)) : 0, restarts);
  }

  static Optional<Run> fromSystemd(String shown) {
    return shown.lines().anyMatch("LoadState=loaded"::equals)
        ? Optional.of(new Run(property(shown, "MainPID="), property(shown, "NRestarts=")))
        : Optional.empty();
  }

  private String systemctl(String service) throws IOException, InterruptedException {
    var command =
        new ArrayList<>(
            List.of("systemctl", "show", "--property=LoadState,MainPID,NRestarts", service));
    var builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD);
    var user = USER_MANAGER.matcher(cgroup);
    if (user.find()) {
      builder.command().add("--user");
      builder.environment().put("XDG_RUNTIME_DIR", "/run/user/" + user.group(1));
    }
    var process = builder.start();
    try (var out = process.getInputStream()) {
      boolean ended = process.waitFor(SYSTEMCTL_SECONDS_MAX, TimeUnit.SECONDS);
      return ended ? new String(out.readAllBytes(), StandardCharsets.UTF_8) : "";
    } finally {
      process.destroyForcibly();
    }
  }

  private static long property(String shown, String prefix) {
    var lines = shown.lines().filter(line -> line.startsWith(prefix));
    return lines.mapToLong(line -> number(line.substring(prefix.length()))).findFirst().orElse(0);
  }

  /** A record is empty for a moment while it is written. */
  private static long number(String text) {
    return text.strip().matches("[0-9]{1,18}") ? Long.parseLong(text.strip()) : 0;
  }
}
