package dev.queencell.broker.kv;

import dev.queencell.broker.entries.EntryStore;
import dev.queencell.broker.entries.Refusal;
import dev.queencell.broker.http.ApiRequest;
import dev.queencell.broker.http.ApiRoutes;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.Fields;
import dev.queencell.broker.http.Meters;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.maintenance.Switches;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code /api/v1/kv}: batches, single keys, locks, and the lists for a console. A lost race and a
 * missing key are answered with 200.
 */
public final class KvRoutes {
  private static final String ONE = "/api/v1/kv/{ns}/<key>";
  private static final List<String> IN_PATH = List.of("op", "ns", "namespace", "key");

  private final EntryStore store;
  private final Maintenance maintenance;
  private final LongAdder operations;

  public KvRoutes(EntryStore store, Maintenance maintenance, Meters meters) {
    this.store = store;
    this.maintenance = maintenance;
    operations =
        meters.adder("queencell.kv.operations", "Key-value operations outside of transactions");
  }

  public void register(ApiRoutes api) {
    var routes =
        api.wrapped(route -> Refusal.coded("kv", api.engine(), route))
            .guarded(_ -> refuseWhilePaused());
    routes.post("/api/v1/kv", this::batch);
    routes.post("/api/v1/locks", this::locks);
    var withoutQuery = routes.guarded(ctx -> refuseQuery(ctx.req().getQueryString()));
    withoutQuery.get(ONE, request -> single(request, "get"));
    withoutQuery.put(ONE, request -> single(request, "put"));
    withoutQuery.delete(ONE, request -> single(request, "delete"));
    withoutQuery.get("/api/v1/resources/kv/namespaces", this::namespaces);
    withoutQuery.post("/api/v1/resources/kv/list", this::list);
  }

  private void refuseWhilePaused() {
    if (maintenance.paused(Switches.Kind.KV)) {
      throw Refusal.paused("kv");
    }
  }

  private static void refuseQuery(String query) {
    if (query != null && !query.isEmpty()) {
      throw new Refusal(
          400,
          "kv_no_query_string",
          "this route takes no query string; POST /api/v1/kv reads by prefix");
    }
  }

  private ObjectNode batch(ApiRequest request) {
    var asked = operationsOf(request);
    return answer(request, asked, results -> Json.object().putPOJO("results", results));
  }

  private Document locks(ApiRequest request) {
    var asked = operationsOf(request);
    var batch = new LockBatch(store, request.tenant(), asked);
    var share = request.hold(store.share(request.tenant(), batch.readsHolders()));
    while (!store.ride(request.tenant(), batch)) {
      try (var search = store.share(request.tenant(), true)) {
        batch.searchSlots(search.bytes());
      }
    }
    operations.add(asked.size());
    return Document.of("results", EntryStore.afterChanges(() -> batch.results(share.bytes())));
  }

  private static List<Fields> operationsOf(ApiRequest request) {
    var fields = request.batchFields().require("operations");
    KvReader.refuseTenant(fields);
    return fields.objects("operations", KvBatch.OPERATIONS_MAX);
  }

  private ObjectNode single(ApiRequest request, String op) {
    var fields = request.fields();
    for (var name : IN_PATH) {
      if (fields.raw(name) != null) {
        throw fields.wrong(name, "comes from method and path, and is not allowed in the body");
      }
    }
    fields.with("op", op).with("ns", request.path("ns")).with("key", request.path("key"));
    return answer(request, List.of(fields), List::getFirst);
  }

  private ObjectNode answer(
      ApiRequest request, List<Fields> asked, Function<List<ObjectNode>, ObjectNode> answerOf) {
    var tenant = request.tenant();
    var batch = request.hold(new KvBatch(store, tenant, asked, false));
    var answer =
        store.ride(tenant, batch)
            ? answerOf.apply(EntryStore.afterChanges(batch::results))
            : batch.lostPrecondition(0);
    operations.add(asked.size());
    if (answer.path("found").asBoolean(false)) {
      request.ctx.res().setHeader("ETag", "\"" + answer.get("version") + "\"");
    }
    return answer;
  }

  private Document namespaces(ApiRequest request) {
    return Document.of("namespaces", store.namespaces(request.tenant()));
  }

  private ObjectNode list(ApiRequest request) {
    var fields = request.fields();
    var share = request.hold(store.share(request.tenant(), true));

    KvReader.refuseTenant(fields);
    var scan = new KvReader(request.tenant(), false).page(fields, "namespace");
    long now = store.nowMicros();
    var range = fields.flagOr(false, "includeExpired") ? scan.range() : scan.range().dueAfter(now);
    var page = store.page(range, scan.limit(), !scan.keysOnly(), share.bytes());
    long bytes =
        scan.keysOnly()
            ? 0
            : page.entries().stream().mapToLong(entry -> entry.value().length).sum();
    return page.document(entry -> KvBatch.row(store, entry).put("expired", entry.isDue(now)))
        .put("bytes", bytes);
  }
}
