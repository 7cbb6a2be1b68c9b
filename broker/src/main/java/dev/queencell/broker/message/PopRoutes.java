package dev.queencell.broker.message;

import dev.queencell.broker.engine.Answers;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Callers;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.QueueInPath;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.message.Pops.Pop;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.HttpProblem.Done;
import dev.queencell.platform.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.List;

/** The routes of {@link Pops} and {@link AckAndPop}, for requests with a thread. */
public record PopRoutes(Engine engine, Pops pops, Tenancy tenancy, BodyBudget bodies) {

  private static final String DISCOVERY = "/api/v1/pop";
  private static final String QUEUE = DISCOVERY + "/queue/{queue}";
  private static final String PARTITION = QUEUE + "/partition/{partition}";

  public void register(RoutesConfig routes) {
    routes.get(QUEUE, ctx -> pop(ctx, queue(ctx), null));
    routes.get(PARTITION, ctx -> pop(ctx, queue(ctx), ctx.pathParam("partition")));
    routes.get(DISCOVERY, ctx -> pop(ctx, null, null));
    routes.post(QUEUE, ctx -> ackAndPop(ctx, queue(ctx), null));
    routes.post(PARTITION, ctx -> ackAndPop(ctx, queue(ctx), ctx.pathParam("partition")));
    for (var path : List.of(QUEUE, PARTITION, DISCOVERY)) {
      routes.head(path, PopRoutes::refuseHead);
    }
  }

  /** Refuses HEAD with 405: it would lease messages without delivering them. */
  private static void refuseHead(Context ctx) {
    ctx.res().setHeader("Allow", "GET");
    throw new HttpProblem(405, "a pop takes messages, which HEAD can't", "method_not_allowed");
  }

  private String queue(Context ctx) {
    return QueueInPath.toUse(ctx, engine, tenancy.of(ctx));
  }

  private void pop(Context ctx, String queue, String partition) throws IOException {
    ctx.res().setHeader(Pops.CACHE_CONTROL, Pops.NO_STORE);
    var query =
        pops.query(tenancy.of(ctx), queue, partition, Query.of(ctx), ctx::header, Callers.of(ctx));
    if (queue == null && query.request().namespace() == null && query.request().task() == null) {
      refuseDiscovery(ctx);
      return;
    }
    var paused = pops.paused(query);
    if (paused != null) {
      paused.send(ctx);
      return;
    }
    if (query.request().autoAck() && ClientWatch.hasEnded(ctx)) {
      Answer.nothing(ctx);
      return;
    }
    var pop = pops.start(query);
    await(ctx, pop);
    if (!pop.claim()) {
      Answer.nothing(ctx);
      return;
    }
    if (Answers.await(pop.result()).leaseId() != null && ClientWatch.hasEnded(ctx)) {
      pop.abandon();
      Answer.nothing(ctx);
      return;
    }
    // No variable holds the result, whose segments would stay for as long as the client takes.
    var reply = pop.reply(pop.result().join());
    try {
      reply.send(ctx, pop.share);
    } catch (IOException | RuntimeException e) {
      pop.abandon();
      throw e;
    }
  }

  private void ackAndPop(Context ctx, String queue, String partition) throws IOException {
    var call = startAckAndPop(ctx, queue, partition);
    if (call.pop != null) {
      await(ctx, call.pop);
    }
    var reply = call.reply(call.pop != null && ClientWatch.hasEnded(ctx));
    try {
      reply.send(ctx, call.share);
    } catch (IOException | RuntimeException e) {
      call.abandon();
      throw e;
    }
  }

  /** Returns when the acknowledgements are durable, so that a waiting pop holds no body. */
  private AckAndPop startAckAndPop(Context ctx, String queue, String partition) {
    var query = Query.of(ctx);
    var popQuery =
        pops.query(tenancy.of(ctx), queue, partition, query, ctx::header, Callers.of(ctx));
    try (var body = bodies.read(ctx)) {
      var call = new AckAndPop(engine, pops, popQuery, query, body.bytes());
      call.awaitAcknowledged();
      BodyBudget.forget(ctx);
      return call;
    }
  }

  /** Waits until the pop has a result, or its client has left. */
  private static void await(Context ctx, Pop pop) {
    try {
      pop.await(onGone -> ClientWatch.open(ctx, onGone));
    } catch (InterruptedException e) {
      if (pop.claim()) {
        pop.abandon();
      }
      Thread.currentThread().interrupt();
      throw HttpProblem.unavailable("this broker is stopping", "stopping", Done.NO);
    }
  }

  private static void refuseDiscovery(Context ctx) throws IOException {
    var refusal = Json.object().put("success", false).put("error", "namespace or task is required");
    refusal.putArray("messages");
    Answer.send(ctx, 400, refusal);
  }
}
