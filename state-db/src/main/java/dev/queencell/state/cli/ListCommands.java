package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import tools.jackson.databind.node.ObjectNode;

/** The commands of {@code tools/tenant.sh} that search and page through all tenants. */
final class ListCommands {
  private ListCommands() {}

  /** A query parameter with its ampersand; empty for a null value. */
  private static String parameter(String name, Object value) {
    return value == null ? "" : name + "=" + part(value.toString()) + "&";
  }

  /** Lists tenants by slug: all of them, or one page. */
  @Command(name = "list")
  static final class Tenants implements Runnable {
    @ParentCommand private Commands commands;

    @Option(names = "--search")
    private String search;

    @Option(names = "--idle-days")
    private Long idleDays;

    @Option(names = "--rows")
    private Long rows;

    @Option(names = "--after")
    private String after;

    @Override
    public void run() {
      var all = Json.object();
      var list = all.putArray("tenants");
      var next = after;
      do {
        var page =
            commands.plane.get(
                "/tenants?"
                    + parameter("search", search)
                    + parameter("idle_days", idleDays)
                    + parameter("rows", rows)
                    + parameter("after", next));
        page.get("tenants").forEach(list::add);
        next = page.hasNonNull("next_after") ? page.get("next_after").asString() : null;
      } while (next != null && rows == null);
      commands.print(
          rows == null ? all : all.put("next_after", next),
          Commands.table(list, "slug", "status", "name", "last_activity_at"));
      if (next != null) {
        commands.progress.println("the next page: --after " + next);
      }
    }
  }

  /** Lists clusters with their backlog, rate and refusals, worst first. */
  @Command(name = "top")
  static final class Top implements Runnable {
    @ParentCommand private Commands commands;

    @Option(names = "--search")
    private String search;

    @Option(names = "--idle-days")
    private Long idleDays;

    @Option(names = "--sort")
    private String sort;

    @Option(names = "--status")
    private String status;

    @Option(names = "--troubled")
    private boolean troubled;

    @Option(names = "--rows", defaultValue = "20")
    private Long rows;

    @Option(names = "--offset")
    private Long offset;

    @Override
    public void run() {
      var page =
          commands.plane.get(
              "/standings?"
                  + parameter("search", search)
                  + parameter("idle_days", idleDays)
                  + parameter("sort", sort)
                  + parameter("status", status)
                  + parameter("troubled", troubled)
                  + parameter("rows", rows)
                  + parameter("offset", offset));
      commands.print(
          page,
          Commands.table(
              page.get("standings"),
              "tenant",
              "tenant_status",
              "cluster",
              "status",
              "push_block",
              "plan_code",
              "troubled_groups",
              "backlog",
              "msgs_per_sec",
              "reqs_per_sec",
              "bytes_per_sec",
              "wait_ms",
              "dead_letters",
              "refusals",
              "retained_bytes",
              "idle_days"));
      for (var cell : page.get("silent_cells")) {
        commands.progress.println(
            "the broker of cell %s did not report its backlogs".formatted(cell.asString()));
      }
      if (page.hasNonNull("next_offset")) {
        commands.progress.println(
            "%s in total; the next page: --offset %s"
                .formatted(page.get("total"), page.get("next_offset")));
      }
    }
  }

  /** Finds tenants, deleted ones too, with their billing contacts and accepted terms. */
  @Command(name = "find")
  static final class Find implements Runnable {
    @ParentCommand private Commands commands;

    @Parameters(paramLabel = "EMAIL | SLUG")
    private String wanted;

    @Override
    public void run() {
      var response = commands.plane.get("/records?of=" + part(wanted));
      var rows = response.get("records").deepCopy();
      rows.forEach(row ->
          ((ObjectNode) row).put("terms_accepted_at", row.at("/accepted_terms/at").asString(null)));
      commands.print(
          response,
          Commands.table(
              rows,
              "slug",
              "status",
              "name",
              "billing_contacts",
              "terms_accepted_at",
              "closed_by",
              "deleted_at"));
    }
  }
}
