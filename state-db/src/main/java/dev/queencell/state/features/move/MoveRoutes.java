package dev.queencell.state.features.move;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.platform.Json;
import dev.queencell.state.api.ClusterRoutes;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Field;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The routes under {@code /api/cp} that move clusters (tenants' sets of queues) between cells, and
 * check where they are.
 */
public record MoveRoutes(TransactionRunner transactions) {
  private static final long COPY_SECONDS_DEFAULT = 300;
  private static final long COPY_SECONDS_MAX = 3_600;

  public void addTo(RoutesConfig routes) {
    routes.post("/api/cp/clusters/{ref}/move", json(this::move));
    routes.get("/api/cp/clusters/{ref}/move", json(this::lastMove));
    routes.get("/api/cp/placements", json(this::check));
    routes.put("/api/cp/clusters/{ref}/cell", json(this::repoint));
    routes.delete("/api/cp/clusters/{ref}/copies/{cell}", json(this::deleteStale));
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

  private Object move(Context ctx) {
    var body = Field.body(ctx);
    var id = ClusterRoutes.named(transactions, ctx).id();
    boolean leaves = !body.value().has("cell") && body.value().has("from");
    if (!leaves && body.value().has("from")) {
      throw Refusal.invalid("from: a move takes cell or from, not both").about("from");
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
