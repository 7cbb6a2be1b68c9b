package dev.queencell.state.http;

import static dev.queencell.state.http.Answers.json;
import static dev.queencell.state.http.Answers.tree;

import dev.queencell.state.control.Cells;
import dev.queencell.state.control.Ledger;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.List;

/** {@code /api/cp}: the cells with their brokers. */
final class CellRoutes {
  private static final List<String> CLASSES = List.of("shared", "dedicated");
  private static final long CAPACITY_MAX = 1_000_000;

  private final Cells cells;

  CellRoutes(Ledger ledger) {
    cells = new Cells(ledger);
  }

  void addTo(RoutesConfig routes) {
    routes.post("/api/cp/cells", json(this::register));
    routes.get("/api/cp/cells", json(ctx -> list()));
    routes.post("/api/cp/cells/{slug}/brokers", json(this::join));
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
    var clusters = cells.clusters();
    return Answers.of(
        "cells",
        all.stream().map(cell -> tree(cell).put("clusters", clusters.get(cell.slug()))).toList());
  }

  private Object join(Context ctx) {
    var fields = Fields.of(ctx);
    return cells.join(
        Fields.checkSlug("cell", ctx.pathParam("slug")),
        fields.baseUrl("url"),
        fields.has("owner_url") ? fields.baseUrl("owner_url") : null,
        fields.has("former_url") ? fields.baseUrl("former_url") : null);
  }
}
