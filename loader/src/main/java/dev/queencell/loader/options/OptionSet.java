package dev.queencell.loader.options;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The command-line options of one load mode. Every option is accepted with one dash or two, its
 * value after a space or an equals sign.
 *
 * @param command its name in error messages and the help
 * @param options in the order of the help and of a run's configuration line
 */
public record OptionSet(String command, String summary, List<Option<?>> options) {
  /** Chooses the mode; every mode has it. */
  public static final Option<String> MODE =
      Option.text("mode", "max", ".+", "the name of a mode", "the workload to run");

  private static final int HELP_WIDTH = 100;

  /** The options of a mode: so far its name alone. */
  public static OptionSet ofMode(String mode, String summary) {
    var name = MODE.withDefault(mode);
    return new OptionSet("loader -mode " + mode, summary, List.of(name));
  }

  /** The same set with more options at its end. */
  public OptionSet with(Option<?>... more) {
    var all = new ArrayList<>(options);
    all.addAll(List.of(more));
    return new OptionSet(command, summary, List.copyOf(all));
  }

  private CommandLine commandLine() {
    var spec = CommandSpec.create().name(command);
    spec.usageMessage().description(summary).width(HELP_WIDTH).sortOptions(false);
    spec.usageMessage().abbreviateSynopsis(true);
    spec.parser().posixClusteredShortOptionsAllowed(false).overwrittenOptionsAllowed(true);
    for (var option : options) {
      spec.addOption(
          OptionSpec.builder("-" + option.name(), "--" + option.name())
              .type(String.class)
              .arity(option.isFlag() ? "0..1" : "1")
              .fallbackValue("true")
              .paramLabel(option.isFlag() ? "BOOL" : "VALUE")
              .description(option.description().replace("%", "%%"))
              .parameterConsumer(
                  option.fallback() instanceof Option.Nested ? takeAsItIs(option) : null)
              .build());
    }
    spec.addOption(
        OptionSpec.builder("-h", "-help", "--help")
            .usageHelp(true)
            .description("print this help")
            .build());
    return new CommandLine(spec);
  }

  /** The parser itself takes no value that looks like an option. */
  private static CommandLine.IParameterConsumer takeAsItIs(Option<?> option) {
    return (words, argument, _) -> {
      if (words.isEmpty()) {
        throw new CommandLine.ParameterException(
            argument.command().commandLine(), option + " has no value");
      }
      argument.setValue(words.pop());
    };
  }

  /**
   * Parses a command line.
   *
   * @throws BadOptionException with one line that names the option and what it accepts
   */
  public Options parse(String... arguments) {
    CommandLine.ParseResult result;
    try {
      result = commandLine().parseArgs(arguments);
      // The parser lets them pass beside -h.
      if (!result.unmatched().isEmpty()) {
        throw unknown(result.unmatched().getFirst());
      }
    } catch (CommandLine.UnmatchedArgumentException e) {
      throw unknown(e.getUnmatched().getFirst());
    } catch (CommandLine.ParameterException e) {
      throw new BadOptionException(oneLine(e));
    }
    Map<String, Object> given = new LinkedHashMap<>();
    for (var option : options) {
      String value = result.commandSpec().findOption("-" + option.name()).getValue();
      if (value != null) {
        given.put(option.name(), option.parse(value));
      }
    }
    return new Options(options, given, result.isUsageHelpRequested());
  }

  private BadOptionException unknown(String argument) {
    return new BadOptionException(
        "'%s' is not an option of %s; -h lists the options".formatted(argument, command));
  }

  /** The parser names the option in the middle of its own message. */
  private String oneLine(CommandLine.ParameterException e) {
    var line = e.getMessage().lines().findFirst().orElse("bad options");
    for (var option : options) {
      if (line.contains("'--" + option.name() + "'")) {
        return "-%s has no value; it takes %s".formatted(option.name(), option.accepts());
      }
    }
    return line;
  }

  /** The help: every option with what it accepts and its default. */
  public String help() {
    return commandLine().getUsageMessage(CommandLine.Help.Ansi.OFF);
  }
}
