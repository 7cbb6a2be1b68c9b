package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import tools.jackson.databind.JsonNode;

/**
 * Empties a cell (installation): sets its capacity to 0, and moves its clusters (tenants' sets of
 * queues) away one at a time. The command keeps no state, so a second run continues the first.
 */
@Command(name = "drain")
final class DrainCommand implements Callable<Void> {
  private static final long POLL_INTERVAL_MS = 1_000;

  /** How long the end waits for a move that an earlier run has begun. */
  private static final int LAST_POLLS_MAX = 30;

  @ParentCommand private CommandGroup commands;

  @Parameters(paramLabel = "CELL")
  private String slug;

  @Mixin private MoveWatch watch;

  /** The reason for each cluster that stays. */
  private final Map<String, String> failures = new LinkedHashMap<>();

  @Override
  public Void call() throws InterruptedException {
    stopPlacing();
    var clusters = clusters();
    for (int i = 0; i < clusters.size(); i++) {
      var outcome = tryToMove(clusters.get(i));
      commands.progress.printf("%d of %d: %s%n", i + 1, clusters.size(), outcome);
    }
    report(clusters.size() - failures.size());
    return null;
  }

  private void stopPlacing() {
    var cell = cell();
    if (commands.plane.get("/cells").get("cells").size() == 1) {
      throw new CommandException("%s is the only cell; add another one first".formatted(slug));
    }
    var body =
        Json.object().put("slug", slug).put("capacity", 0).set("base_url", cell.get("base_url"));
    commands.plane.post("/cells", body);
    var former = cell.get("capacity").asString("unlimited");
    commands.progress.printf(
        "cell %s gets no new clusters: its capacity is 0%s%n",
        slug, former.equals("0") ? "" : ", and was " + former);
  }

  private JsonNode cell() {
    return commands
        .plane
        .findIn("cells", "slug", slug)
        .orElseThrow(() -> new CommandException("there is no cell '%s'".formatted(slug)));
  }

  private List<String> clusters() {
    var slugs = new ArrayList<String>();
    for (var after = ""; after != null; ) {
      var page = commands.plane.get("/clusters?cell=" + part(slug) + after);
      page.get("clusters").forEach(cluster -> slugs.add(cluster.get("slug").asString()));
      after = page.hasNonNull("next_after") ? "&after=" + page.get("next_after").asString() : null;
    }
    return slugs;
  }

  /** Returns what became of the cluster. */
  private String tryToMove(String cluster) throws InterruptedException {
    try {
      var target = move(cluster).path("target").stringValue(null);
      return cluster + (target == null ? " has left already" : " is on cell " + target);
    } catch (CommandException e) {
      // This call also ends the drain if the tenant-state service is down.
      if (commands.plane.findCluster(cluster).isEmpty()) {
        return cluster + " has been deleted";
      }
      failures.put(cluster, e.getMessage());
      return cluster + " can't move";
    }
  }

  /** Waits while another move or a backup uses one of the two cells. */
  private JsonNode move(String cluster) throws InterruptedException {
    for (var obstacle = ""; ; Thread.sleep(POLL_INTERVAL_MS)) {
      try {
        return watch.follow(commands, cluster, "from", slug);
      } catch (CommandException e) {
        if (!e.code().equals("moving")) {
          throw e;
        }
        if (!obstacle.equals(e.reason())) {
          obstacle = e.reason();
          commands.progress.println("waiting: " + obstacle);
        }
      }
    }
  }

  private void report(int moved) throws InterruptedException {
    var cell = cell();
    for (int polls = 0; failures.isEmpty() && hasMoves(cell) && polls < LAST_POLLS_MAX; polls++) {
      Thread.sleep(POLL_INTERVAL_MS);
      cell = cell();
    }
    var result = Json.object().put("moved", moved);
    var failed = result.putArray("failed");
    failures.forEach(
        (cluster, why) -> failed.addObject().put("cluster", cluster).put("error", why));
    if (cell.get("clusters").asLong() > 0 || hasMoves(cell)) {
      commands.print(
          result,
          failed.isEmpty() ? "moved: " + moved : CommandGroup.table(failed, "cluster", "error"));
      throw new CommandException(
          "cell %s is not empty (clusters: %s, unfinished moves: %s); back up every cell, and run this again"
              .formatted(slug, cell.get("clusters"), cell.get("unfinished_moves")));
    }
    commands.print(
        result,
        """
        cell %1$s is empty, and the clusters that it had are in no backup of their new cells
        back up every cell, and stop this one; then: tools/tenant.sh cell %1$s --remove\
        """
            .formatted(slug));
  }

  private static boolean hasMoves(JsonNode cell) {
    return cell.get("unfinished_moves").asLong() > 0;
  }
}
