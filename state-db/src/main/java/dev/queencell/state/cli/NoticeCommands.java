package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/**
 * The commands of {@code tools/tenant.sh} for mail and for a tenant's incidents, such as stalled
 * consumer groups.
 */
final class NoticeCommands {
  private NoticeCommands() {}

  /** Shows the counts of sent and failed mails, and the last error. */
  @Command(name = "mail")
  static final class Mail implements Runnable {
    @ParentCommand private Commands commands;

    @Override
    public void run() {
      var response = commands.plane.get("/mail");
      commands.print(
          response,
          response
              .propertyStream()
              .filter(field -> !field.getValue().isNull())
              .map(field -> "%-21s %s".formatted(field.getKey(), field.getValue().asString()))
              .collect(Collectors.joining("\n")));
    }
  }

  /** Lists a cluster's open incidents, after optionally turning their mails on or off. */
  @Command(name = "incidents")
  static final class OpenIncidents implements Runnable {
    @ParentCommand private Commands commands;

    @Parameters(paramLabel = "CLUSTER")
    private String cluster;

    @Option(names = "--mail")
    private String mail;

    @Override
    public void run() {
      if (mail != null && !List.of("on", "off").contains(mail)) {
        throw commands.wrongUse("--mail takes on or off");
      }
      var path = "/clusters/" + part(cluster) + "/incidents";
      var response =
          mail == null
              ? commands.plane.get(path)
              : commands.plane.put(path, Json.object().put("mail_enabled", mail.equals("on")));
      var table =
          Commands.table(
              response.get("incidents"), "kind", "queue", "name", "count", "since", "reason");
      var muted = response.path("muted_queues");
      commands.print(
          response,
          "email notifications are %s%s\n\n%s"
              .formatted(
                  response.get("mail_enabled").asBoolean() ? "on" : "off",
                  muted.isEmpty() ? "" : "; muted queues: " + muted,
                  table));
    }
  }
}
