package dev.queencell.cell.queue;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * The parsed command line of {@code tools/queue.sh}, and its validation; {@code -h} explains the
 * options. An empty value means that the option was not given.
 */
final class QueueOptions {
  private static final Set<String> OF_ALL =
      Set.of(
          "--home",
          "--cluster",
          "--key-file",
          "--tenant",
          "--url",
          "--ca-file",
          "--json",
          "--broker-url",
          "--broker-token-file",
          "--proxy-url",
          "--patience",
          "--check");

  /** Each command with the options that are its own. */
  private static final Map<String, Set<String>> OF_COMMAND =
      Map.ofEntries(
          Map.entry("list", Set.of()),
          Map.entry("groups", Set.of()),
          Map.entry("partitions", Set.of("--partition", "--limit")),
          Map.entry("peek", Set.of("--partition", "--contains", "--id", "--limit")),
          Map.entry("push", Set.of("--payload", "--partition", "--id")),
          Map.entry("pop", Set.of("--group", "--partition", "--limit", "--wait")),
          Map.entry("ack", Set.of("--id", "--lease", "--group", "--status", "--error")),
          Map.entry("configure", Set.of("--options")),
          Map.entry("dead-letter", Set.of("--partition", "--offset", "--group", "--yes")),
          Map.entry("end-lease", Set.of("--partition", "--lease", "--group", "--yes")),
          Map.entry("causes", Set.of("--group")),
          Map.entry("letters", Set.of("--cause", "--contains", "--group", "--limit")),
          Map.entry(
              "replay",
              Set.of(
                  "--cause",
                  "--group",
                  "--before",
                  "--limit",
                  "--to",
                  "--all-groups",
                  "--per-second",
                  "--wait")),
          Map.entry("jobs", Set.of()),
          Map.entry("stop", Set.of()),
          Map.entry("pause", Set.of("--pops", "--pushes")),
          Map.entry("resume", Set.of("--pops", "--pushes")),
          Map.entry("target", Set.of()),
          Map.entry(
              "set-target",
              Set.of(
                  "--to",
                  "--secret-file",
                  "--headers-file",
                  "--timeout",
                  "--concurrency",
                  "--from")),
          Map.entry("test-target", Set.of("--payload")),
          Map.entry("remove-target", Set.of()),
          Map.entry("purge", Set.of("--partition", "--yes")));

  private static final int LIMIT_MAX = 999_999_999;
  private static final int PER_SECOND_MAX = 10_000;

  @Parameters(index = "0", paramLabel = "COMMAND")
  String command = "";

  /** A queue; for {@code stop} a job, for {@code ack} a partition's id. */
  @Parameters(index = "1", arity = "0..1", paramLabel = "NAME")
  String name = "";

  @Option(names = "--partition")
  String partition = "";

  @Option(names = "--group")
  String group = "";

  @Option(names = "--contains")
  String contains = "";

  @Option(names = "--id")
  String transactionId = "";

  @Option(names = "--limit")
  String limit = "";

  @Option(names = "--offset")
  String offset = "";

  @Option(names = "--lease")
  String leaseId = "";

  @Option(names = "--cause")
  String cause = "";

  @Option(names = "--before")
  String before = "";

  /** A queue; for {@code set-target} a URL. */
  @Option(names = "--to")
  String toQueue = "";

  @Option(names = "--all-groups")
  boolean allGroups;

  @Option(names = "--per-second")
  String perSecond = "";

  @Option(names = "--payload")
  String payload = "";

  @Option(names = "--options")
  String queueOptions = "";

  @Option(names = "--status")
  String status = "completed";

  @Option(names = "--error")
  String error = "";

  @Option(names = "--secret-file")
  Path secretFile;

  @Option(names = "--headers-file")
  Path headersFile;

  @Option(names = "--timeout")
  String timeoutSeconds = "";

  @Option(names = "--concurrency")
  String concurrency = "";

  @Option(names = "--from")
  String from = "";

  @Option(names = "--wait")
  boolean waits;

  @Option(names = "--pops")
  boolean pops;

  @Option(names = "--pushes")
  boolean pushes;

  @Option(names = "--yes")
  boolean yes;

  @Option(names = "--json")
  boolean json;

  @Option(names = "--cluster")
  String cluster = "";

  @Option(names = "--tenant")
  String tenant = "";

  @Option(names = "--url")
  String url = "";

