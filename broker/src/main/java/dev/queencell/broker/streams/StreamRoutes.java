package dev.queencell.broker.streams;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.entries.EntryPage;
import dev.queencell.broker.entries.EntryStore;
import dev.queencell.broker.entries.Range;
import dev.queencell.broker.entries.Refusal;
import dev.queencell.broker.http.AccessGate;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Fields;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.maintenance.Switches;
import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code /streams/v1}: queries, their state, and cycles. A cycle that was undone is answered with
 * 200 and {@code success:false}.
 */
public final class StreamRoutes implements MeterBinder {
  /** A read of state has no pages: a larger answer is refused, never cut. */
  private static final int STATE_ROWS_MAX = 50_000;

  private static final long STATE_BYTES_MAX =
      Math.min(16L * 1024 * 1024, EntryStore.ANSWERS_BYTES_MAX / 4);

  private final WriterCalls calls;
  private final EntryStore store;
  private final Tenancy tenancy;
  private final BodyBudget bodies;
  private final Maintenance maintenance;
  private final StreamQueries queries;
  private final LongAdder committed = new LongAdder();
  private final LongAdder undone = new LongAdder();

  public StreamRoutes(
      WriterCalls calls,
      EntryStore store,
      Tenancy tenancy,
      BodyBudget bodies,
      Maintenance maintenance) {
    this.calls = calls;
    this.store = store;
    this.tenancy = tenancy;
    this.bodies = bodies;
    this.maintenance = maintenance;
    this.queries = new StreamQueries(store);
  }

  public void register(RoutesConfig routes) {
    routes.post("/streams/v1/cycle", withBody(this::cycle));
    routes.post("/streams/v1/state/get", withBody(this::state));
    routes.post("/streams/v1/queries", withBody(this::registerQuery));
    routes.delete("/streams/v1/queries/{name}", this::deleteQuery);
    routes.get("/api/v1/resources/streams", this::listQueries);
  }

  private interface Route {
    void answer(Context ctx, Fields fields) throws IOException;
  }

  private Handler withBody(Route route) {
    return ctx -> {
      try (var body = bodies.read(ctx)) {
        if (maintenance.paused(Switches.Kind.STREAMS)) {
          throw Refusal.paused("streams").problem;
        }
        var fields = Fields.of(body.bytes());
        if (fields.namesTenant()) {
          throw fields.wrong("tenant", "comes from the request's identity");
        }
        route.answer(ctx, fields);
      } catch (HttpProblem e) {
        e.headers(ctx.res()::setHeader);
        var answer = Json.readObject(e.body()).put("success", false);
        Answer.send(ctx, e.status(), e.status() == 403 ? answer.put("denied", true) : answer);
      }
    };
  }

  private void cycle(Context ctx, Fields fields) throws IOException {
    var tenant = tenancy.of(ctx);
    var cycle =
        new Cycle(
            CycleBody.read(
                StateAddress.read(tenant, fields, calls), AccessGate.subject(ctx), fields));
    (store.ride(tenant, cycle) ? committed : undone).increment();
    Answer.send(ctx, 200, cycle.document());
  }

  private void state(Context ctx, Fields fields) throws IOException {
    var address = StateAddress.read(tenancy.of(ctx), fields, calls);
    var range = range(address, fields);
    if (!calls.onWriter(address.tenant(), writer -> address.partition(writer) != null)) {
      throw new HttpProblem(404, "partition not found", null);
    }
    try (var share = store.share(address.tenant(), true)) {
      var page = store.page(range, STATE_ROWS_MAX, true, share.bytes());
      if (page.truncated()) {
        var noRoom = share.growTo(STATE_BYTES_MAX);
        if (noRoom.isPresent()) {
          throw noRoom.get();
        }
        page = store.page(range, STATE_ROWS_MAX, true, STATE_BYTES_MAX);
      }
      share.resize(page.bytes());
      Answer.send(ctx, 200, document(address, page));
    }
  }

