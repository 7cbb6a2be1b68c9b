package dev.queencell.state.http;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.platform.Numbers;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.watch.Backlogs;
import dev.queencell.state.watch.Backlogs.Sample;
import dev.queencell.state.watch.Backlogs.Sum;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code /api/cp/standings}: the operator's overview of all clusters (tenants' sets of queues),
 * with their traffic, backlog, refusals and storage. One SQL statement searches, sorts and pages
 * it. A tenant without a cluster has a row too.
 */
record StandingRoutes(TransactionRunner transactions, Backlogs backlogs) {
  private static final int ROWS_DEFAULT = 50;
  private static final int ROWS_MAX = 200;

  /** A request costs about as much CPU as 4 KiB. */
  private static final String LOAD = "bytes_per_sec + 4096 * reqs_per_sec";

  /** The SQL of each order; nothing of a request gets into the statement's text. */
  private static final Map<String, List<String>> ORDERS =
      Map.ofEntries(
          Map.entry(
              "trouble",
              List.of("push_block IS NOT NULL", "troubled_groups", "refusals", "dead_letters")),
          Map.entry("load", List.of(LOAD, "wait_ms", "backlog", "retained_bytes")),
          Map.entry("tenant", List.of("tenant")),
          Map.entry("cluster", List.of("cluster")),
          Map.entry("idle_days", List.of("idle_days")),
          Map.entry("plan_code", List.of("plan_code")),
          Map.entry("backlog", List.of("backlog")),
          Map.entry("msgs_per_sec", List.of("msgs_per_sec")),
          Map.entry("reqs_per_sec", List.of("reqs_per_sec")),
          Map.entry("bytes_per_sec", List.of("bytes_per_sec")),
          Map.entry("wait_ms", List.of("wait_ms")),
          Map.entry("dead_letters", List.of("dead_letters")),
          Map.entry("refusals", List.of("refusals")),
          Map.entry("retained_bytes", List.of("retained_bytes")));

  private static final List<String> BY_NAME = List.of("tenant", "cluster", "plan_code");

  void addTo(RoutesConfig routes) {
    routes.get("/api/cp/standings", json(this::page));
  }

  private Object page(Context ctx) throws InterruptedException {
    var search = JsonResponses.search(ctx);
    var ofAddress = Reports.tenantsOfAddress(transactions, search);
    var order = order(ctx);
    boolean troubled = "true".equals(Field.query(ctx, "troubled").choice(List.of("true", "false")));
    int rows = Field.query(ctx, "rows").count(ROWS_DEFAULT, ROWS_MAX);
    long offset = whole(Field.query(ctx, "offset"));
    long idleDays = whole(Field.query(ctx, "idle_days"));
    var cells = transactions.list("standings/cells", String.class, TransactionRunner.ROWS_MAX);
    var samples = backlogs.of(cells);
    var known = samples.stream().map(Sample::cell).toList();
    var sums = sums(samples);
    var found =
        transactions.read(
            tx -> {
              tx.change("standings/plan_anew");
              return tx.onTables(order)
                  .list(
                      "standings/page",
                      ObjectNode.class,
                      sums.stream().map(Sum::tenant).toList(),
                      sums.stream().map(Sum::backlog).toList(),
                      sums.stream().map(Sum::deadLetters).toList(),
                      sums.stream().map(Sum::troubledGroups).toList(),
                      known,
                      search,
                      troubled,
                      rows,
                      offset,
                      idleDays,
                      ofAddress);
            });
    long total = found.isEmpty() ? 0 : found.getFirst().get("total").longValue();
    found.forEach(row -> row.remove("total"));
    var oldest = samples.stream().map(Sample::at).min(Comparator.naturalOrder());
    return JsonResponses.of("standings", found)
        .put("total", total)
        .put("next_offset", offset + rows < total ? Long.valueOf(offset + rows) : null)
        .put("sampled_at", oldest.map(Instant::toString).orElse(null))
        .putPOJO("silent_cells", cells.stream().filter(cell -> !known.contains(cell)).toList());
  }

  /** One sum for each namespace; during a move two cells have the same one. */
  private static List<Sum> sums(List<Sample> samples) {
    var byNamespace = new HashMap<UUID, Sum>();
    samples.forEach(sample -> sample.sums().forEach(sum -> byNamespace.put(sum.tenant(), sum)));
    return List.copyOf(byNamespace.values());
  }

  /** Names ascend and numbers descend, unless {@code order} says otherwise; unknown comes last. */
  private static String order(Context ctx) {
    var sort =
        Field.query(ctx, "sort").or("trouble").choice(ORDERS.keySet().stream().sorted().toList());
    var usual = BY_NAME.contains(sort) ? "asc" : "desc";
    var direction = Field.query(ctx, "order").or(usual).choice(List.of("asc", "desc"));
    return ORDERS.get(sort).stream()
        .map(column -> column + " " + direction + " NULLS LAST")
        .collect(Collectors.joining(", "));
  }

  static long whole(Field field) {
    return Numbers.parse(field.or("0").anyText(), 0, Integer.MAX_VALUE)
        .orElseThrow(() -> field.refusal("takes a whole number from 0"));
  }
}
