package dev.queencell.testsupport;

import dev.queencell.cell.process.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** A signal of the operating system, sent through the shell's own {@code kill}. */
public enum Signal {
  /** Ends a process at once; it can't be caught. */
  KILL,
  /** PostgreSQL: fast shutdown. */
  INT,
  /** Freezes a process. */
  STOP,
  /** Lets a frozen process go on. */
  CONT;

  /**
   * Sends the signal to each of the processes; one that is already gone is no failure.
   *
   * @throws IllegalArgumentException for a pid below 2: no caller here means init or a process
   *     group
   */
  public void send(Collection<Long> pids) {
    var command =
        new ArrayList<>(List.of("/bin/sh", "-c", "kill -" + name() + " \"$@\" || true", "sh"));
    for (long pid : pids) {
      if (pid < 2) {
        throw new IllegalArgumentException("pid is " + pid + "; it takes one above 1");
      }
      command.add(Long.toString(pid));
    }
    Command.run(command, "", Duration.ofMinutes(1));
  }

  /** Sends the signal to one process. */
  public void send(long pid) {
    send(List.of(pid));
  }
}