  private ObjectNode document(StateAddress address, EntryPage page) {
    if (page.truncated()) {
      throw new HttpProblem(
          413,
          "the state has more than %d rows or %d bytes; ask for keys or a key_prefix"
              .formatted(STATE_ROWS_MAX, STATE_BYTES_MAX),
          "payload_too_large");
    }
    var answer = Json.object().put("success", true);
    var rows = answer.putArray("rows");
    for (var entry : page.entries()) {
      rows.addObject()
          .put("key", address.stateKey(entry))
          .putRawValue("value", store.value(entry))
          .put("updated_at", Times.text(entry.updatedAtMicros()));
    }
    return answer;
  }

  private static Range range(StateAddress address, Fields fields) {
    var range =
        Range.of(address.entryKey(fields.textOr("", "key_prefix", StateAddress.KEY_BYTES_MAX)), "");
    // Client libraries send an empty list for all keys.
    var keys = fields.texts("keys", Limits.TRANSACTION_OPERATIONS_MAX, StateAddress.KEY_BYTES_MAX);
    if (!keys.isEmpty()) {
      range = range.only(keys.stream().map(key -> address.entryKey(key).key()).toList());
    }
    var ripeBy = fields.number("ripe_at_or_before");
    return ripeBy == null ? range : range.dueBy(StateAddress.micros(ripeBy));
  }

  private void registerQuery(Context ctx, Fields fields) throws IOException {
    var tenant = tenancy.of(ctx);
    var query =
        new StreamQuery(
            fields.name("name"),
            fields.name("source_queue"),
            fields.textOr(null, "sink_queue", Limits.NAME_BYTES_MAX),
            fields.text("config_hash", Limits.NAME_BYTES_MAX));
    var outcome = queries.register(tenant, query, fields.flagOr(false, "reset"));
    var answer =
        switch (outcome) {
          case MISMATCH ->
              throw new HttpProblem(
                  409,
                  "config_hash mismatch: the query '%s' is registered with other operators; send reset:true to remove its state, or take another name"
                      .formatted(query.name()),
                  null);
          case DENIED ->
              throw new HttpProblem(
                  403,
                  "max_queries is reached: a tenant has at most %d queries"
                      .formatted(StreamQueries.QUERIES_MAX),
                  "quota_exceeded");
          case FRESH, KEPT, RESET ->
              Json.object()
                  .put("success", true)
                  .put("query_id", StreamQuery.idOf(tenant, query.name()).toString())
                  .put("name", query.name())
                  .put("config_hash", query.configHash())
                  .put("fresh", outcome == StreamQueries.Outcome.FRESH)
                  .put("reset", outcome == StreamQueries.Outcome.RESET);
        };
    Answer.send(ctx, 200, answer);
  }

  private void deleteQuery(Context ctx) throws IOException {
    var name = ctx.pathParam("name");
    Answer.send(
        ctx,
        200,
        Json.object()
            .put("success", true)
            .put("name", name)
            .put("deleted", queries.delete(tenancy.of(ctx), name)));
  }

  private void listQueries(Context ctx) throws IOException {
    var all = Range.of(new EntryKey(tenancy.of(ctx), EntryKey.Kind.QUERY, "", ""), "");
    var rows =
        store.page(all, StreamQueries.QUERIES_MAX, false, Long.MAX_VALUE).entries().stream()
            .map(StreamRoutes::row)
            .sorted(Comparator.comparing(row -> row.get("name").stringValue()))
            .toList();
    Answer.send(ctx, 200, Json.object().putPOJO("queries", rows));
  }

  private static ObjectNode row(Entry query) {
    return Json.snakeCase()
        .<ObjectNode>valueToTree(StreamQuery.of(query))
        .put("query_id", query.key().key())
        .put("created_at", Times.text(query.createdAtMicros()));
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Map.of("committed", committed, "undone", undone)
        .forEach(
            (result, count) ->
                FunctionCounter.builder("queencell.stream.cycles", count, LongAdder::sum)
                    .description("Cycles of streams")
                    .tag("result", result)
                    .register(registry));
  }
}
