package dev.queencell.broker.api.message;

import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteTable;
import dev.queencell.broker.api.http.BodyBudget;
import dev.queencell.broker.api.http.BrokerExchange;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.IgnoredFields;
import dev.queencell.broker.api.http.MissingFeatures;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.QueueInPath;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.Responses;
import dev.queencell.broker.api.http.SelectorExchange;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.api.http.ThreadExchange;
import dev.queencell.broker.api.http.Uuids;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.ExtendOutcome;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.share.PushAdmission.Ticket;
import dev.queencell.broker.spool.OwnerClient;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The HTTP routes for pushes, pops, acknowledgements and lease renewals. Each route is written
 * once, against a {@link BrokerExchange}. {@link #begin} serves a request on the selector (event
 * loop) thread. It declines a request that may have to block, such as for body memory or to resolve
 * a queue name; the handlers of {@link #register} then serve it on its own thread.
 */
public record MessageRoutes(
    Engine engine,
    PushRoute pushes,
    PopRoute pops,
    Tenancy tenancy,
    BodyBudget bodies,
    Refusals refusals) {
  private static final String DISCOVERY = "/api/v1/pop";
  private static final String QUEUE = DISCOVERY + "/queue/";
  private static final String PARTITION = "/partition/";
  private static final String LEASE = "/api/v1/lease/";
  private static final String EXTEND = "/extend";

  private static final Route PUSH = RouteTable.row("POST", "/api/v1/push");
  private static final Route ACK = RouteTable.row("POST", "/api/v1/ack");
  private static final Route ACK_BATCH = RouteTable.row("POST", "/api/v1/ack/batch");
  private static final Route ACK_AND_POP = RouteTable.row("POST", QUEUE + "{queue}");
  private static final Route RENEWAL = RouteTable.row("POST", LEASE + "{leaseId}" + EXTEND);

  public void register(RoutesConfig routes) {
    routes.post(PUSH.path(), onThread(this::pushOnThread));
    routes.post(ACK.path(), onThread((_, exchange) -> ack(exchange, false)));
    routes.post(ACK_BATCH.path(), onThread((_, exchange) -> ack(exchange, true)));
    routes.post(
        RENEWAL.path(), onThread((ctx, exchange) -> renew(exchange, ctx.pathParam("leaseId"))));
    routes.post(OwnerClient.PATH, this::takeSpooled);
    for (var path : List.of(QUEUE + "{queue}", QUEUE + "{queue}" + PARTITION + "{partition}")) {
      routes.get(path, onThread((ctx, exchange) -> pop(exchange, queue(ctx), partition(ctx))));
      routes.post(
          path, onThread((ctx, exchange) -> ackAndPop(exchange, queue(ctx), partition(ctx))));
      routes.head(path, MessageRoutes::refuseHead);
    }
    routes.get(DISCOVERY, onThread((_, exchange) -> pop(exchange, null, null)));
    routes.head(DISCOVERY, MessageRoutes::refuseHead);
  }

  private Handler onThread(BiConsumer<Context, BrokerExchange> route) {
    return ctx -> new ThreadExchange(ctx, bodies).serve(exchange -> route.accept(ctx, exchange));
  }

  private void pushOnThread(Context ctx, BrokerExchange exchange) {
    var unread = engine.shares().pushHolds.unread;
    push(
        exchange,
        unread.enter(tenancy.access(exchange).tenant(), ctx.req().getContentLengthLong()));
  }

  private String queue(Context ctx) {
    return QueueInPath.toUse(ctx, engine, tenancy.access(ctx));
  }

  private static String partition(Context ctx) {
    return ctx.pathParamMap().get("partition");
  }

  /** Refuses HEAD with 405: it would lease messages without delivering them. */
  private static void refuseHead(Context ctx) {
    ctx.res().setHeader("Allow", "GET");
    throw new HttpProblem(
        405, "HEAD is not allowed, since a pop consumes messages", "method_not_allowed");
  }

  private boolean begin(AsyncExchange request) {
    if (engine.role() == Engine.Role.STANDBY) {
      // A standby forwards the request to the owner, on a thread.
      return false;
    }
    var path = request.path();
    if (path.startsWith(QUEUE)) {
      return beginPop(request, path);
    } else if (!request.method().equals("POST")) {
      return false;
    } else if (path.equals(PUSH.path())) {
      // A retried push (again=true) takes a thread to look up deduplication windows.
      return request.query() == null && beginPush(request);
    } else if (path.equals(ACK.path())) {
      return begin(request, ACK, exchange -> ack(exchange, false));
    } else if (path.equals(ACK_BATCH.path())) {
      return begin(request, ACK_BATCH, exchange -> ack(exchange, true));
    }
    return path.startsWith(LEASE) && beginRenewal(request, path);
  }

  private boolean begin(AsyncExchange request, Route row, Consumer<BrokerExchange> route) {
    return new SelectorExchange(request, bodies, refusals).tryServe(row, route);
  }

  private boolean beginPush(AsyncExchange request) {
    var unread = engine.shares().pushHolds.unread;
    // The proxy bounds the pushes on a link itself.
    if (unread.any() && request.peer() != null) {
      var waiting = new SelectorExchange(request, bodies, refusals);
      var ticket =
          waiting.bodyFits(PUSH.bodyBytesMax())
              ? unread.enter(tenancy.named(request), request.bodyBytes())
              : null;
      if (ticket != null) {
        waiting.serve(exchange -> push(exchange, ticket));
        return true;
      }
    }
    return begin(request, PUSH, exchange -> push(exchange, null));
  }

  /** Begins a pop whose path has plain names; one with escapes takes a thread. */
  private boolean beginPop(AsyncExchange request, String path) {
    int end = path.indexOf('/', QUEUE.length());
    if (path.indexOf('%') >= 0 || (end >= 0 && !path.startsWith(PARTITION, end))) {
      return false;
    }
    var queue = path.substring(QUEUE.length(), end < 0 ? path.length() : end);
    var partition = end < 0 ? null : path.substring(end + PARTITION.length());
    if (Names.problemOf(queue) != null
        || (partition != null && (partition.isEmpty() || partition.contains("/")))) {
      return false;
    }
    if (request.method().equals("POST")) {
      return begin(request, ACK_AND_POP, exchange -> ackAndPop(exchange, queue, partition));
    }
    boolean begins = request.method().equals("GET") && request.bodyBytes() == 0;
    if (begins) {
      new SelectorExchange(request, bodies, refusals)
          .serve(exchange -> pop(exchange, queue, partition));
    }
    return begins;
  }

  /** Begins the renewal of a lease whose id is a UUID; any other text may need decoding. */
  private boolean beginRenewal(AsyncExchange request, String path) {
    int end = path.length() - EXTEND.length();
    var leaseId = end > LEASE.length() ? path.substring(LEASE.length(), end) : "";
    return path.endsWith(EXTEND)
        && Uuids.parse(leaseId) != null
        && begin(request, RENEWAL, exchange -> renew(exchange, leaseId));
  }

  /**
   * Adds transactions and key-value calls to these routes. They take a thread unless this broker is
   * the owner: a loading broker may become a standby, which forwards the requests that have waited.
   */
  public AsyncRoutes<AsyncExchange> with(
      TransactionRoutes transactions, Predicate<AsyncExchange> keyValues) {
    return new AsyncRoutes<>() {
      @Override
      public boolean begin(AsyncExchange request) {
        return MessageRoutes.this.begin(request)
            || (engine.role() == Engine.Role.OWNER
                && (transactions.begin(request) || keyValues.test(request)));
      }

      @Override
      public Runnable burst() {
        return engine.burst();
      }
    };
  }

  /**
   * Reads a push only once it is admitted, so that a waiting push holds no body memory.
   *
   * @param ticket null for a push that need not wait
   */
  private void push(BrokerExchange exchange, Ticket ticket) {
    Runnable onHeld = ticket == null ? () -> {} : ticket::held;
    Consumer<byte[]> store = body -> pushes.serve(exchange, tenancy.access(exchange), body, onHeld);
    if (ticket == null) {
      exchange.readBody(store);
    } else {
      exchange.onEnd(ticket::close);
      exchange.then(ticket.turn(), _ -> exchange.readBody(store));
    }
  }

  private void pop(BrokerExchange exchange, String queue, String partition) {
    // A pop's response must not be served again from an HTTP cache.
    exchange.responseHeader("Cache-Control", "no-store");
    pops.serve(exchange, tenancy.access(exchange), queue, partition);
  }

  private void ackAndPop(BrokerExchange exchange, String queue, String partition) {
    var query = Query.parse(exchange.query());
    var access = tenancy.access(exchange);
    var pop = PopQuery.of(exchange, access, queue, partition, query, pops.config());
    exchange.readBody(
        body -> new AckAndPop(exchange, pops, pop, query).start(engine, access.grants(), body));
  }

  private void ack(BrokerExchange exchange, boolean batch) {
    var access = tenancy.access(exchange);
    exchange.readBody(body -> {
      exchange.ignored.addQuery(exchange.query());
      var ack =
          batch
              ? AckBody.parseBatch(body, exchange.ignored)
              : AckBody.parseSingle(body, exchange.ignored);
      exchange.then(
          engine.startAck(
              access.tenant(), access.grants(), ack.group(), ack.sentIn(exchange).items()),
          outcomes -> exchange.send(200, AckResponse.write(ack.items(), outcomes)));
    });
  }

  private void renew(BrokerExchange exchange, String leaseId) {
    MissingFeatures.refuse(RENEWAL, exchange.query());
    exchange.ignored.addQuery(exchange.query());
    var access = tenancy.access(exchange);
    access.grants().requireConsumer();
    var tenant = access.tenant();
    exchange.readBody(body ->
        exchange.then(
            engine.startExtend(tenant, leaseId, extendSeconds(body, exchange.ignored)),
            outcome -> respondToRenewal(exchange, leaseId, outcome)));
  }

  /** The seconds of a lease renewal; 0 for the default, also if the body can't be parsed. */
  private static int extendSeconds(byte[] body, IgnoredFields ignored) {
    var fields = Json.readObjectOrEmpty(body);
    var seconds = fields.path("seconds");
    ignored.addAll(seconds.isIntegralNumber() ? fields.without("seconds") : fields);
    return seconds.isIntegralNumber()
        ? (int) Math.clamp(seconds.asDouble(), 1, Limits.LEASE_SECONDS_MAX)
        : 0;
  }

  private static void respondToRenewal(
      BrokerExchange exchange, String leaseId, ExtendOutcome outcome) {
    var json =
        Document.bytes(
            Document.of("leaseId", leaseId)
                .put("success", outcome.renewed() > 0)
                .put("renewed", outcome.renewed())
                .put("newExpiresAt", outcome.expiresAt())
                .put("expiresAt", outcome.expiresAt())
                .put("lease_expires_at", outcome.expiresAt()));
    exchange.send(200, new JsonOut(json));
  }

  /** Passes the pushes from a standby's spool to the engine, never to this broker's spool. */
  private void takeSpooled(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    try (var body = bodies.read(ctx)) {
      var items = OwnerClient.read(body.bytes(), tenant);
      Responses.send(ctx, 201, PushResponse.writeForBroker(items, engine.push(tenant, items)));
    } catch (IllegalArgumentException e) {
      throw BodyScan.bad(e.getMessage());
    }
  }
}
