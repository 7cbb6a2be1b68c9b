package dev.queencell.state.http;

import static dev.queencell.state.http.Answers.json;
import static dev.queencell.state.http.Answers.tree;

import dev.queencell.http.Json;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Ledger;
import dev.queencell.state.move.Moves;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** {@code /api/cp}: the cells with their brokers, and the moves of clusters between them. */
final class CellRoutes {
  private static final List<String> CLASSES = List.of("shared", "dedicated");
  private static final long CAPACITY_MAX = 1_000_000;
  private static final long COPY_SECONDS_DEFAULT = 300;
  private static final long COPY_SECONDS_MAX = 3_600;

  private final Cells cells;
  private final Clusters clusters;
  private final Moves moves;

  CellRoutes(Ledger ledger) {
    cells = new Cells(ledger);
    clusters = new Clusters(ledger);
    moves = new Moves(ledger);
  }

  void addTo(RoutesConfig routes) {
    routes.post("/api/cp/cells", json(this::register));
    routes.get("/api/cp/cells", json(ctx -> list()));
    routes.post("/api/cp/cells/{slug}/brokers", json(this::join));
    routes.post("/api/cp/clusters/{ref}/move", json(this::move));
    routes.get("/api/cp/clusters/{ref}/move", json(ctx -> shown(moves.last(cluster(ctx)))));
  }

  private Object register(Context ctx) {
    var fields = Fields.of(ctx);
    var standbys = fields.texts("standby_urls", Cells.STANDBYS_MAX);
    var registered =
        cells.register(
            new Cells.Cell(
                null,
                fields.slug("slug"),
                fields.baseUrl("base_url"),
                standbys == null
                    ? null
                    : standbys.stream()
                        .map(url -> Fields.checkBaseUrl("standby_urls", url))
                        .toList(),
                fields.numberOr("capacity", null, 0, CAPACITY_MAX),
                fields.nameOr("region", null),
                fields.choice("class", CLASSES),
                fields.headerSecret("cell_secret")));
    return tree(registered.value()).put("created", registered.created());
  }

  private Object list() {
    var all = cells.list();
    var counts = cells.clusters();
    return Answers.of(
        "cells",
        all.stream().map(cell -> tree(cell).put("clusters", counts.get(cell.slug()))).toList());
  }

  private Object join(Context ctx) {
    var fields = Fields.of(ctx);
    return cells.join(
        Fields.checkSlug("cell", ctx.pathParam("slug")),
        fields.baseUrl("url"),
        fields.has("owner_url") ? fields.baseUrl("owner_url") : null,
        fields.has("former_url") ? fields.baseUrl("former_url") : null);
  }

  private Object move(Context ctx) {
    var fields = Fields.of(ctx);
    return shown(
        moves.begin(
            cluster(ctx),
            Fields.required(fields.reference("cell"), "cell", "the slug of a cell"),
            fields.numberOr("max_seconds", COPY_SECONDS_DEFAULT, 1, COPY_SECONDS_MAX),
            fields.flagOr("drop_ephemeral", false)));
  }

  private static Object shown(Optional<Moves.Move> move) {
    return move.isPresent() ? move.get() : Json.object().put("state", "none");
  }

  private UUID cluster(Context ctx) {
    return clusters.find(Fields.checkReference("cluster", ctx.pathParam("ref"))).id();
  }
}
