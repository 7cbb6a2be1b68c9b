package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.path;

import dev.queencell.platform.Json;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.Rehearsal;
import dev.queencell.state.features.move.RestoreCopy;
import dev.queencell.state.features.move.RestoreCopy.Content;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;
import java.util.UUID;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Restores a cluster (a tenant's set of queues) from a backup into a new cluster. {@code
 * tools/tenant.sh} runs the command twice: first to check the new name, which prints nothing if
 * there is work to do, and again once it has started a broker on the backup. The new cluster's
 * pushes are blocked, which also makes its recurring message schedules skip their runs.
 */
@Command(name = "restore")
final class RestoreCommand implements Runnable {
  @ParentCommand private CommandGroup commands;

  @Parameters(paramLabel = "CLUSTER")
  private String slug;

  @Option(names = "--as", required = true)
  private String newSlug;

  @Option(names = "--tenant")
  private String receiver;

  @Option(names = "--backup", required = true)
  private String backup;

  /** Null for the first run. */
  @ArgGroup(exclusive = false)
  private Source source;

  @Option(names = "--secret-file")
  private String secretFile;

  /** The scratch cell that runs on the backup. */
  private static final class Source {
    @Option(names = "--backup-broker", required = true)
    private String brokerUrl;

    @Option(names = "--backup-token-file", required = true)
    private String tokenFile;

    /**
     * The JSON that {@code tools/lib/sql/describe-cluster.sql} has read from the backup; only the
     * namespace and the backup's time if the backup's tenant state lacks the cluster.
     */
    @Option(names = "--description", required = true)
    private Path description;
  }

  @Override
  public void run() {
    try {
      var taken = commands.plane.findCluster(newSlug);
      if (taken.isPresent() && isRestoredAlready(taken.get())) {
        report(
            "%s was restored before, and stays as it is; --as names another cluster"
                .formatted(newSlug));
      } else if (source != null) {
        restore(Json.readObject(Files.readAllBytes(source.description)));
      }
    } catch (IOException e) {
      throw new CommandException(
          "%s is not restored into %s: %s".formatted(slug, newSlug, e.getMessage()));
    }
  }

  /** False for a cluster that may be filled: an empty one of the receiver, or a cut-off copy. */
  private boolean isRestoredAlready(JsonNode taken) throws IOException {
    boolean isCopy = taken.at("/restored/cluster").asString("").equalsIgnoreCase(slug);
    if (!isCopy && !isSibling(taken)) {
      throw nameTaken("is the original cluster, or belongs to another tenant");
    }
    boolean hasMoved =
        !commands.plane.get(path(taken, "/move")).get("state").asString().equals("none");
    var content = hasMoved ? Content.COPY : RestoreCopy.contentOf(cell(taken), namespace(taken));
    if (content == Content.NOTHING) {
      return false;
    }
    if (isCopy && taken.at("/restored/backup").asString().equals(backup)) {
      return true;
    }
    throw nameTaken(
        isCopy
            ? "holds the backup " + taken.at("/restored/backup").asString()
            : "holds data of the cluster already");
  }

  /** Whether a cluster is another one of the tenant that gets the copy. */
  private boolean isSibling(JsonNode cluster) {
    var tenant =
        Optional.ofNullable(receiver)
            .or(() -> commands.plane.findCluster(slug).map(one -> text(one, "tenant_slug")));
    return !newSlug.equalsIgnoreCase(slug)
        && tenant.filter(text(cluster, "tenant_slug")::equalsIgnoreCase).isPresent();
  }

  private CommandException nameTaken(String why) {
    return new CommandException(
        "the name %s is taken: it %s; choose another with --as".formatted(newSlug, why));
  }

  private void restore(ObjectNode described) throws IOException {
    var copy =
        new RestoreCopy(source.brokerUrl, Secrets.read(source.tokenFile), namespace(described));
    if (!copy.isInBackup()) {
      throw new CommandException(whyAbsent(described));
    }
    if (!described.has("original")) {
      described.set("original", presentOriginal()).putArray("members");
    }
    var request = described.deepCopy().retain("original", "backup_at_seconds");
    request.put("slug", newSlug).put("tenant_slug", receiver).put("backup", backup);
    var prepared = commands.plane.post("/restores", request);
    var made = prepared.get("cluster");
    boolean hasReturned = prepared.get("tenant_returned").asBoolean();
    if (prepared.hasNonNull("model")) {
      var members = commands.plane.get(path(prepared.get("model"), "/members")).get("members");
      members.forEach(member -> grant(made, member, false));
    } else if (hasReturned) {
      described.get("members").forEach(member -> grant(made, member, true));
    }
    copy.fill(cell(made), namespace(made));
    var text =
        "%s holds the backup of %s from %s: %s\neach message has the same age as at that time"
            .formatted(newSlug, slug, made.at("/restored/backup_at").asString(), counts(made));
    report(hasReturned ? text + describeReturn(made) : text);
  }

