package dev.queencell.broker.features.ephemeral;

import dev.queencell.broker.api.http.ApiConfig;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.IgnoredFields;
import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.features.ephemeral.EphemeralQueue.Drop;
import dev.queencell.broker.share.HeapPlan.Part;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.BudgetUse;
import io.javalin.http.Handler;
import java.util.ArrayList;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/**
 * The HTTP routes of ephemeral (in-memory) queues under {@code /api/v1/ephemeral}, and the thread
 * that expires their leases, old messages and idle queues.
 */
public final class EphemeralRoutes implements Feature {
  private static final String BASE = "/api/v1/ephemeral/";
  private static final Pattern ID =
      Pattern.compile("e:([0-9a-f]+):([0-9]{1,18})(?::([0-9]{1,9}))?");
  private static final long SWEEP_MS = 10_000;

  /** A waiting pop holds its connection and its thread. */
  private static final int WAIT_BYTES = 16 * 1024;

  private final ApiConfig config;
  private final Maintenance maintenance;
  private final EphemeralQueues queues;
  private final Declarations declarations;
  private final TenantShares pops;
  private final Housekeeping sweeper = new Housekeeping("ephemeral-sweep");
  private final LongAdder pushed = new LongAdder();
  private final LongAdder popped = new LongAdder();
  private final LongAdder waiting = new LongAdder();

  public EphemeralRoutes(WriterCalls calls, ApiConfig config, Maintenance maintenance) {
    this.config = config;
    this.maintenance = maintenance;
    long startNanos = System.nanoTime();
    var shares = calls.shares();
    pops = new TenantShares(shares.budget(Part.EPHEMERAL_WAITS), "too many pops are in flight");
    long wholeBytes = Math.min(Options.BYTES_MAX, shares.heap.wholeBytes(Part.EPHEMERAL));
    long tenantBytesMax = config.tenancyHeader() ? wholeBytes / 4 : Long.MAX_VALUE;
    queues =
        new EphemeralQueues(
            shares.budget(Part.EPHEMERAL, wholeBytes),
            tenantBytesMax,
            () -> System.nanoTime() - startNanos);
    declarations = new Declarations(calls, queues);
    sweeper.every("sweep ephemeral queues", SWEEP_MS, SWEEP_MS, queues::sweep);
  }

  @Override
  public void register(ApiRoutes api) {
    var pausable =
        api.guarded(_ -> maintenance.refuseIfPaused(Switches.Kind.EPHEMERAL, "ephemeral queues"))
            .wrapped(this::served);
    pausable.post(
        BASE + "push",
        request -> {
          api.engine().requireStorage(request.tenant(), request.exchange.caps());
          return posted(this::push).apply(request);
        });
    pausable.get(BASE + "pop", this::pop);
    pausable.post(BASE + "ack", posted(this::acknowledge));
    pausable.post(BASE + "configure", posted(this::configure));
    var routes = api.wrapped(this::served);
    routes.post(BASE + "reset", posted(this::reset));
    routes.delete(
        BASE + "queue/{queue}",
        request -> declarations.delete(request.tenant(), request.path("queue")));
    routes.get(BASE + "queues", request -> list(request.tenant()));
    routes.get(BASE + "queues/{queue}/depth", this::depth);
  }

  private static Function<ApiRequest, ?> posted(BiFunction<UUID, EphemeralBody, ?> route) {
    return request -> {
      var body = request.fields();
      return route.apply(request.tenant(), new EphemeralBody(body));
    };
  }

  /** Runs a route at the owner, and gives every 400 the family's code. */
  private Handler served(Handler route) {
    return ctx -> {
      declarations.serving();
      try {
        route.handle(ctx);
      } catch (HttpProblem e) {
        throw e.status() == 400 ? new HttpProblem(400, e.getMessage(), "ephemeral_bad_request") : e;
      }
    };
  }

  private Document push(UUID tenant, EphemeralBody body) {
    var payloads = body.payloads();
    return queues.use(
        tenant,
        body.queue,
        (queue, now, capacity) -> {
          queue.push(body.partition, payloads, now, capacity);
          pushed.add(payloads.size());
          return Document.of("pushed", payloads.size()).withStatus(201);
        });
  }

  private JsonOut pop(ApiRequest request) {
    if (request.ctx.req().getMethod().equals("HEAD")) {
      throw new HttpProblem(
          405, "HEAD is not allowed, since a pop consumes messages", "method_not_allowed");
    }
    var tenant = request.tenant();
    var term = declarations.serving();
    var pop = new EphemeralPop(queues, tenant, request.query(), config.popDefaultTimeoutMs());
    var share = request.hold(pops.take(tenant, WAIT_BYTES, WAIT_BYTES));
    try (pop) {
      if (!request.exchange.hasClientEnded() && !pop.start()) {
        await(request, pop, term);
      }
    }
    var json = EphemeralDocuments.popped(pop.name, queues.epoch(), pop.taken());
    share.resize(json.buffer().length);
    popped.add(pop.taken().size());
    request.ctx.res().setHeader("Cache-Control", "no-store");
    return json;
  }

