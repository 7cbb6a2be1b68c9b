package dev.queencell.cell.backup;

import dev.queencell.cell.process.Command;
import dev.queencell.cell.process.ServiceUser;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Gatherers;

/**
 * The file system of an archive, which is usually another machine's. Each access is a child
 * process, for two reasons: a call to a share that hangs can't be interrupted, and an NFS server
 * usually lets the services' user in, but not root.
 *
 * <p>Every method throws {@link Unreachable} if the access fails or takes longer than the deadline.
 */
public record Share(ServiceUser user, Duration deadline) {
  private static final int PATHS_PER_CALL = 200;

  /** The share is not mounted, does not respond, or refuses the services' user. */
  public static final class Unreachable extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private Unreachable(Object path, IllegalStateException cause) {
      super("the archive can't be used at %s; is its share mounted?".formatted(path), cause);
    }
  }

  List<String> list(Path folder) {
    return run("ls -AU -- \"$1/\"", "", List.of(folder)).lines().toList();
  }

  boolean exists(Path file) {
    return !run("if [ -e \"$1\" ]; then echo yes; fi", "", List.of(file)).isEmpty();
  }

  /** Whether a backup is certainly not there. It is the caller's, and may lie on a share too. */
  public boolean isGone(Path backup) {
    var check = CompletableFuture.supplyAsync(() -> Files.notExists(backup));
    return check.completeOnTimeout(false, deadline.toMillis(), TimeUnit.MILLISECONDS).join();
  }

  String read(Path file) {
    return run("cat -- \"$1\"", "", List.of(file));
  }

  Instant modified(Path file) {
    return Instant.parse(run("date -u -r \"$1\" +%FT%T.%6NZ", "", List.of(file)).strip());
  }

  /** A file that has gone meanwhile takes none. */
  long totalBytes(List<Path> files) {
    var sizes = run("stat -L -c %s -- \"$@\"; true", "", files);
    return sizes.lines().mapToLong(Long::parseLong).sum();
  }

  /** The size of a file's content, be it compressed or not. */
  long contentBytes(Path file) {
    return Long.parseLong(run("gzip -dcf -- \"$1\" | wc -c", "", List.of(file)).strip());
  }

  Path mountOf(Path folder) {
    return Path.of(run("stat -L -c %m -- \"$1/.\"", "", List.of(folder)).strip());
  }

  boolean isPrivate(Path folder) {
    return run("stat -L -c %a -- \"$1\"", "", List.of(folder)).strip().endsWith("00");
  }

  /** Runs a script on a path, and returns its complaint in place of throwing. */
  Optional<String> problemOf(String script, Path path) {
    try {
      var said = run("{ " + script + "; } 2>&1 >/dev/null || echo failed", "", List.of(path));
      return said.lines().findFirst().map(line -> line.replaceFirst("^sh: (line )?[0-9]+: ", ""));
    } catch (Unreachable e) {
      return Optional.of(path + " does not respond");
    }
  }

  /** Durably. */
  void write(Path file, String text) {
    run("umask 077 && cat >\"$1\" && sync -d -- \"$1\" \"${1%/*}\"", text, List.of(file));
  }

  /** With all that is in them. */
  void delete(List<Path> paths) {
    paths.stream()
        .gather(Gatherers.windowFixed(PATHS_PER_CALL))
        .forEach(some -> run("rm -rf -- \"$@\"", "", some));
  }

  private String run(String script, String input, List<Path> paths) {
    var command = new ArrayList<>(List.of("sh", "-c", "exec 2>/dev/null; " + script, "sh"));
    paths.forEach(path -> command.add(path.toString()));
    try {
      return Command.run(user.wrap(command), input, deadline);
    } catch (IllegalStateException e) {
      throw new Unreachable(paths.getFirst(), e);
    }
  }
}
