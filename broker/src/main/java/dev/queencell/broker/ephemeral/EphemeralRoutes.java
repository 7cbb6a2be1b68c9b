package dev.queencell.broker.ephemeral;

import dev.queencell.broker.ephemeral.EphemeralQueue.Drop;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.ApiConfig;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.http.TenantShares;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.maintenance.Switches;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.Housekeeping;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import dev.queencell.http.selector.ClientWatch;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/** The routes under {@code /api/v1/ephemeral}, and the thread that sweeps their queues. */
public final class EphemeralRoutes implements MeterBinder, AutoCloseable {
  private static final String BASE = "/api/v1/ephemeral/";
  private static final Pattern ID = Pattern.compile("e:([0-9a-f]+):([0-9]{1,18})");
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
  private static final long CELL_BYTES_MAX = Math.min(Options.BYTES_MAX, HEAP_BYTES / 8);
  private static final long SWEEP_MS = 10_000;

  /** A waiting pop holds its connection and its thread. */
  private static final int WAIT_BYTES = 16 * 1024;

  private final ApiConfig config;
  private final Tenancy tenancy;
  private final BodyBudget bodies;
  private final Maintenance maintenance;
  private final EphemeralQueues queues;
  private final Declarations declarations;
  private final TenantShares pops =
      new TenantShares(HEAP_BYTES / 16, "too many pops are under way");
  private final Housekeeping sweeper = new Housekeeping("ephemeral-sweep");
  private final LongAdder pushed = new LongAdder();
  private final LongAdder popped = new LongAdder();
  private final LongAdder waiting = new LongAdder();

  public EphemeralRoutes(
      WriterCalls calls,
      ApiConfig config,
      Tenancy tenancy,
      BodyBudget bodies,
      Maintenance maintenance) {
    this.config = config;
    this.tenancy = tenancy;
    this.bodies = bodies;
    this.maintenance = maintenance;
    long startNanos = System.nanoTime();
    long tenantBytesMax = tenancy.isEnabled() ? CELL_BYTES_MAX / 4 : Long.MAX_VALUE;
    queues =
        new EphemeralQueues(CELL_BYTES_MAX, tenantBytesMax, () -> System.nanoTime() - startNanos);
    declarations = new Declarations(calls, queues);
    sweeper.every("sweep ephemeral queues", SWEEP_MS, SWEEP_MS, queues::sweep);
  }

  public void register(RoutesConfig routes) {
    routes.post(BASE + "push", pausable(posted(201, this::push)));
    routes.get(BASE + "pop", pausable(served(this::pop)));
    routes.post(BASE + "ack", pausable(posted(200, this::acknowledge)));
    routes.post(BASE + "configure", pausable(posted(201, this::configure)));
    routes.post(BASE + "reset", posted(200, this::reset));
    routes.delete(BASE + "queue/{queue}", served(this::delete));
    routes.get(BASE + "queues", served(this::list));
    routes.get(BASE + "queues/{queue}/depth", served(this::depth));
  }

  private Handler pausable(Handler route) {
    return ctx -> {
      if (paused()) {
        throw new HttpProblem(
            503, "an operator has paused ephemeral queues", "ephemeral_disabled", 1);
      }
      route.handle(ctx);
    };
  }

