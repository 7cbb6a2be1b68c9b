package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/**
 * The commands of {@code tools/tenant.sh} for cells (installations), and for the places of clusters
 * (tenants' sets of queues) on them.
 */
final class CellCommands {
  private CellCommands() {}

  /** Lists the cells, or compares their data with the tenant state. */
  @Command(name = "cells")
  static final class Cells implements Runnable {
    @ParentCommand private Commands commands;

    @Option(names = "--check")
    private boolean check;

    @Override
    public void run() {
      if (check) {
        new PlacementCheck(commands).run();
        return;
      }
      var response = commands.plane.get("/cells");
      commands.print(
          response,
          Commands.table(
              response.get("cells"),
              "slug",
              "class",
              "clusters",
              "capacity",
              "responds",
              "base_url",
              "standby_urls"));
    }
  }

  /** Registers a cell, replaces its brokers, or removes it. */
  @Command(name = "cell")
  static final class Cell implements Runnable {
    @ParentCommand private Commands commands;

    @Parameters(paramLabel = "CELL", index = "0")
    private String slug;

    @Parameters(paramLabel = "BROKER-URL", index = "1..*", arity = "0..*")
    private List<String> urls;

    @Option(names = "--capacity")
    private Long capacity;

    @Option(names = "--class")
    private String cellClass;

    @Option(names = "--secret-file")
    private String secretFile;

    @Option(names = "--remove")
    private boolean removes;

    @Override
    public void run() {
      if (removes) {
        remove();
      } else {
        register();
      }
    }

    private void register() {
      if (urls == null) {
        throw commands.wrongUse("Missing required parameter: 'BROKER-URL'");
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
      commands.print(
          commands.plane.post("/cells", body),
          capacity == null ? text : text + ", capacity " + capacity);
    }

    private void remove() {
      if (Stream.of(urls, capacity, cellClass, secretFile).anyMatch(Objects::nonNull)) {
        throw commands.wrongUse("--remove takes only the name of the cell");
      }
      var response = commands.plane.delete("/cells/" + part(slug), null);
      commands.print(
          response,
          response.get("existed").asBoolean()
              ? "cell %s is removed".formatted(slug)
              : "there is no cell '%s': already removed, or never registered".formatted(slug));
    }
  }

  /** Moves a cluster with its data. */
  @Command(name = "move")
  static final class Move implements Callable<Void> {
    @ParentCommand private Commands commands;

    @Parameters(paramLabel = "CLUSTER", index = "0")
    private String cluster;

    @Parameters(paramLabel = "CELL", index = "1")
    private String cell;

    @Mixin private MoveWatch.Options options;

    @Override
    public Void call() throws InterruptedException {
      var body = options.body().put("cell", cell);
      commands.print(
          MoveWatch.follow(commands.plane, cluster, body, commands.progress),
          cluster + " is on cell " + cell);
      return null;
    }
  }

  /** Assigns a cluster to the cell that has its data. */
  @Command(name = "repoint")
  static final class Repoint implements Runnable {
    @ParentCommand private Commands commands;

    @Parameters(paramLabel = "CLUSTER", index = "0")
    private String cluster;

    @Parameters(paramLabel = "CELL", index = "1")
    private String cell;

    @Override
    public void run() {
      commands.print(
          commands.plane.put(
              "/clusters/" + part(cluster) + "/cell", Json.object().put("cell", cell)),
          "%s is on cell %s; nothing was copied or deleted".formatted(cluster, cell));
    }
  }

  /** Deletes the outdated copy of a cluster that a restore has brought back. */
  @Command(name = "delete-stale")
  static final class DeleteStale implements Runnable {
    @ParentCommand private Commands commands;

    @Parameters(paramLabel = "CLUSTER", index = "0")
    private String cluster;

    @Parameters(paramLabel = "CELL", index = "1")
    private String cell;

    @Option(names = "--yes")
    private boolean sure;

    @Override
    public void run() {
      if (!sure) {
        throw commands.wrongUse(
            "this removes the copy of '%s' on cell %s; confirm with --yes"
                .formatted(cluster, cell));
      }
      var response =
          commands.plane.delete("/clusters/" + part(cluster) + "/copies/" + part(cell), null);
      commands.print(
          response,
          response.get("existed").asBoolean()
              ? "the stale copy of %s on cell %s is deleted".formatted(cluster, cell)
              : "cell %s has no copy of %s".formatted(cell, cluster));
    }
  }
}
