package dev.queencell.state.api;

import static dev.queencell.state.control.TransactionRunner.ROWS_MAX;
import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.platform.Json;
import dev.queencell.state.broker.CellProbes;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.List;

/** The routes under {@code /api/cp} for cells (installations of this system) and their brokers. */
public record CellRoutes(TransactionRunner transactions, CellProbes probes) {

  private static final List<String> CLASSES = List.of("shared", "dedicated");
  private static final long CAPACITY_MAX = 1_000_000;

  public void addTo(RoutesConfig routes) {
    routes.post("/api/cp/cells", json(this::register));
    routes.get("/api/cp/cells", json(_ -> list()));
    routes.delete("/api/cp/cells/{slug}", json(this::remove));
    routes.post("/api/cp/cells/{slug}/brokers", json(this::join));
  }

  private Object list() {
    return JsonResponses.of("cells", transactions.rows("cells/list", ROWS_MAX))
        .putPOJO("removed", transactions.list("cells/removed", String.class, ROWS_MAX));
  }

  private Object remove(Context ctx) {
    var slug = Field.path(ctx, "slug", "cell").slug();
    probes.probe(slug);
    boolean existed = transactions.write(tx -> Cells.remove(tx, slug));
    return Json.object().put("existed", existed);
  }

  private Object register(Context ctx) {
    var body = Field.body(ctx);
    var standbys = body.optional("standby_urls");
    var wanted =
        new Cells.Cell(
            null,
            body.required("slug").slug(),
            body.required("base_url").baseUrl(),
            standbys.list(
                Cells.STANDBYS_MAX,
                "addresses",
                url -> Field.of("standby_urls", url.value().stringValue()).baseUrl()),
            body.optional("capacity").number(0, CAPACITY_MAX),
            body.optional("region").label(),
            body.optional("class").choice(CLASSES),
            body.optional("cell_secret").headerSecret());
    var made = transactions.write(tx -> Cells.register(tx, wanted));
    probes.probe(wanted.slug());
    return JsonResponses.made(made);
  }

  private Object join(Context ctx) {
    var body = Field.body(ctx);
    var slug = Field.path(ctx, "slug", "cell").slug();
    var url = body.required("url").baseUrl();
    var owner = body.value().has("owner_url") ? body.required("owner_url").baseUrl() : null;
    var former = body.value().has("former_url") ? body.required("former_url").baseUrl() : null;
    var secret = body.optional("cell_secret").headerSecret();
    return transactions.write(tx -> Cells.join(tx, slug, url, owner, former, secret));
  }
}