  private boolean paused() {
    return maintenance.paused(Switches.Kind.EPHEMERAL);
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

  private Handler posted(int status, BiFunction<UUID, EphemeralBody, ObjectNode> route) {
    return served(
        ctx -> {
          try (var body = bodies.read(ctx)) {
            Answer.send(ctx, status, route.apply(tenancy.of(ctx), new EphemeralBody(body.bytes())));
          }
        });
  }

  private ObjectNode push(UUID tenant, EphemeralBody body) {
    var payloads = body.payloads();
    return queues.use(
        tenant,
        body.queue,
        (queue, now, room) -> {
          queue.push(body.partition, payloads, now, room);
          pushed.add(payloads.size());
          return Json.object().put("pushed", payloads.size());
        });
  }

  private void pop(Context ctx) throws IOException, InterruptedException {
    if (ctx.req().getMethod().equals("HEAD")) {
      throw new HttpProblem(405, "a pop takes messages, which HEAD can't", "method_not_allowed");
    }
    var tenant = tenancy.of(ctx);
    var term = declarations.serving();
    var pop = new EphemeralPop(queues, tenant, Query.of(ctx), config.popDefaultTimeoutMs());
    try (var share = pops.take(tenant, WAIT_BYTES, WAIT_BYTES)) {
      try (pop) {
        if (!pop.start()) {
          await(ctx, pop, term);
        }
      }
      var json = EphemeralDocuments.popped(pop.name, queues.epoch(), pop.taken());
      share.resize(json.buffer().length);
      popped.add(pop.taken().size());
      ctx.res().setHeader("Cache-Control", "no-store");
      Answer.send(ctx, 200, json);
    }
  }

  private void await(Context ctx, EphemeralPop pop, Term term) throws InterruptedException {
    waiting.increment();
    try (var _ = ClientWatch.open(ctx, pop::abandon)) {
      pop.await(() -> term.isOver() || paused());
    } finally {
      waiting.decrement();
    }
  }

  private ObjectNode acknowledge(UUID tenant, EphemeralBody body) {
    var answer = Json.object();
    var results = answer.putArray("results");
    body.acks()
        .forEach(
            ack ->
                results.addObject().put("id", ack.id()).put("outcome", outcome(tenant, body, ack)));
    return answer;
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
    EphemeralQueues.Use<Boolean> endLease =
        (queue, now, room) -> queue.acknowledge(body.group, number, ack.completed(), now);
    if (!queues.find(tenant, body.queue, endLease).orElse(false)) {
      return "unknown";
    }
    return ack.completed() ? "acked" : "redelivered";
  }

  private ObjectNode configure(UUID tenant, EphemeralBody body) {
    declarations.declare(tenant, body.queue, body.options());
    return Json.object()
        .put("queue", body.queue)
        .putRawValue("options", new RawValue(body.optionsAsSent()));
  }

  private ObjectNode reset(UUID tenant, EphemeralBody body) {
    int dropped = queues.find(tenant, body.queue, (queue, now, room) -> queue.reset()).orElse(0);
    return Json.object().put("queue", body.queue).put("dropped", dropped);
  }

  private void delete(Context ctx) throws IOException {
    var name = ctx.pathParam("queue");
    var was = declarations.delete(tenancy.of(ctx), name);
    Answer.send(
        ctx,
        200,
        Json.object()
            .put("queue", name)
            .put("deleted", was.deleted())
            .put("declared", was.declared()));
  }

  private void list(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    var answer = Json.object();
    var rows = answer.putArray("queues");
    for (var name : queues.names(tenant)) {
      queues
          .find(tenant, name, (queue, now, room) -> EphemeralDocuments.listed(name, queue))
          .ifPresent(rows::add);
    }
    // The sum over the cell would tell a tenant of its neighbours.
    Answer.send(
        ctx, 200, answer.put("count", rows.size()).put("cellBytes", queues.bytesOf(tenant)));
  }

  private void depth(Context ctx) throws IOException {
    var name = ctx.pathParam("queue");
    var group = Query.of(ctx).text("group");
    var depth =
        queues
            .find(
                tenancy.of(ctx),
                name,
                (queue, now, room) -> EphemeralDocuments.depth(name, queue, group))
            .orElseThrow(
                () ->
                    new HttpProblem(
                        404, "there is no such ephemeral queue", "ephemeral_queue_not_found"));
    Answer.send(ctx, 200, depth);
  }

  /**
   * The figures beside the operator's switch. The proxy's plans are the grants, so the broker has
   * none.
   */
  public ObjectNode status() {
    declarations.serving();
    return Json.object()
        .put("cellBytes", queues.cellBytes())
        .put("cellMaxBytes", queues.cellBytesMax)
        .put("queues", queues.count())
        .put("grantedTenants", 0)
        .put("requireGrant", false)
        .put("epoch", queues.epoch());
  }

  /**
   * Empties the queues of a tenant that has moved. The queues of all others enter the present term,
   * so that several reloads in a row don't look like another broker's turn.
   */
  public void moved(UUID tenant) {
    declarations.serving();
    queues
        .names(tenant)
        .forEach(name -> queues.find(tenant, name, (queue, now, room) -> queue.reset()));
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    registry.more().counter("queencell.ephemeral.pushed", List.of(), pushed);
    registry.more().counter("queencell.ephemeral.popped", List.of(), popped);
    for (var why : Drop.values()) {
      FunctionCounter.builder("queencell.ephemeral.dropped", queues, all -> all.dropped(why))
          .tag("cause", why.word())
          .register(registry);
    }
    registry.gauge("queencell.ephemeral.waiting", waiting);
    registry.gauge("queencell.ephemeral.queues", queues, EphemeralQueues::count);
    registry.gauge("queencell.ephemeral.bytes", queues, EphemeralQueues::cellBytes);
    registry.gauge("queencell.ephemeral.max.bytes", queues, all -> all.cellBytesMax);
  }

  @Override
  public void close() {
    sweeper.close();
  }
}
