package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The commands of {@code tools/tenant.sh} for mail and for a tenant's incidents, such as stalled
 * consumer groups.
 */
final class NoticeCommands extends CommandGroup {
  /** Shows the counts of sent and failed mails, and the last error. */
  @Command
  void mail() {
    var response = plane.get("/mail");
    print(
        response,
        response
            .propertyStream()
            .filter(field -> !field.getValue().isNull())
            .map(field -> "%-21s %s".formatted(field.getKey(), field.getValue().asString()))
            .collect(Collectors.joining("\n")));
  }

  /** Lists a cluster's open incidents, after optionally turning their mails on or off. */
  @Command
  void incidents(
      @Parameters(paramLabel = "CLUSTER") String cluster, @Option(names = "--mail") String mail) {
    if (mail != null && !List.of("on", "off").contains(mail)) {
      throw wrongUse("--mail takes on or off");
    }
    var path = "/clusters/" + part(cluster) + "/incidents";
    var response =
        mail == null
            ? plane.get(path)
            : plane.put(path, Json.object().put("mail_enabled", mail.equals("on")));
    var table =
        table(response.get("incidents"), "kind", "queue", "name", "count", "since", "reason");
    var muted = response.path("muted_queues");
    print(
        response,
        "email notifications are %s%s\n\n%s"
            .formatted(
                response.get("mail_enabled").asBoolean() ? "on" : "off",
                muted.isEmpty() ? "" : "; muted queues: " + muted,
                table));
  }
}
