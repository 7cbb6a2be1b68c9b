package dev.queencell.state.features.backup;

import static dev.queencell.state.http.JsonResponses.json;
import static dev.queencell.state.http.JsonResponses.ok;

import dev.queencell.platform.Json;
import dev.queencell.state.api.ClusterSlugs;
import dev.queencell.state.api.LimitOverrides;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.Postponement;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Field;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.time.Instant;

/**
 * The routes under {@code /api/cp} that record a cell's backup, tell up to when the cell could be
 * recovered, postpone deletions after a restore, and prepare the restore of one cluster (a tenant's
 * set of queues).
 */
public record BackupRoutes(
    TransactionRunner transactions, ClusterSlugs slugs, RecoveryPoint recovery) {
  private static final long EPOCH_SECONDS_MAX = 99_999_999_999L;
  private static final int PATH_CHARS_MAX = 4096;

  /** A backup that has not reported for this long was killed. */
  private static final int RUNNING_SECONDS = 30;

  public void addTo(RoutesConfig routes) {
    routes.put(
        "/api/cp/cells/{slug}/backup/running", json(ctx -> setRunning(ctx, RUNNING_SECONDS)));
    routes.delete("/api/cp/cells/{slug}/backup/running", json(ctx -> setRunning(ctx, 0)));
    routes.put("/api/cp/cells/{slug}/backup", json(this::noteBackup));
    routes.get("/api/cp/recovery", json(_ -> recovery.read()));
    routes.post("/api/cp/restores", json(this::prepareRestore));
    routes.post("/api/cp/deletions/postpone", json(_ -> postponeDeletions()));
  }

  private Object postponeDeletions() {
    int closed = transactions.write(Postponement::ofAll);
    return ok().put("closed_tenants", closed);
  }

  private Object setRunning(Context ctx, int seconds) {
    var cell = Field.path(ctx, "slug", "cell").reference();
    transactions.change(
        tx -> tx.change("backups/set_running", seconds, Cells.resolve(tx, cell).slug()));
    return ok();
  }

  private Object noteBackup(Context ctx) {
    var cell = Field.path(ctx, "slug", "cell").reference();
    long seconds = seconds(Field.body(ctx).required("backup_at_seconds"));
    transactions.change(tx -> tx.change("backups/note", seconds, Cells.resolve(tx, cell).slug()));
    return ok();
  }

  private Object prepareRestore(Context ctx) {
    var body = Field.body(ctx);
    var wanted =
        new Restores.Wanted(
            slugs.read(ctx, body.required("slug")),
            body.optional("tenant_slug").slug(),
            original(body.required("original")),
            body.required("backup").shortText(PATH_CHARS_MAX),
            Instant.ofEpochSecond(seconds(body.required("backup_at_seconds"))));
    return transactions.write(tx -> Restores.prepare(tx, wanted));
  }

  private static Restores.Original original(Field cluster) {
    var tenant = cluster.required("tenant");
    var overrides = LimitOverrides.check(cluster.optional("overrides"));
    return new Restores.Original(
        cluster.required("slug").slug(),
        cluster.required("plan").label(),
        cluster.required("cell").slug(),
        overrides == null ? Json.object() : overrides,
        new Restores.FormerTenant(
            tenant.required("id").uuid(),
            tenant.required("slug").slug(),
            tenant.required("name").label(),
            seconds(tenant.optional("terms_accepted_at_seconds")),
            tenant.optional("terms_accepted_by").email()));
  }

  private static Long seconds(Field field) {
    return field.number(0, EPOCH_SECONDS_MAX);
  }
}