  /** The backup of a cell whose own tenant state is unused has messages, but no record. */
  private ObjectNode presentOriginal() {
    var cluster = (ObjectNode) commands.plane.cluster(slug);
    var original = cluster.deepCopy().retain("slug", "cell", "overrides");
    original
        .put("plan", text(cluster, "plan_code"))
        .putObject("tenant")
        .put("id", text(cluster, "tenant_id"))
        .put("slug", text(cluster, "tenant_slug"))
        .put("name", text(cluster, "tenant_slug"));
    return original;
  }

  private String whyAbsent(ObjectNode described) {
    if (described.has("original")) {
      return ("the backup holds nothing of the cluster %s, which was on the cell %s; if this is"
              + " another cell's backup, give a backup of %2$s")
          .formatted(slug, described.at("/original/cell").asString());
    }
    var cluster = commands.plane.cluster(slug);
    var move = commands.plane.get(path(cluster, "/move"));
    var cell = text(cluster, "cell");
    var origin =
        cell.equals(move.path("target").asString(""))
            ? ", and came from the cell " + text(move, "source")
            : "";
    return "%s has no cluster %s, which is on the cell %s%s; give a backup of the cell that had it"
        .formatted(backup, slug, cell, origin);
  }

  private void grant(JsonNode cluster, JsonNode member, boolean needsAccount) {
    var email = text(member, "email");
    try {
      if (needsAccount) {
        var account = Json.object().put("tenant_slug", text(cluster, "tenant_slug"));
        commands.plane.post("/users", account.put("email", email));
      }
      var role = Json.object().put("email", email).put("role", text(member, "role"));
      commands.plane.put(path(cluster, "/members"), role);
    } catch (CommandException e) {
      commands.progress.printf("%s has no role there: %s%n", email, e.getMessage());
    }
  }

  private String counts(JsonNode cluster) {
    var queues = commands.plane.get(path(cluster, "/queues")).get("queues");
    return String.join(
        ", ",
        counted(queues.size(), "queue"),
        counted(sum(queues, "/messages/total"), "message"),
        counted(sum(queues, "/messages/deadLetter"), "dead letter"));
  }

  private static long sum(JsonNode rows, String pointer) {
    return rows.valueStream().mapToLong(row -> row.at(pointer).asLong()).sum();
  }

  private static String counted(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  private String describeReturn(JsonNode cluster) {
    return """

    the deleted tenant %s is back, without its API keys and passwords
    a password link for a member:    tools/tenant.sh link %s EMAIL\
    """
        .formatted(text(cluster, "tenant_slug"), newSlug);
  }

  private void report(String text) {
    commands.print(
        commands.plane.cluster(newSlug),
        """
        %1$s
        an API key for it:               tools/tenant.sh key %2$s
        allow its pushes and schedules:  tools/tenant.sh unblock %2$s
        remove it:                       tools/tenant.sh delete-cluster %2$s --yes\
        """
            .formatted(text, newSlug));
  }

  private static String text(JsonNode node, String name) {
    return node.get(name).asString();
  }

  private Cells.Cell cell(JsonNode cluster) {
    var cell = commands.plane.findIn("cells", "slug", text(cluster, "cell")).orElseThrow();
    if (cell.get("out_of_reach").asBoolean()) {
      throw new CommandException(Rehearsal.refusal(text(cell, "slug")).getMessage());
    }
    return new Cells.Cell(
        null,
        cell.get("slug").asString(),
        cell.get("base_url").asString(),
        cell.path("standby_urls").valueStream().map(JsonNode::asString).toList(),
        null,
        null,
        null,
        secretFile == null ? registeredSecret(text(cell, "slug")) : Secrets.read(secretFile));
  }

  /** The control plane shows no secret, so the script has read them from the database. */
  private static String registeredSecret(String cell) {
    var json =
        Base64.getDecoder().decode(System.getenv().getOrDefault("QUEENCELL_CELL_SECRETS", ""));
    return Json.readObjectOrEmpty(json).path(cell).stringValue(null);
  }

  private static UUID namespace(JsonNode cluster) {
    return UUID.fromString(cluster.get("broker_tenant_uuid").asString());
  }
}
