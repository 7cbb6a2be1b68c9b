package dev.queencell.state.cli;

import dev.queencell.http.Json;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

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
}
