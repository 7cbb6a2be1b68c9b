package dev.queencell.state.features.watch;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.state.api.Reports;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.features.watch.Backlogs.Sample;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/**
 * {@code /api/cp/standings}: the operator's overview of all clusters (tenants' sets of queues),
 * with their traffic, backlog, refusals and storage. A tenant without a cluster has a row too.
 */
public record StandingRoutes(TransactionRunner transactions, Backlogs backlogs) {
  private static final int ROWS_DEFAULT = 50;
  private static final int ROWS_MAX = 200;
  private static final List<String> BY_NAME = List.of("tenant", "cluster", "plan_code");
  private static final List<String> STATUSES =
      List.of("grace", "push_blocked", "suspended", "deleting");

  public void addTo(RoutesConfig routes) {
    routes.get("/api/cp/standings", json(this::page));
  }

  private Object page(Context ctx) throws InterruptedException {
    var query = query(ctx);
    var cells = transactions.list("standings/cells", String.class, TransactionRunner.ROWS_MAX);
    var samples = backlogs.of(cells);
    var known = samples.stream().map(Sample::cell).toList();
    var page = transactions.read(tx -> new Standings(tx, query, samples).read());
    long end = query.offset() + query.rows();
    var oldest = samples.stream().map(Sample::at).min(Comparator.naturalOrder());
    return JsonResponses.of("standings", page.rows())
        .put("total", page.total())
        .put("next_offset", end < page.total() ? Long.valueOf(end) : null)
        .put("sampled_at", oldest.map(Instant::toString).orElse(null))
        .putPOJO("silent_cells", cells.stream().filter(cell -> !known.contains(cell)).toList());
  }

  /** Names ascend and numbers descend, unless {@code order} says otherwise. */
  private Standings.Query query(Context ctx) {
    var search = JsonResponses.search(ctx);
    var sort = Field.query(ctx, "sort").or("trouble").choice(Standings.sorts());
    var usual = BY_NAME.contains(sort) ? "asc" : "desc";
    return new Standings.Query(
        search,
        Reports.tenantsOfAddress(transactions, search),
        sort,
        Field.query(ctx, "order").or(usual).choice(List.of("asc", "desc")).equals("desc"),
        "true".equals(Field.query(ctx, "troubled").choice(List.of("true", "false"))),
        Field.query(ctx, "status").choice(STATUSES),
        Field.query(ctx, "idle_days").wholeOrZero(),
        Field.query(ctx, "rows").count(ROWS_DEFAULT, ROWS_MAX),
        Field.query(ctx, "offset").wholeOrZero());
  }
}
