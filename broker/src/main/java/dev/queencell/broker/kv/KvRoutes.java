package dev.queencell.broker.kv;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.entries.EntryStore;
import dev.queencell.broker.entries.Refusal;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Fields;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.maintenance.Switches;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.http.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code /api/v1/kv}: batches, single keys, locks, and the lists for a console. A lost race and a
 * missing key are answered with 200.
 */
public final class KvRoutes implements MeterBinder {
  private static final String ONE = "/api/v1/kv/{ns}/<key>";
  private static final List<String> IN_PATH = List.of("op", "ns", "namespace", "key");

  private final Engine engine;
  private final EntryStore store;
  private final Tenancy tenancy;
  private final BodyBudget bodies;
  private final Maintenance maintenance;
  private final LongAdder operations = new LongAdder();

  public KvRoutes(
      Engine engine,
      EntryStore store,
      Tenancy tenancy,
      BodyBudget bodies,
      Maintenance maintenance) {
    this.engine = engine;
    this.store = store;
    this.tenancy = tenancy;
    this.bodies = bodies;
    this.maintenance = maintenance;
  }

  public void register(RoutesConfig routes) {
    routes.post("/api/v1/kv", unlessPaused(this::batch));
    routes.post("/api/v1/locks", unlessPaused(this::locks));
    routes.get(ONE, withoutQuery(ctx -> single(ctx, "get")));
    routes.put(ONE, withoutQuery(ctx -> single(ctx, "put")));
    routes.delete(ONE, withoutQuery(ctx -> single(ctx, "delete")));
    routes.get("/api/v1/resources/kv/namespaces", withoutQuery(this::namespaces));
    routes.post("/api/v1/resources/kv/list", withoutQuery(this::list));
  }

  private Handler unlessPaused(Handler route) {
    return Refusal.coded(
        "kv",
        engine,
        ctx -> {
          if (maintenance.paused(Switches.Kind.KV)) {
            throw Refusal.paused("kv");
          }
          route.handle(ctx);
        });
  }

  private Handler withoutQuery(Handler route) {
    return unlessPaused(
        ctx -> {
          var query = ctx.req().getQueryString();
          if (query != null && !query.isEmpty()) {
            throw new Refusal(
                400,
                "kv_no_query_string",
                "this route takes no query string; POST /api/v1/kv reads by prefix");
          }
          route.handle(ctx);
        });
  }

  private void batch(Context ctx) throws IOException {
    try (var body = bodies.read(ctx)) {

      answer(ctx, operationsOf(body.bytes()), results -> Json.object().putPOJO("results", results));
    }
  }

  private void locks(Context ctx) throws IOException {
    try (var body = bodies.read(ctx)) {

      var asked = operationsOf(body.bytes());
      var batch = new LockBatch(store, tenancy.of(ctx), asked);
      try (var share = store.share(tenancy.of(ctx), batch.readsHolders())) {
        store.ride(tenancy.of(ctx), batch);
        operations.add(asked.size());
        Answer.send(ctx, 200, Json.object().putPOJO("results", batch.results(share.bytes())));
      }
    }
  }

  private static List<Fields> operationsOf(byte[] body) {
    var fields = Fields.ofBatch(body).require("operations");
    KvReader.refuseTenant(fields);
    return fields.objects("operations", KvBatch.OPERATIONS_MAX);
  }

  private void single(Context ctx, String op) throws IOException {
    try (var body = bodies.read(ctx)) {
      var fields = Fields.of(body.bytes());
      for (var name : IN_PATH) {
        if (fields.raw(name) != null) {
          throw fields.wrong(name, "comes from method and path, and has no place in the body");
        }
      }
      fields.with("op", op).with("ns", ctx.pathParam("ns")).with("key", ctx.pathParam("key"));
      answer(ctx, List.of(fields), List::getFirst);
    }
  }

  private void answer(
      Context ctx, List<Fields> asked, Function<List<ObjectNode>, ObjectNode> answerOf)
      throws IOException {
    var tenant = tenancy.of(ctx);
    try (var batch = new KvBatch(store, tenant, asked, false)) {
      var answer =
          store.ride(tenant, batch) ? answerOf.apply(batch.results()) : batch.lostPrecondition(0);
      operations.add(asked.size());
      if (answer.path("found").asBoolean(false)) {
        ctx.res().setHeader("ETag", "\"" + answer.get("version") + "\"");
      }
      Answer.send(ctx, 200, answer);
    }
  }

  private void namespaces(Context ctx) throws IOException {
    var answer = Json.object();
    var rows = answer.putArray("namespaces");
    for (var space : store.spaces(tenancy.of(ctx), EntryKey.Kind.KV)) {
      rows.addObject().put("namespace", space.space()).put("keys", space.entries());
    }
    Answer.send(ctx, 200, answer);
  }

  private void list(Context ctx) throws IOException {
    try (var body = bodies.read(ctx);
        var share = store.share(tenancy.of(ctx), true)) {
      var fields = Fields.of(body.bytes());
      KvReader.refuseTenant(fields);
      var scan = new KvReader(tenancy.of(ctx), false).page(fields, "namespace");
      long now = store.nowMicros();
      var range =
          fields.flagOr(false, "includeExpired") ? scan.range() : scan.range().dueAfter(now);
      var page = store.page(range, scan.limit(), !scan.keysOnly(), share.bytes());
      long bytes =
          scan.keysOnly()
              ? 0
              : page.entries().stream().mapToLong(entry -> entry.value().length).sum();
      Answer.send(
          ctx,
          200,
          page.document(entry -> KvBatch.row(store, entry).put("expired", entry.isDue(now)))
              .put("bytes", bytes));
    }
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    FunctionCounter.builder("queencell.kv.operations", operations, LongAdder::sum)
        .description("Key-value operations outside of transactions")
        .register(registry);
  }
}
