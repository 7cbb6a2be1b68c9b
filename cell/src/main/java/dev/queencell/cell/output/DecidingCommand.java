package dev.queencell.cell.output;

import java.io.IOException;
import java.util.concurrent.Callable;

/** A subcommand that changes nothing, and prints a {@link Decision} or a {@link Refusal}. */
public abstract class DecidingCommand extends Subcommand implements Callable<Integer> {
  protected abstract Decision decide() throws IOException;

  @Override
  public final Integer call() throws IOException {
    try {
      print(decide().toString());
      return 0;
    } catch (Refusal e) {
      print(new Decision().set("REFUSAL", e.getMessage()).set("REMEDY", e.remedy()).toString());
      return e.exitCode();
    }
  }
}
