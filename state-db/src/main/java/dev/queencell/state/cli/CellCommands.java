package dev.queencell.state.cli;

import dev.queencell.http.Json;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import tools.jackson.databind.JsonNode;

/** The commands of {@code tools/tenant.sh} that concern cells. */
final class CellCommands {
  private CellCommands() {}

  /** Lists the cells. */
  @Command(name = "cells")
  static final class ListCells implements Runnable {
    @ParentCommand private Commands parent;

    @Override
    public void run() {
      var answer = parent.plane().get("/cells");
      parent.print(
          answer,
          Table.of(
              answer.get("cells"),
              "slug",
              "class",
              "clusters",
              "capacity",
              "base_url",
              "standby_urls"));
    }
  }

  /** Registers a cell, or replaces its brokers. */
  @Command(name = "cell")
  static final class SetCell implements Runnable {
    @ParentCommand private Commands parent;

    @Parameters(paramLabel = "CELL", index = "0")
    private String slug;

    @Parameters(paramLabel = "BROKER-URL", index = "1..*", arity = "1..*")
    private List<String> urls;

    @Option(names = "--capacity")
    private Long capacity;

    @Option(names = "--class")
    private String cellClass;

    @Option(names = "--secret-file")
    private String secretFile;

    @Override
    public void run() {
      var body =
          Json.object()
              .put("slug", slug)
              .put("base_url", urls.getFirst())
              .putPOJO("standby_urls", urls.subList(1, urls.size()))
              .put("capacity", capacity)
              .put("class", cellClass)
              .put("cell_secret", Secrets.readOrNull(secretFile));
      parent.print(
          parent.plane().post("/cells", body),
          "cell %s is at %s".formatted(slug, String.join(" ", urls)));
    }
  }

  /** Begins a move, or finds it, and follows it to its end. */
  @Command(name = "move")
  static final class MoveCluster implements Callable<Integer> {
    private static final long LOOK_MS = 250;

    /** The command stops following a move whose step has failed for so many looks. */
    private static final int FAILING_LOOKS_MAX = 120;

    private static final int LOOKS_PER_LINE = 20;

    private final PrintStream progress;
    @ParentCommand private Commands parent;

    @Parameters(paramLabel = "CLUSTER", index = "0")
    private String cluster;

    @Parameters(paramLabel = "CELL", index = "1")
    private String cell;

    @Option(names = "--max-seconds")
    private Long maxSeconds;

    @Option(names = "--drop-ephemeral")
    private boolean dropEphemeral;

    MoveCluster(PrintStream progress) {
      this.progress = progress;
    }

    @Override
    public Integer call() throws InterruptedException {
      var path = "/clusters/" + ControlPlane.part(cluster) + "/move";
      var body =
          Json.object()
              .put("cell", cell)
              .put("max_seconds", maxSeconds)
              .put("drop_ephemeral", dropEphemeral);
      var move = parent.plane().post(path, body);
      int failing = 0;
      for (int looks = 1; !isOver(move); looks++) {
        var error = move.path("last_error").stringValue(null);
        var line =
            "the move is " + move.get("state").asString() + (error == null ? "" : "; " + error);
        failing = error == null ? 0 : failing + 1;
        if (failing == FAILING_LOOKS_MAX) {
          throw new CommandException(line + "; the tenant state keeps trying");
        }
        if (looks % LOOKS_PER_LINE == 0) {
          progress.printf("%d s: %s%n", looks * LOOK_MS / 1000, line);
        }
        Thread.sleep(LOOK_MS);
        move = parent.plane().get(path);
      }
      if (move.hasNonNull("undone_because")) {
        throw new CommandException(
            "%s stays on cell %s: %s"
                .formatted(
                    cluster, move.get("source").asString(), move.get("undone_because").asString()));
      }
      parent.print(move, "%s is on cell %s".formatted(cluster, cell));
      return 0;
    }

    /** A target that is away deletes its copy when it is back; nobody needs to wait for that. */
    private static boolean isOver(JsonNode move) {
      return switch (move.get("state").asString()) {
        case "none", "done", "undone" -> true;
        case "discarding" -> move.hasNonNull("last_error");
        default -> false;
      };
    }
  }
}
