package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import dev.queencell.state.control.Cells;
import dev.queencell.state.move.RestoreCopy;
import java.io.IOException;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import tools.jackson.databind.JsonNode;

/**
 * Restores a cluster (a tenant's set of queues) from a backup into a new cluster of the same
 * tenant. {@code tools/tenant.sh} first starts a broker on the backup. The new cluster's pushes are
 * blocked, which also makes its recurring message schedules skip their runs.
 */
@Command(name = "restore")
final class RestoreCommand implements Runnable {
  @ParentCommand private Commands commands;

  @Parameters(paramLabel = "CLUSTER")
  private String slug;

  @Option(names = "--as", required = true)
  private String newSlug;

  @Option(names = "--backup-broker", required = true)
  private String brokerUrl;

  @Option(names = "--secret-file")
  private String secretFile;

  @Override
  public void run() {
    var original = commands.plane.get("/clusters/" + part(slug));
    var copy = new RestoreCopy(brokerUrl, namespace(original));
    try {
      if (!copy.isInBackup()) {
        throw new CommandException("the backup holds nothing of the cluster " + slug);
      }
      var made = create(original);
      boolean filled = copy.fill(cell(made), namespace(made), () -> takeOver(original, made));
      var text =
          filled
              ? "%s holds the backup of %s".formatted(newSlug, slug)
              : "%s was restored before, and stays as it is; --as names another cluster"
                  .formatted(newSlug);
      commands.print(
          commands.plane.get("/clusters/" + part(newSlug)),
          """
          %1$s
          an API key for it:               tools/tenant.sh key %2$s
          allow its pushes and schedules:  tools/tenant.sh unblock %2$s\
          """
              .formatted(text, newSlug));
    } catch (IOException e) {
      throw new CommandException(
          "%s is not restored into %s: %s".formatted(slug, newSlug, e.getMessage()));
    }
  }

  /** Creates the new cluster, or finds the one of an earlier run. */
  private JsonNode create(JsonNode original) {
    var body = Json.object().put("slug", newSlug);
    body.set("tenant_slug", original.get("tenant_slug"));
    body.set("plan", original.get("plan_code"));
    body.set("cell", original.get("cell"));
    commands.plane.post("/clusters", body);
    var made = commands.plane.get("/clusters/" + part(newSlug));
    boolean hasMoved =
        !commands.plane.get(path(made, "/move")).get("state").asString().equals("none");
    if (hasMoved || made.get("id").equals(original.get("id"))) {
      throw new CommandException("%s is no new cluster; choose another --as".formatted(newSlug));
    }
    return made;
  }

  /** Gives the new cluster the limits and members that the original has now, and blocks it. */
  private void takeOver(JsonNode original, JsonNode made) {
    var plane = commands.plane;
    plane.put(
        path(made, "/status"),
        Json.object().put("status", "push_blocked").put("reason", "restored from a backup"));
    plane.put(path(made, "/overrides"), original.get("overrides"));
    for (var member : plane.get(path(original, "/members")).get("members")) {
      var role = Json.object().put("email", member.get("email").asString());
      try {
        plane.put(path(made, "/members"), role.set("role", member.get("role")));
      } catch (CommandException e) {
        commands.progress.printf("%s has no role there: %s%n", role.get("email"), e.getMessage());
      }
    }
  }

  private Cells.Cell cell(JsonNode cluster) {
    var cell =
        commands
            .plane
            .get("/cells")
            .get("cells")
            .valueStream()
            .filter(one -> one.get("slug").equals(cluster.get("cell")))
            .findFirst()
            .orElseThrow();
    return new Cells.Cell(
        null,
        cell.get("slug").asString(),
        cell.get("base_url").asString(),
        cell.path("standby_urls").valueStream().map(JsonNode::asString).toList(),
        null,
        null,
        null,
        Secrets.readOrNull(secretFile));
  }

  private static UUID namespace(JsonNode cluster) {
    return UUID.fromString(cluster.get("broker_tenant_uuid").asString());
  }

  private static String path(JsonNode cluster, String rest) {
    return "/clusters/" + cluster.get("id").asString() + rest;
  }
}
