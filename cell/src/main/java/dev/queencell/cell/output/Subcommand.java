package dev.queencell.cell.output;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * The base class of a picocli subcommand: adds {@code --help}, and prints to the command line's
 * output writer.
 */
@Command(mixinStandardHelpOptions = true)
public abstract class Subcommand {
  @Spec protected CommandSpec spec;

  /** Prints at once: a script or a person may wait for the text. */
  protected final void print(String text) {
    spec.commandLine().getOut().append(text).flush();
  }
}
