package dev.queencell.state.cli;

import dev.queencell.platform.Json;
import dev.queencell.platform.TextTable;
import java.io.PrintStream;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Some commands of {@code tools/tenant.sh}, with the options and the output that all share. Each
 * command is a method of the same name, or a subcommand class. The script's {@code -h} describes
 * them. An omitted option is sent to the control plane as null, which the API treats as omitted.
 */
@Command(name = "tenant.sh")
abstract class CommandGroup {
  PrintStream out;
  PrintStream progress;

  @Spec private CommandSpec spec;

  @Mixin ControlPlane plane;

  @Mixin SqsHint sqs;

  /** Prints the raw JSON response instead of text. */
  @Option(names = "--json", scope = ScopeType.INHERIT)
  private boolean json;

  /** The parser of this group's commands, which then print to these streams. */
  CommandLine parser(PrintStream out, PrintStream progress) {
    this.out = out;
    this.progress = progress;
    return new CommandLine(this);
  }

  void print(JsonNode response, String text) {
    out.println(json ? Json.indented(response) : text);
  }

  void printTable(JsonNode response, String list, String... columns) {
    print(response, table(response.get(list), columns));
  }

  ParameterException wrongUse(String text) {
    return new ParameterException(spec.commandLine(), text);
  }

  /** Some fields of objects as a table, without its last line end. */
  static String table(JsonNode objects, String... fields) {
    return TextTable.of(objects, fields).render().stripTrailing();
  }

  /** Applies arguments of the form LIMIT=VALUE; null for none. */
  void putTerms(ObjectNode terms, List<String> changes) {
    for (var change : changes == null ? List.<String>of() : changes) {
      int equals = change.indexOf('=');
      if (equals < 1) {
        throw wrongUse("'%s' is not LIMIT=VALUE".formatted(change));
      }
      put(terms, change.substring(0, equals), change.substring(equals + 1));
    }
  }

  private void put(ObjectNode overrides, String limit, String value) {
    switch (value) {
      case "plan" -> overrides.remove(limit);
      case "on", "off" -> overrides.put(limit, value.equals("on"));
      case "unlimited", "null" -> overrides.putNull(limit);
      default -> {
        try {
          overrides.put(limit, Long.parseLong(value));
        } catch (NumberFormatException e) {
          throw wrongUse(
              "%s=%s takes a number, 'unlimited' or 'plan'; a feature takes 'on' or 'off'"
                  .formatted(limit, value));
        }
      }
    }
  }
}