  private void await(ApiRequest request, EphemeralPop pop, Term term) {
    waiting.increment();
    try {
      pop.await(
          request.exchange, () -> term.isOver() || maintenance.paused(Switches.Kind.EPHEMERAL));
    } finally {
      waiting.decrement();
    }
  }

  private Document acknowledge(UUID tenant, EphemeralBody body) {
    Function<EphemeralBody.Ack, Document> result =
        ack -> Document.of("id", ack.id()).put("outcome", outcome(tenant, body, ack));
    return new Document().rows("results", body.acks(), result);
  }

  private String outcome(UUID tenant, EphemeralBody body, EphemeralBody.Ack ack) {
    var id = ID.matcher(ack.id());
    if (!id.matches()) {
      return "unknown";
    }
    if (!id.group(1).equals(queues.epoch())) {
      return "stale";
    }
    long number = Long.parseLong(id.group(2));
    int attempt = id.group(3) == null ? 1 : Integer.parseInt(id.group(3));
    EphemeralQueues.Use<Boolean> endLease =
        (queue, now, capacity) ->
            queue.acknowledge(body.group, number, attempt, ack.completed(), now);
    if (!queues.find(tenant, body.queue, endLease).orElse(false)) {
      return "unknown";
    }
    return ack.completed() ? "acked" : "redelivered";
  }

  private Document configure(UUID tenant, EphemeralBody body) {
    declarations.declare(tenant, body.queue, body.options());
    var response =
        Document.of("queue", body.queue).put("options", new RawValue(body.optionsAsSent()));
    return IgnoredFields.addOptions(response, body.namesBesideOptions()).withStatus(201);
  }

  private Document reset(UUID tenant, EphemeralBody body) {
    int dropped =
        queues.find(tenant, body.queue, (queue, now, capacity) -> queue.reset()).orElse(0);
    return Document.of("queue", body.queue).put("dropped", dropped);
  }

  private Document list(UUID tenant) {
    var rows = new ArrayList<Document>();
    for (var name : queues.names(tenant)) {
      queues
          .find(tenant, name, (queue, now, capacity) -> EphemeralDocuments.listed(name, queue))
          .ifPresent(rows::add);
    }
    // The sum over the cell would reveal other tenants' usage.
    return Document.of("queues", rows)
        .put("count", rows.size())
        .put("cellBytes", queues.bytesOf(tenant));
  }

  private Document depth(ApiRequest request) {
    var name = request.path("queue");
    var group = request.query().text("group");
    return queues
        .find(
            request.tenant(),
            name,
            (queue, now, capacity) -> EphemeralDocuments.depth(name, queue, group))
        .orElseThrow(() ->
            new HttpProblem(404, "there is no such ephemeral queue", "ephemeral_queue_not_found"));
  }

  /**
   * The status that is shown with the operator's switch. The proxy's plans replace grants, so the
   * broker has none.
   */
  public ObjectNode status() {
    declarations.serving();
    return Json.object()
        .put("cellBytes", queues.cellBytes())
        .put("cellMaxBytes", queues.cellBytesMax.getAsLong())
        .put("queues", queues.count())
        .put("grantedTenants", 0)
        .put("requireGrant", false)
        .put("epoch", queues.epoch());
  }

  /** After a tenant's move or deletion, replaces its queues with its declared ones, empty. */
  public void moved(UUID tenant) {
    declarations.reload(tenant);
  }

  public void measure(Meters meters) {
    meters.counter(
        "queencell.ephemeral.pushed", "Messages pushed to ephemeral queues", pushed::sum);
    meters.counter(
        "queencell.ephemeral.popped", "Messages popped from ephemeral queues", popped::sum);
    for (var why : Drop.values()) {
      meters.counter(
          "queencell.ephemeral.dropped",
          "Ephemeral messages dropped, by cause",
          () -> queues.dropped(why),
          "cause",
          why.word());
    }
    meters.gauge("queencell.ephemeral.waiting", "Long polls on ephemeral queues", waiting::sum);
    meters.gauge("queencell.ephemeral.queues", "Ephemeral queues", queues::count);
    meters.gauge("queencell.ephemeral.bytes", "Memory used by ephemeral queues", queues::cellBytes);
    meters.gauge(
        "queencell.ephemeral.max.bytes",
        "Memory limit of ephemeral queues",
        () -> queues.cellBytesMax.getAsLong());
    meters.budget(
        "ephemeral_bytes",
        () -> new BudgetUse(queues.cellBytes(), queues.cellBytesMax.getAsLong()));
    meters.budget("ephemeral_wait_bytes", pops::use);
  }

  @Override
  public void close() {
    sweeper.close();
  }
}
