package dev.queencell.testsupport;

import dev.queencell.cell.process.ServiceUser;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a clean-up script when this JVM ends, even if it is killed. A shell in its own session reads
 * a pipe whose other end only this JVM holds, and runs the script if the pipe closes without input.
 * A dismissed guard does nothing.
 *
 * <p>The script runs as the given user, so that it has no more rights than the guarded process.
 */
public final class OrphanGuard {
  /** Ignores what a terminal sends to a whole group: the guard must outlive its parent. */
  private static final String WAIT =
      "trap '' INT HUP TERM; if read -r dismissed; then exit 0; fi\n";

  private final Process shell;

  private OrphanGuard(Process shell) {
    this.shell = shell;
  }

  /**
   * Starts guarding.
   *
   * @param script POSIX shell text, run when this JVM is gone
   * @param arguments its {@code $1}, {@code $2}, …
   */
  public static OrphanGuard start(ServiceUser user, String script, List<String> arguments) {
    var command =
        new ArrayList<>(List.of("setsid", "/bin/sh", "-c", WAIT + script, "orphan-guard"));
    command.addAll(arguments);
    try {
      return new OrphanGuard(
          new ProcessBuilder(user.wrap(command))
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start());
    } catch (IOException e) {
      throw new IllegalStateException("can't start the orphan guard: " + e, e);
    }
  }

  /** Ends the guard without a clean-up. Calling it again changes nothing. */
  public void dismiss() {
    try (var pipe = shell.getOutputStream()) {
      pipe.write("dismissed\n".getBytes(StandardCharsets.US_ASCII));
    } catch (IOException e) {
      // The guard has exited already.
    }
  }
}