  @Option(names = "--key-file")
  Path keyFile;

  @Option(names = "--ca-file")
  Path caFile;

  @Option(names = "--home", description = "The script reads it, and passes the two URLs.")
  String home = "";

  @Option(names = "--broker-url")
  String brokerUrl = "";

  @Option(names = "--broker-token-file")
  Path brokerTokenFile;

  @Option(names = "--proxy-url")
  String proxyUrl = "";

  @Option(names = "--patience", description = "Multiplies every timeout.")
  int patience = 1;

  @Option(names = "--check", description = "Checks the command line, and calls no server.")
  boolean checksOnly;

  /** Thrown for an invalid command line. */
  static final class WrongUse extends RuntimeException {
    private static final long serialVersionUID = 1;

    WrongUse(String message) {
      super(message);
    }
  }

  /**
   * Checks that the command, its argument and its options fit together.
   *
   * @param given the names of the options that were given
   */
  void check(List<String> given) {
    var own = OF_COMMAND.get(command);
    refuseIf(own == null, "no command '" + command + "'");
    for (var option : given) {
      refuseIf(
          !OF_ALL.contains(option) && !own.contains(option),
          "no option '%s' of %s".formatted(option, command));
    }
    switch (command) {
      case "list" -> refuseIf(!name.isEmpty(), "unexpected argument '" + name + "'");
      case "groups", "jobs", "target" -> {}
      case "stop" -> refuseIf(name.isEmpty(), "stop needs a job");
      case "ack" ->
          refuseIf(
              name.isEmpty() || transactionId.isEmpty() || leaseId.isEmpty(),
              "ack needs a partition's id, --id and --lease; 'pop' shows them");
      default -> refuseIf(name.isEmpty(), command + " needs a queue");
    }
    refuseIf(command.equals("push") && !isJson(payload), "push needs --payload with JSON");
    refuseIf(
        command.equals("configure") && !isJson(queueOptions),
        "configure needs --options with a JSON object");
    refuseIf(!status.matches("completed|failed|dlq"), "--status takes completed, failed or dlq");
    refuseIf(!payload.isEmpty() && !isJson(payload), "--payload takes JSON");
    refuseIf(!from.matches("|all|new"), "--from takes all or new");
    checkWhole("--timeout", timeoutSeconds, LIMIT_MAX);
    checkWhole("--concurrency", concurrency, LIMIT_MAX);
    checkWhole("--limit", limit, LIMIT_MAX);
    checkWhole("--per-second", perSecond, PER_SECOND_MAX);
    refuseIf(
        command.equals("purge") && !yes,
        "purge deletes the messages of '" + name + "' permanently; add --yes");
    if (command.equals("dead-letter") || command.equals("end-lease")) {
      checkIntervention();
    }
    refuseIf(!cluster.isEmpty() && keyFile == null, "--cluster needs --key-file");
    refuseIf(
        !cluster.isEmpty() && !tenant.isEmpty(),
        "--cluster is for the proxy and --tenant for the broker; give one of them");
    refuseIf(
        !url.isEmpty() && !url.matches("https?://[^@\\s]+"),
        "--url is '%s'; it takes http://HOST:PORT or https://HOST:PORT"
            .formatted(url.replaceFirst("(://[^:]*:).*@", "$1…@")));
  }

  private static boolean isJson(String text) {
    try {
      return !JsonMapper.shared().readTree(text).isMissingNode();
    } catch (JacksonException e) {
      return false;
    }
  }

  private void checkIntervention() {
    refuseIf(partition.isEmpty(), command + " needs --partition; 'groups' shows it");
    refuseIf(
        command.equals("dead-letter") && !offset.matches("[0-9]{1,18}"),
        "dead-letter needs --offset with a whole number; 'groups' shows it");
    refuseIf(
        !yes,
        command + " takes the partition from a consumer that may still work on it; add --yes");
  }

  private static void checkWhole(String option, String value, int max) {
    int number = value.matches("[0-9]{1,9}") ? Integer.parseInt(value) : 0;
    refuseIf(
        !value.isEmpty() && (number < 1 || number > max),
        "%s is '%s'; it takes a whole number from 1 to %d".formatted(option, value, max));
  }

  static void refuseIf(boolean isWrong, String message) {
    if (isWrong) {
      throw new WrongUse(message);
    }
  }
}
