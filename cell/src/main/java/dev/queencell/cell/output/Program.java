package dev.queencell.cell.output;

import dev.queencell.platform.Resources;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The base class of a command-line program whose first argument is a subcommand. A failure prints
 * its reason on standard error: exit 2 for a wrong command line, exit 1 for anything that went
 * wrong afterwards. {@code QUEENCELL_TRACE=1} adds the stack trace.
 */
public abstract class Program implements Runnable {
  @Spec private CommandSpec spec;

  /** Runs a jar's {@code main} and ends the JVM with its status. */
  protected static void run(CommandLine line, String... args) {
    // What is printed is read by scripts: digits and decimal points, whatever language the caller
    // speaks.
    Locale.setDefault(Locale.ROOT);
    System.exit(line.execute(args));
  }

  /**
   * The command line for these arguments. Where the first argument is a subcommand the others are
   * left out: describing them all takes longer than most of them run.
   */
  protected static CommandLine commandLine(
      Program program, List<Class<?>> subcommands, String... args) {
    var line = new CommandLine(program);
    line.getCommandSpec().versionProvider(() -> new String[] {"Queen Cell " + version()});
    var asked =
        subcommands.stream().filter(c -> args.length > 0 && nameOf(c).equals(args[0])).toList();
    (asked.isEmpty() ? subcommands : asked).forEach(line::addSubcommand);
    return line.setCaseInsensitiveEnumValuesAllowed(true)
        .setParameterExceptionHandler(Program::wrongUse)
        .setExecutionExceptionHandler(Program::failed);
  }

  /** The release of this jar, like {@code 5.0.0}. */
  public static String version() {
    return Resources.text(Program.class, "version.txt").strip();
  }

  private static String nameOf(Class<?> subcommand) {
    return subcommand.getAnnotation(Command.class).name();
  }

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "no subcommand given; it takes one of "
            + String.join(", ", spec.commandLine().getSubcommands().keySet()));
  }

  private static int wrongUse(ParameterException e, String[] args) {
    var command = e.getCommandLine();
    command.getErr().printf("%s: %s%n", command.getCommandSpec().qualifiedName(), e.getMessage());
    command.getErr().printf("Try '%s --help'.%n", command.getCommandSpec().qualifiedName());
    return CommandLine.ExitCode.USAGE;
  }

  /** Prints why a command failed, on one line. */
  public static int failed(Exception e, CommandLine command, CommandLine.ParseResult parsed) {
    PrintWriter err = command.getErr();
    var text = e.getMessage() == null ? e.toString() : e.getMessage();
    err.printf("%s: %s%n", command.getCommandSpec().qualifiedName(), text);
    if ("1".equals(System.getenv("QUEENCELL_TRACE"))) {
      e.printStackTrace(err);
    }
    return CommandLine.ExitCode.SOFTWARE;
  }
}
