package dev.queencell.state.http;

import static dev.queencell.state.control.TransactionRunner.ROWS_MAX;
import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.platform.Json;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.move.Moves;
import dev.queencell.state.move.Placements;
import dev.queencell.state.watch.CellProbes;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The routes under {@code /api/cp} for cells (installations of this system) and their brokers, and
 * for moving clusters (tenants' sets of queues) between cells and checking where they are.
 */
record CellRoutes(TransactionRunner transactions, CellProbes probes) {

  private static final List<String> CLASSES = List.of("shared", "dedicated");
  private static final long CAPACITY_MAX = 1_000_000;
  private static final long COPY_SECONDS_DEFAULT = 300;
  private static final long COPY_SECONDS_MAX = 3_600;

  void addTo(RoutesConfig routes) {
    routes.post("/api/cp/cells", json(this::register));
    routes.get("/api/cp/cells", json(_ -> list()));
    routes.delete("/api/cp/cells/{slug}", json(this::remove));
    routes.post("/api/cp/cells/{slug}/brokers", json(this::join));
    routes.post("/api/cp/clusters/{ref}/move", json(this::move));
    routes.get("/api/cp/clusters/{ref}/move", json(this::lastMove));
    routes.get("/api/cp/placements", json(this::check));
    routes.put("/api/cp/clusters/{ref}/cell", json(this::repoint));
    routes.delete("/api/cp/clusters/{ref}/copies/{cell}", json(this::deleteStale));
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

  private Object check(Context ctx) {
    var from = Field.query(ctx, "from").or(new UUID(0, 0).toString()).uuid();
    var skipped = Field.query(ctx, "skip").or("").anyText().split(",", -1);
    return new Placements(transactions).check(from, Set.copyOf(List.of(skipped)));
  }

  private Object repoint(Context ctx) {
    var cell = Field.body(ctx).required("cell").require("the slug of a cell").reference();
    return new Placements(transactions).repoint(ClusterRoutes.named(transactions, ctx), cell);
  }

  private Object deleteStale(Context ctx) {
    var cell = Field.path(ctx, "cell", "cell").reference();
    var cluster = ClusterRoutes.named(transactions, ctx);
    return Json.object().put("existed", new Placements(transactions).deleteStale(cluster, cell));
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

  private Object move(Context ctx) {
    var body = Field.body(ctx);
    var id = ClusterRoutes.named(transactions, ctx).id();
    boolean leaves = !body.value().has("cell") && body.value().has("from");
    if (!leaves && body.value().has("from")) {
      throw Refusal.invalid("from: a move takes cell or from, not both");
    }
    var cell = body.required(leaves ? "from" : "cell").require("the slug of a cell").reference();
    long seconds =
        body.optional("max_seconds").or(COPY_SECONDS_DEFAULT).number(1, COPY_SECONDS_MAX);
    boolean dropEphemeral = body.optional("drop_ephemeral").or(false).flag();
    return shown(
        transactions.write(tx ->
            leaves
                ? Moves.beginLeaving(tx, id, cell, seconds, dropEphemeral)
                : Moves.begin(tx, id, cell, seconds, dropEphemeral)));
  }

  private Object lastMove(Context ctx) {
    var id = ClusterRoutes.named(transactions, ctx).id();
    return shown(transactions.read(tx -> Moves.last(tx, id)));
  }

  private static Object shown(Optional<Moves.Move> move) {
    return move.isPresent() ? move.get() : Json.object().put("state", "none");
  }
}
