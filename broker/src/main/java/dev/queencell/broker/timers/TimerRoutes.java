package dev.queencell.broker.timers;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.entries.EntryPage;
import dev.queencell.broker.entries.EntryStore;
import dev.queencell.broker.entries.Range;
import dev.queencell.broker.entries.Refusal;
import dev.queencell.broker.http.AccessGate;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Fields;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.json.Utf8;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.maintenance.Switches;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.http.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.util.List;
import java.util.function.Function;
import tools.jackson.databind.node.ObjectNode;

/** {@code /api/v1/timers}: schedule, cancel, look. No pause refuses a cancel. */
public record TimerRoutes(
    Engine engine, EntryStore store, Tenancy tenancy, BodyBudget bodies, Maintenance maintenance) {
  private static final String ONE = "/api/v1/timers/{queue}/<timerKey>";
  private static final int PREFIX_BYTES_MAX = 128;

  public void register(RoutesConfig routes) {
    routes.post("/api/v1/timers", coded(this::batch));
    routes.get("/api/v1/timers/{queue}", coded(this::list));
    routes.get(ONE, coded(this::peek));
    routes.delete(ONE, coded(this::cancel));
  }

  private Handler coded(Function<Context, ObjectNode> route) {
    return Refusal.coded("timers", engine, ctx -> Answer.send(ctx, 200, route.apply(ctx)));
  }

  private ObjectNode batch(Context ctx) {
    try (var body = bodies.read(ctx)) {
      var fields = Fields.ofBatch(body.bytes()).require("operations");
      TimerOperation.refuseOwnFields(fields);
      return Json.object()
          .putPOJO("results", run(ctx, fields.objects("operations", TimerBatch.OPERATIONS_MAX)));
    }
  }

  private ObjectNode cancel(Context ctx) {
    return run(
            ctx, List.of(inPath(ctx).with("op", "cancel").with("txn", Query.of(ctx).text("txn"))))
        .getFirst();
  }

  private List<ObjectNode> run(Context ctx, List<Fields> operations) {
    var tenant = tenancy.of(ctx);
    var batch = new TimerBatch(tenant, AccessGate.subject(ctx), operations);
    if (batch.schedules() && maintenance.paused(Switches.Kind.TIMERS_SCHEDULE)) {
      throw Refusal.paused("timers");
    }
    if (!store.ride(tenant, batch)) {
      throw batch.refusal();
    }
    return batch.results();
  }

  private ObjectNode peek(Context ctx) {
    var key = TimerOperation.keyOf(tenancy.of(ctx), inPath(ctx));
    var found =
        store
            .page(Range.of(key, "").only(List.of(key.key())), 1, true, EntryPage.BYTES_MAX)
            .entries();
    var answer = Json.object().put("found", !found.isEmpty());
    return found.isEmpty() ? answer : answer.setAll(PendingTimer.document(found.getFirst()));
  }

  private ObjectNode list(Context ctx) {
    var query = Query.of(ctx);
    var mode = query.text("mode");
    if ("count".equals(mode)) {
      return Json.object().put("count", store.count(prefix(ctx, countedPrefix(query))));
    }
    if (mode != null) {
      throw new Refusal(400, "timers_read_mode_unknown", "mode is count, or absent for a list");
    }
    if (query.text("prefix") != null) {
      throw new Refusal(400, "timers_count_mode_required", "prefix needs mode=count");
    }
    var after =
        inPath(ctx)
            .with("after", query.text("after"))
            .textOr("", "after", TimerOperation.KEY_BYTES_MAX);
    int limit = Math.clamp(query.integer("limit", EntryPage.ROWS_DEFAULT), 1, EntryPage.ROWS_MAX);
    return store
        .page(Range.of(prefix(ctx, ""), after), limit, false, EntryPage.BYTES_MAX)
        .document(PendingTimer::document);
  }

  private static String countedPrefix(Query query) {
    var prefix = query.text("prefix");
    if (query.text("after") != null || query.text("limit") != null) {
      throw new Refusal(400, "timers_count_no_paging", "a count takes neither after nor limit");
    }
    if (prefix == null) {
      throw new Refusal(400, "timers_count_prefix_required", "a count needs a prefix");
    }
    if (Utf8.encodedLength(prefix) > PREFIX_BYTES_MAX || prefix.indexOf('\0') >= 0) {
      throw new Refusal(
          400,
          "timers_count_prefix_invalid",
          "prefix takes at most " + PREFIX_BYTES_MAX + " UTF-8 bytes, without U+0000");
    }
    return prefix;
  }

  private EntryKey prefix(Context ctx, String prefix) {
    return new EntryKey(tenancy.of(ctx), EntryKey.Kind.TIMER, inPath(ctx).name("queue"), prefix);
  }

  private static Fields inPath(Context ctx) {
    var fields = Fields.of(new byte[0]);
    ctx.pathParamMap().forEach(fields::with);
    return fields;
  }
}
