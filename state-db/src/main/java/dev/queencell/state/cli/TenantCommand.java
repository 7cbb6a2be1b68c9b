package dev.queencell.state.cli;

import dev.queencell.platform.Numbers;
import java.io.PrintStream;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * The entry point that runs one command of {@code tools/tenant.sh}. The script supplies the address
 * of the tenant-state service.
 */
public final class TenantCommand {
  private static final int FAILED = 1;
  private static final int BAD_USAGE = 2;

  private TenantCommand() {}

  /** Ends the process with 0, 1 for a refusal, 2 for a bad command line. */
  @SuppressWarnings("SystemOut")
  public static void main(String[] words) {
    System.exit(run(words, System.out, System.err));
  }

  private static String unknown(UnmatchedArgumentException e) {
    var word = e.getUnmatched().getFirst();
    boolean isCommand = e.getCommandLine().getParent() == null && !word.startsWith("-");
    return (isCommand ? "unknown command '%s'" : "unexpected argument '%s'").formatted(word);
  }

  /** The same without ending the process. */
  public static int run(String[] words, PrintStream out, PrintStream err) {
    return parser(words, out, err)
        .setExpandAtFiles(false)
        .setOverwrittenOptionsAllowed(true)
        .registerConverter(Long.class, TenantCommand::number)
        .setParameterExceptionHandler((e, _) -> {
          // The parser's own message counts arguments that the script adds.
          var text =
              e instanceof UnmatchedArgumentException unmatched
                  ? unknown(unmatched)
                  : e.getMessage();
          err.println("tenant.sh: " + text);
          err.println("  look further: tools/tenant.sh -h");
          return BAD_USAGE;
        })
        .setExecutionExceptionHandler((e, _, _) -> {
          if (e instanceof CommandException) {
            err.println("tenant.sh: " + e.getMessage());
            return FAILED;
          }
          throw e;
        })
        .execute(words);
  }

  /** The parser of the group that has the command; any group's can refuse an unknown command. */
  private static CommandLine parser(String[] words, PrintStream out, PrintStream err) {
    var parsers =
        Stream.of(
                new ClusterCommands(),
                new ListCommands(),
                new PeopleCommands(),
                new PlanCommands(),
                new CellCommands(),
                new NoticeCommands())
            .map(group -> group.parser(out, err))
            .toList();
    return Stream.of(words)
        .flatMap(word -> parsers.stream().filter(one -> one.getSubcommands().containsKey(word)))
        .findFirst()
        .orElse(parsers.getFirst());
  }

  private static Long number(String text) {
    return Numbers.parse(text, Long.MIN_VALUE, Long.MAX_VALUE)
        .orElseThrow(() -> new TypeConversionException("'%s' is not a number".formatted(text)));
  }
}
