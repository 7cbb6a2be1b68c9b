package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import java.nio.charset.StandardCharsets;
import java.time.YearMonth;
import java.time.ZoneOffset;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ObjectNode;

/** The commands of {@code tools/tenant.sh} that search and page through all tenants. */
final class ListCommands extends CommandGroup {
  /** A query parameter with its ampersand; empty for a null value. */
  private static String parameter(String name, Object value) {
    return value == null ? "" : name + "=" + part(value.toString()) + "&";
  }

  /** Lists tenants by slug: all of them, or one page. */
  @Command
  void list(
      @Option(names = "--search") String search,
      @Option(names = "--idle-days") Long idleDays,
      @Option(names = "--rows") Long rows,
      @Option(names = "--after") String after) {
    var all = Json.object();
    var list = all.putArray("tenants");
    var next = after;
    do {
      var page =
          plane.get(
              "/tenants?"
                  + parameter("search", search)
                  + parameter("idle_days", idleDays)
                  + parameter("rows", rows)
                  + parameter("after", next));
      page.get("tenants").forEach(list::add);
      next = page.hasNonNull("next_after") ? page.get("next_after").asString() : null;
    } while (next != null && rows == null);
    print(
        rows == null ? all : all.put("next_after", next),
        table(list, "slug", "status", "name", "last_activity_at"));
    if (next != null) {
      progress.println("the next page: --after " + next);
    }
  }

  /** Lists clusters with their backlog, rate and refusals, worst first. */
  @Command
  void top(
      @Option(names = "--search") String search,
      @Option(names = "--idle-days") Long idleDays,
      @Option(names = "--sort") String sort,
      @Option(names = "--status") String status,
      @Option(names = "--troubled") boolean troubled,
      @Option(names = "--rows", defaultValue = "20") Long rows,
      @Option(names = "--offset") Long offset) {
    var page =
        plane.get(
            "/standings?"
                + parameter("search", search)
                + parameter("idle_days", idleDays)
                + parameter("sort", sort)
                + parameter("status", status)
                + parameter("troubled", troubled)
                + parameter("rows", rows)
                + parameter("offset", offset));
    printTable(
        page,
        "standings",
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
        "idle_days");
    for (var cell : page.get("silent_cells")) {
      progress.println(
          "the broker of cell %s did not report its backlogs".formatted(cell.asString()));
    }
    if (page.hasNonNull("next_offset")) {
      progress.println(
          "%s in total; the next page: --offset %s"
              .formatted(page.get("total"), page.get("next_offset")));
    }
  }

  /** Finds tenants, deleted ones too, with their billing contacts and accepted terms. */
  @Command
  void find(@Parameters(paramLabel = "EMAIL | SLUG") String wanted) {
    var response = plane.get("/records?of=" + part(wanted));
    var rows = response.get("records").deepCopy();
    rows.forEach(row ->
        ((ObjectNode) row).put("terms_accepted_at", row.at("/accepted_terms/at").asString(null)));
    print(
        response,
        table(
            rows,
            "slug",
            "status",
            "name",
            "billing_contacts",
            "terms_accepted_at",
            "closed_by",
            "deleted_at"));
  }

  /**
   * Prints one month's usage of all tenants as CSV. On failure it prints nothing, so a partial file
   * never looks complete.
   */
  @Command
  void export(@Option(names = "--month") String month) {
    var wanted = month == null ? YearMonth.now(ZoneOffset.UTC).toString() : month;
    var csv = new StringBuilder();
    for (var after = ""; after != null; ) {
      var page = plane.get("/usage?month=" + part(wanted) + after);
      csv.append(page.get("csv").stringValue());
      after = page.get("next_after").stringValueOpt().map(id -> "&after=" + id).orElse(null);
    }
    // The file is UTF-8 whatever the locale is.
    out.writeBytes(csv.toString().getBytes(StandardCharsets.UTF_8));
    out.flush();
  }
}
