package dev.queencell.broker.features.streams;

import dev.queencell.api.route.KnownInputs;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.api.http.MissingFeatures;
import dev.queencell.broker.api.http.Responses;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.features.entries.Range;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.LogCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import io.javalin.http.Handler;
import java.util.Comparator;
import java.util.concurrent.atomic.LongAdder;
import tools.jackson.databind.node.ObjectNode;

/**
 * The HTTP routes of stream processing under {@code /streams/v1}: registering queries (clients'
 * stream processors), reading their state, claiming partitions, and committing their steps (cycles)
 * of input, state and output. A cycle that was rolled back gets 200 with {@code success:false}.
 */
public final class StreamRoutes implements Feature {
  /** A read of state has no pages: a larger response is refused, never truncated. */
  private static final int STATE_ROWS_MAX = 50_000;

  private static final long STATE_BYTES_MAX =
      Math.min(16L * 1024 * 1024, Shares.RESPONSE_BYTES / 4);

  private final WriterCalls calls;
  private final EntryStore store;
  private final Maintenance maintenance;
  private final StreamQueries queries;
  private final StatePartitions partitions;
  private final LongAdder committed;
  private final LongAdder undone;

  public StreamRoutes(WriterCalls calls, EntryStore store, Maintenance maintenance, Meters meters) {
    this.calls = calls;
    this.store = store;
    this.maintenance = maintenance;
    this.queries = new StreamQueries(store);
    this.partitions = new StatePartitions(calls, store);
    committed = meters.adder("queencell.stream.cycles", "Cycles of streams", "result", "committed");
    undone = meters.adder("queencell.stream.cycles", "Cycles of streams", "result", "undone");
  }

  @Override
  public void register(ApiRoutes routes) {
    var posts = routes.wrapped(StreamRoutes::withFailures);
    posts.post("/streams/v1/cycle", request -> cycle(request, fields(request)));
    posts.post("/streams/v1/state/get", request -> state(request, fields(request)));
    posts.post(
        "/streams/v1/state/partitions", request -> partitions.page(request, fields(request)));
    posts.post("/streams/v1/claim", request -> claim(request, fields(request)));
    posts.post("/streams/v1/queries", request -> registerQuery(request, fields(request)));
    routes.delete("/streams/v1/queries/{name}", this::deleteQuery);
    routes.get("/api/v1/resources/streams", this::listQueries);
  }

  private Fields fields(ApiRequest request) {
    var _ = request.body();
    maintenance.refuseIfPaused(Switches.Kind.STREAMS, "streams");
    return request.fields().withoutTenant();
  }

  /** Adds {@code success:false} to the refusals of a route. */
  private static Handler withFailures(Handler route) {
    return ctx -> {
      try {
        route.handle(ctx);
      } catch (HttpProblem e) {
        if (e.isLimited()) {
          throw e;
        }
        e.headers(ctx.res()::setHeader);
        var response = Json.readObject(e.body()).put("success", false);
        Responses.send(
            ctx, e.status(), e.status() == 403 ? response.put("denied", true) : response);
      }
    };
  }

  private Document cycle(ApiRequest request, Fields fields) {
    var address = StateAddress.read(request.tenant(), fields, calls);
    var cycle = new Cycle(CycleBody.read(address, request.exchange.producer(), fields));
    fields.reportUnread(request.exchange.ignored);
    boolean applied = store.transactions.transact(address.tenant(), cycle, request.exchange.caps());
    (applied ? committed : undone).increment();
    return cycle.document();
  }

  private Document claim(ApiRequest request, Fields fields) {
    var claim = new Claim(request.tenant(), fields);
    fields.reportUnread(request.exchange.ignored);
    store.transact(request.tenant(), claim);
    return claim.document();
  }

  private Document state(ApiRequest request, Fields fields) {
    MissingFeatures.refuse(fields);
    var address = StateAddress.read(request.tenant(), fields, calls);
    var range = range(address, fields);
    if (!new LogCalls(calls).exists(address.tenant(), address.partitionId())) {
      throw new HttpProblem(404, "partition not found", null);
    }
    var share = request.hold(store.share(address.tenant(), true));
    var page = store.page(range, STATE_ROWS_MAX, true, share.bytes());
    if (page.truncated()) {
      var noCapacity = share.growTo(STATE_BYTES_MAX);
      if (noCapacity.isPresent()) {
        throw noCapacity.get();
      }
      page = store.page(range, STATE_ROWS_MAX, true, STATE_BYTES_MAX);
    }
    share.resize(page.bytes());

    if (page.truncated()) {
      throw new HttpProblem(
          413,
          "the state has more than %d rows or %d bytes; ask for keys or a key_prefix"
              .formatted(STATE_ROWS_MAX, STATE_BYTES_MAX),
          "payload_too_large");
    }
    return Document.success().rows("rows", page.entries(), entry -> stateRow(address, entry));
  }

  private Document stateRow(StateAddress address, Entry entry) {
    return Document.of("key", address.stateKey(entry))
        .put("value", store.value(entry))
        .put("updated_at", store.shown(entry.updatedAtMicros()));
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

  private Document registerQuery(ApiRequest request, Fields fields) {
    var tenant = request.tenant();
    var query =
        new StreamQuery(
            fields.name("name"),
            fields.name("source_queue"),
            fields.textOr(null, "sink_queue", Limits.NAME_BYTES_MAX),
            fields.text("config_hash", Limits.NAME_BYTES_MAX));
    boolean reset = fields.flagOr(false, "reset");
    if (reset) {
      KnownInputs.of("name", "source_queue", "sink_queue", "config_hash", "reset")
          .check(request.ctx.req().getQueryString(), request.body());
    }
    var outcome = queries.register(tenant, query, reset);
    return switch (outcome) {
      case MISMATCH ->
          throw new HttpProblem(
              409,
              ("config_hash mismatch: the query '%s' is registered with other operators; send"
                      + " reset:true to remove its state, or use another name")
                  .formatted(query.name()),
              null);
      case DENIED ->
          throw new HttpProblem(
              403,
              "max_queries is reached: a tenant has at most %d queries"
                  .formatted(StreamQueries.QUERIES_MAX),
              "quota_exceeded");
      case FRESH, KEPT, RESET ->
          Document.success()
              .put("query_id", StreamQuery.idOf(tenant, query.name()).toString())
              .put("name", query.name())
              .put("config_hash", query.configHash())
              .put("fresh", outcome == StreamQueries.Outcome.FRESH)
              .put("reset", outcome == StreamQueries.Outcome.RESET);
    };
  }

  private Document deleteQuery(ApiRequest request) {
    var name = request.path("name");
    boolean deleted = queries.delete(request.tenant(), name);
    return Document.success().put("name", name).put("deleted", deleted);
  }

  private Document listQueries(ApiRequest request) {
    var all = Range.of(new EntryKey(request.tenant(), EntryKey.Kind.QUERY, "", ""), "");
    var rows =
        store.page(all, StreamQueries.QUERIES_MAX, false, Long.MAX_VALUE).entries().stream()
            .map(this::row)
            .sorted(Comparator.comparing(row -> row.get("name").stringValue()))
            .toList();
    return Document.of("queries", rows);
  }

  private ObjectNode row(Entry query) {
    return Json.snakeCase()
        .<ObjectNode>valueToTree(StreamQuery.of(query))
        .put("query_id", query.key().key())
        .put("created_at", store.shown(query.createdAtMicros()));
  }
}
