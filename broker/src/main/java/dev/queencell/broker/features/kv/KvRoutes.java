package dev.queencell.broker.features.kv;

import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteTable;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.BodyBudget;
import dev.queencell.broker.api.http.BrokerExchange;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.api.http.MissingFeatures;
import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.Routing;
import dev.queencell.broker.api.http.SelectorExchange;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.api.http.ThreadExchange;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.share.Payer;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.platform.Json;
import io.javalin.http.Context;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The HTTP routes of the key-value API under {@code /api/v1/kv}: batches, single keys, locks, and
 * the lists for a console. A failed compare-and-set and a missing key both get 200.
 *
 * <p>All but the lists can run in two ways (see {@link BrokerExchange}): {@link #begin} serves them
 * on a selector (event loop) thread, and {@link #register} on a thread of their own.
 */
public final class KvRoutes implements Feature {
  private static final String ONE = "/api/v1/kv/{ns}/<key>";
  private static final List<String> IN_PATH = List.of("op", "ns", "namespace", "key");

  private static final Route BATCH = RouteTable.row("POST", "/api/v1/kv");
  private static final Route LOCKS = RouteTable.row("POST", "/api/v1/locks");
  private static final Map<String, Route> SINGLE =
      Stream.of("GET", "PUT", "DELETE")
          .collect(
              Collectors.toUnmodifiableMap(
                  method -> method, method -> RouteTable.row(method, ONE)));

  /** A key's path without escapes, and without segments that are empty or begin with a dot. */
  private static final Pattern PLAIN_PATH =
      Pattern.compile("/api/v1/kv(?!.*/(?:[./]|$))/([\\w.-]+)/([\\w.:@=,~/-]+)");

  private final EntryStore store;
  private final Tenancy tenancy;
  private final BodyBudget bodies;
  private final Refusals refusals;
  private final Maintenance maintenance;
  private final LongAdder operations;

  public KvRoutes(
      EntryStore store,
      Tenancy tenancy,
      BodyBudget bodies,
      Refusals refusals,
      Maintenance maintenance,
      Meters meters) {
    this.tenancy = tenancy;
    this.bodies = bodies;
    this.refusals = refusals;
    this.store = store;
    this.maintenance = maintenance;
    operations =
        meters.adder("queencell.kv.operations", "Key-value operations outside of transactions");
  }

  @Override
  public void register(ApiRoutes api) {
    api.server().post(BATCH.path(), ctx -> new ThreadExchange(ctx, bodies).serve(this::batch));
    api.server().post(LOCKS.path(), ctx -> new ThreadExchange(ctx, bodies).serve(this::locks));
    api.server().get(ONE, this::singleOnThread);
    api.server().put(ONE, this::singleOnThread);
    api.server().delete(ONE, this::singleOnThread);
    var lists =
        api.wrapped(route -> Refusal.coded("kv", api.engine(), route))
            .guarded(_ -> refuseWhilePaused())
            .guarded(ctx -> refuseQuery(ctx.req().getQueryString()));
    lists.get("/api/v1/resources/kv/namespaces", this::namespaces);
    lists.post("/api/v1/resources/kv/list", this::list);
  }

  private void singleOnThread(Context ctx) {
    new ThreadExchange(ctx, bodies)
        .serve(exchange ->
            single(exchange, Routing.of(ctx), ctx.pathParam("ns"), ctx.pathParam("key")));
  }

  /** Begins a call on the selector's thread; false for another route, or when it needs a thread. */
  public boolean begin(AsyncExchange request) {
    var path = request.path();
    if (request.method().equals("POST")) {
      return path.equals(BATCH.path())
          ? begin(request, BATCH, this::batch)
          : path.equals(LOCKS.path()) && begin(request, LOCKS, this::locks);
    }
    var row = SINGLE.get(request.method());
    var names = PLAIN_PATH.matcher(path);
    return row != null
        && names.matches()
        && begin(request, row, exchange -> single(exchange, row, names.group(1), names.group(2)));
  }

  private boolean begin(AsyncExchange request, Route row, Consumer<BrokerExchange> route) {
    return new SelectorExchange(request, bodies, refusals).tryServe(row, route);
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

  private void batch(BrokerExchange exchange) {
    var call = new Call(exchange, BATCH);
    call.read(body ->
        call.run(
            call.operationsOf(body),
            results ->
                Json.object().set("results", Json.mapper().createArrayNode().addAll(results))));
  }

  private void locks(BrokerExchange exchange) {
    var call = new Call(exchange, LOCKS);
    call.read(body -> call.runLocks(call.operationsOf(body)));
  }

  private void single(BrokerExchange exchange, Route row, String namespace, String key) {
    var call = new Call(exchange, row);
    call.read(body -> call.run(List.of(call.operationOf(body, namespace, key)), List::getFirst));
  }

  /**
   * A serialised key-value response. {@code version}, for the ETag, is null unless the response
   * shows one key that was found.
   */
  private record Written(JsonOut json, JsonNode version) {}

  /**
   * The state and steps of one key-value request, from reading its body to sending its response.
   */
  private final class Call {
    private final BrokerExchange exchange;
    private final Route row;
    private Fields fields;

    /** The heap of the results, and then of the response until the client has read it. */
    private Share share;

    Call(BrokerExchange exchange, Route row) {
      this.exchange = exchange;
      this.row = row;
    }

    void read(Consumer<byte[]> step) {
      try {
        refuseWhilePaused();
        if (row.path().equals(ONE)) {
          refuseQuery(exchange.query());
        }
        MissingFeatures.refuse(row, exchange.query());
      } catch (RuntimeException e) {
        refuse(e);
        return;
      }
      exchange.readBody(step, this::refuse);
    }

    List<Fields> operationsOf(byte[] body) {
      fields = Fields.ofBatch(body).require("operations");
      KvReader.refuseTenant(fields);
      return fields.objects("operations", KvBatch.OPERATIONS_MAX);
    }

    Fields operationOf(byte[] body, String namespace, String key) {
      if (row.takes() != null) {
        row.takes().check(exchange.query(), body);
      }
      fields = Fields.of(body);
      for (var name : IN_PATH) {
        if (fields.raw(name) != null) {
          throw fields.wrong(name, "comes from method and path, and is not allowed in the body");
        }
      }
      return fields
          .with("op", row.method().toLowerCase(Locale.ROOT))
          .with("ns", namespace)
          .with("key", key);
    }

    void run(List<Fields> requested, Function<List<ObjectNode>, ObjectNode> documentOf) {
      var access = tenancy.access(exchange);
      var tenant = access.tenant();
      var batch = new KvBatch(store, tenant, access.grants(), requested, false);
      Function<Boolean, Written> write =
          applied -> {
            var document =
                applied
                    ? documentOf.apply(EntryStore.afterChanges(batch::results))
                    : batch.lostPrecondition(0);
            operations.add(requested.size());
            boolean found = document.path("found").asBoolean(false);
            return new Written(
                new JsonOut(Document.bytes(document)), found ? document.get("version") : null);
          };
      Consumer<Boolean> respond =
          applied ->
              exchange.compute(
                  batch.resultsNeedThread(),
                  () -> Payer.as(tenant, () -> write.apply(applied)),
                  this::send,
                  this::refuse);
      exchange.compute(
          batch.readsPages(),
          batch::reservePages,
          _ -> {
            hold(batch.share());
            exchange.then(
                store.transactions.start(tenant, batch, exchange.caps()), respond, this::refuse);
          },
          this::refuse);
    }

    /** Locks take a thread, since any renewal or release may have to search the stored permits. */
    void runLocks(List<Fields> requested) {
      var tenant = tenancy.of(exchange);
      exchange.compute(
          true,
          () -> Payer.as(tenant, () -> awaitLocks(tenant, requested)),
          this::send,
          this::refuse);
    }

    private Written awaitLocks(UUID tenant, List<Fields> requested) {
      var batch = new LockBatch(store, tenant, requested);
      hold(store.share(tenant, batch.readsHolders()));
      while (!store.transactions.transact(tenant, batch, exchange.caps())) {
        try (var search = store.share(tenant, true)) {
          batch.searchSlots(search.bytes());
        }
      }
      operations.add(requested.size());
      var results = EntryStore.afterChanges(() -> batch.results(share.bytes()));
      return new Written(new JsonOut(Document.bytes(Document.of("results", results))), null);
    }

    private void hold(Share reserved) {
      share = reserved;
      exchange.onEnd(share::close);
    }

    private void send(Written written) {
      if (written.version != null) {
        exchange.responseHeader("ETag", "\"" + written.version + "\"");
      }
      // A destructive call has already refused unknown inputs.
      if (row.takes() == null) {
        exchange.ignored.addQuery(exchange.query());
        fields.reportUnread(exchange.ignored);
      }
      var json = exchange.nameIgnored(written.json);
      share.resize(json.size() > TenantShares.SMALL_BYTES ? json.buffer().length : 0);
      exchange.sendKeepingShare(json);
    }

    private void refuse(RuntimeException failure) {
      Refusal.sendCoded("kv", refusals.engine(), exchange, failure);
    }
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
