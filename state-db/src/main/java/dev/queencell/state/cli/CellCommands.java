package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The commands of {@code tools/tenant.sh} for cells (installations), and for the places of clusters
 * (tenants' sets of queues) on them.
 */
@Command(subcommands = DrainCommand.class)
final class CellCommands extends CommandGroup {
  /** Lists the cells, or compares their data with the tenant state. */
  @Command
  void cells(@Option(names = "--check") boolean check) {
    if (check) {
      new PlacementCheck(this).run();
      return;
    }
    var response = plane.get("/cells");
    printTable(
        response,
        "cells",
        "slug",
        "class",
        "clusters",
        "capacity",
        "responds",
        "base_url",
        "standby_urls");
  }

  /** Registers a cell, replaces its brokers, or removes it. */
  @Command
  void cell(
      @Parameters(paramLabel = "CELL", index = "0") String slug,
      @Parameters(paramLabel = "BROKER-URL", index = "1..*", arity = "0..*") List<String> urls,
      @Option(names = "--capacity") Long capacity,
      @Option(names = "--class") String cellClass,
      @Option(names = "--secret-file") String secretFile,
      @Option(names = "--remove") boolean removes) {
    if (removes) {
      if (Stream.of(urls, capacity, cellClass, secretFile).anyMatch(Objects::nonNull)) {
        throw wrongUse("--remove takes only the name of the cell");
      }
      remove(slug);
      return;
    }
    if (urls == null) {
      throw wrongUse("Missing required parameter: 'BROKER-URL'");
    }
    var body =
        Json.object()
            .put("slug", slug)
            .put("base_url", urls.getFirst())
            .putPOJO("standby_urls", urls.subList(1, urls.size()))
            .put("capacity", capacity)
            .put("class", cellClass)
            .put("cell_secret", Secrets.readOrNull(secretFile));
    var text = "cell %s is at %s".formatted(slug, String.join(" ", urls));
    print(plane.post("/cells", body), capacity == null ? text : text + ", capacity " + capacity);
  }

  private void remove(String slug) {
    var response = plane.delete("/cells/" + part(slug), null);
    print(
        response,
        response.get("existed").asBoolean()
            ? "cell %s is removed".formatted(slug)
            : "there is no cell '%s': already removed, or never registered".formatted(slug));
  }

  /** Moves a cluster with its data. */
  @Command
  void move(
      @Parameters(paramLabel = "CLUSTER") String cluster,
      @Parameters(paramLabel = "CELL") String cell,
      @Mixin MoveWatch watch)
      throws InterruptedException {
    print(watch.follow(this, cluster, "cell", cell), cluster + " is on cell " + cell);
  }

  /** Assigns a cluster to the cell that has its data. */
  @Command
  void repoint(
      @Parameters(paramLabel = "CLUSTER") String cluster,
      @Parameters(paramLabel = "CELL") String cell) {
    print(
        plane.put("/clusters/" + part(cluster) + "/cell", Json.object().put("cell", cell)),
        "%s is on cell %s; nothing was copied or deleted".formatted(cluster, cell));
  }

  /** Deletes the outdated copy of a cluster that a restore has brought back. */
  @Command(name = "delete-stale")
  void deleteStale(
      @Parameters(paramLabel = "CLUSTER") String cluster,
      @Parameters(paramLabel = "CELL") String cell,
      @Option(names = "--yes") boolean sure) {
    if (!sure) {
      throw wrongUse(
          "this removes the copy of '%s' on cell %s; confirm with --yes".formatted(cluster, cell));
    }
    var response = plane.delete("/clusters/" + part(cluster) + "/copies/" + part(cell), null);
    print(
        response,
        response.get("existed").asBoolean()
            ? "the stale copy of %s on cell %s is deleted".formatted(cluster, cell)
            : "cell %s has no copy of %s".formatted(cell, cluster));
  }
}
