package dev.queencell.state.cli;

import static dev.queencell.state.cli.ControlPlane.part;

import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code tenant.sh cells --check}: lists where the brokers' data differs from the tenant state,
 * with the commands that mend it. Fails if a tenant is affected, or a cell could not be checked.
 */
record PlacementCheck(CommandGroup commands) {
  private static final List<String> DIFFERENCES = List.of("moved", "lost", "stale", "unknown");

  void run() {
    var found = readAllPages();
    var lines = new ArrayList<String>();
    found.get("silent").forEach(row -> lines.add("not checked: " + row.get("error").asString()));
    add(
        lines,
        found.get("moved"),
        "%1$s is assigned to cell %2$s, but has moved to cell %3$s; run: tools/tenant.sh repoint %1$s %3$s",
        "cluster",
        "cell",
        "data_on");
    add(
        lines,
        found.get("lost"),
        "%1$s is assigned to cell %2$s, but no registered cell has its data; it was last on cell %3$s; to accept the loss: tools/tenant.sh repoint %1$s %2$s",
        "cluster",
        "cell",
        "last_on");
    add(
        lines,
        found.get("stale"),
        "%1$s is on cell %2$s, and cell %3$s has a stale copy; to delete that: tools/tenant.sh delete-stale %1$s %3$s --yes",
        "cluster",
        "cell",
        "copy_on");
    add(
        lines,
        found.get("unknown"),
        "cell %s has data of the tenant %s, which the tenant state does not know",
        "cell",
        "broker_tenant_uuid");
    commands.print(
        found, lines.isEmpty() ? "the cells and the tenant state agree" : String.join("\n", lines));
    boolean servesStale =
        found.get("stale").valueStream().anyMatch(row -> row.get("served").asBoolean());
    if (servesStale
        || !List.of("silent", "moved", "lost").stream()
            .allMatch(list -> found.get(list).isEmpty())) {
      throw new CommandException(
          "the check has failed; see 'Check the cells after a restore' in docs/operators/cells.md");
    }
  }

  private static void add(List<String> lines, JsonNode rows, String format, String... fields) {
    rows.valueStream()
        .map(row ->
            format.formatted(Stream.of(fields).map(field -> row.get(field).asString()).toArray()))
        .sorted()
        .forEach(lines::add);
  }

  /** A cell that fails once is not asked again, so that it delays only one page. */
  private ObjectNode readAllPages() {
    var found = Json.object();
    var silent = new TreeMap<String, JsonNode>();
    for (var query = ""; query != null; ) {
      var page = commands.plane.get("/placements" + query);
      DIFFERENCES.forEach(list -> page.get(list).forEach(found.withArrayProperty(list)::add));
      page.get("silent").forEach(row -> silent.putIfAbsent(row.get("cell").asString(), row));
      var next = page.get("next_from").stringValue(null);
      query =
          next == null
              ? null
              : "?from=%s&skip=%s".formatted(next, part(String.join(",", silent.keySet())));
    }
    found.putArray("silent").addAll(silent.values());
    return found;
  }
}
