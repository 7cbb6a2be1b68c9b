package dev.queencell.broker.message;

import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteTable;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.http.AccessGate;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Callers;
import dev.queencell.broker.http.Names;
import dev.queencell.broker.http.OwnerForward;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Refusals;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.json.BodyScan;
import dev.queencell.broker.message.Messages.Call;
import dev.queencell.broker.message.Pops.Pop;
import dev.queencell.broker.share.PushAdmission.Place;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.http.TraceContext;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Reads pushes, acknowledgements and pops of a named queue on the selector's thread, and sends
 * their replies there: they take no thread of their own. A request that may have to wait before it
 * starts (for a share of the body budget, for the meaning of a name) is left to {@link
 * MessageRoutes} and {@link PopRoutes}.
 */
public record AsyncMessages(
    Engine engine,
    Messages messages,
    Tenancy tenancy,
    BodyBudget bodies,
    Refusals refusals,
    Pops pops)
    implements AsyncRoutes<AsyncExchange> {
  /** Parsing a larger body would hold up the selector's other connections for too long. */
  private static final long BODY_BYTES_MAX = 256 * 1024;

  private static final long BUDGET_RETRY_MS = 50;
  private static final int BUDGET_TRIES = (int) (BodyBudget.WAIT_MS_MAX / BUDGET_RETRY_MS);

  private static final String QUEUE = "/api/v1/pop/queue/";
  private static final String PARTITION = "/partition/";
  private static final Route ACK_AND_POP = RouteTable.row("POST", QUEUE + "{queue}");

  @Override
  public boolean begin(AsyncExchange exchange) {
    if (engine.role() == Engine.Role.STANDBY) {
      // A standby forwards the request to the owner, on a thread.
      return false;
    }
    return switch (exchange.method()) {
      case "GET" -> exchange.bodyBytes() == 0 && pop(exchange);
      case "POST" ->
          switch (exchange.path()) {
            // A retried push (again=true) takes a thread to look up deduplication windows.
            case "/api/v1/push" -> exchange.query() == null && push(exchange);
            case "/api/v1/ack" ->
                withBody(exchange, body -> messages.ack(tenancy.of(exchange), body, false));
            case "/api/v1/ack/batch" ->
                withBody(exchange, body -> messages.ack(tenancy.of(exchange), body, true));
            default -> pop(exchange);
          };
      default -> false;
    };
  }

  @Override
  public Runnable burst() {
    return engine.burst();
  }

  private boolean push(AsyncExchange exchange) {
    var place = placeInLine(exchange);
    if (place == null) {
      return withBody(exchange, body -> push(exchange, body));
    }
    var _ = place.turn().thenRunAsync(() -> pushInTurn(exchange, place, BUDGET_TRIES), exchange);
    return true;
  }

  /** Null for a push that waits in no line here. The proxy bounds the pushes on a link itself. */
  private Place placeInLine(AsyncExchange exchange) {
    var lines = engine.shares().pushHolds.unread;
    long bytes = exchange.bodyBytes();
    return !lines.any() || exchange.peer() == null || !bodies.takes(bytes) || bytes > BODY_BYTES_MAX
        ? null
        : lines.enter(tenancy.named(exchange), bytes);
  }

  /** A request that has waited can't move to a thread, so it asks for its share again and again. */
  private void pushInTurn(AsyncExchange exchange, Place place, int tries) {
    var share = bodies.tryTake(exchange, exchange.bodyBytes());
    if (share != null) {
      share.onClose(place::close);
      readBody(exchange, share, (body, _) -> answer(exchange, share, push(exchange, body)));
    } else if (tries > 0) {
      CompletableFuture.delayedExecutor(BUDGET_RETRY_MS, TimeUnit.MILLISECONDS, exchange)
          .execute(() -> pushInTurn(exchange, place, tries - 1));
    } else {
      place.close();
      refusals.send(exchange, BodyBudget.usedUp());
    }
  }

  private Call<?> push(AsyncExchange exchange, byte[] body) {
    var trace = TraceContext.ofRequest(exchange::headerValues);
    return messages.push(
        tenancy.of(exchange),
        body,
        AccessGate.subject(exchange),
        trace,
        exchange.header(OwnerForward.LEASE_HEADER),
        false);
  }

  private boolean withBody(AsyncExchange exchange, Function<byte[], Call<?>> begin) {
    return readBody(
        exchange, BODY_BYTES_MAX, (body, share) -> answer(exchange, share, begin.apply(body)));
  }

  /** Reads a body under its share of the budget; false when that needs a thread. */
  private boolean readBody(AsyncExchange exchange, long bytesMax, BiConsumer<byte[], Share> begin) {
    long announced = exchange.bodyBytes();
    var share = announced < 0 || announced > bytesMax ? null : bodies.tryTake(exchange, announced);
    if (share == null) {
      return false;
    }
    readBody(exchange, share, begin);
    return true;
  }

  private void readBody(AsyncExchange exchange, Share share, BiConsumer<byte[], Share> begin) {
    exchange.readBody(
        (int) exchange.bodyBytes(),
        body -> {
          try {
            begin.accept(body, share);
          } catch (RuntimeException refusal) {
            refuse(exchange, share, refusal);
          }
        },
        () -> refuse(exchange, share, BodyScan.bad("the connection ended inside it")));
  }

  private <T> void answer(AsyncExchange exchange, Share share, Call<T> call) {
    var _ =
        call.outcome()
            .whenCompleteAsync(
                (outcome, failure) -> {
                  if (failure != null) {
                    refuse(exchange, share, failure);
                    return;
                  }
                  Reply reply;
                  try {
                    var held = call.held().apply(outcome);
                    if (held != null) {
                      // Acknowledgements need the tenant's budget of bodies meanwhile.
                      share.resize(0);
                      answer(exchange, share, held);
                      return;
                    }
                    reply = call.reply().apply(outcome);
                  } catch (RuntimeException refusal) {
                    refuse(exchange, share, refusal);
                    return;
                  }
                  reply.send(exchange, share, () -> {});
                },
                exchange);
  }

  private void refuse(AsyncExchange exchange, Share share, Throwable why) {
    share.close();
    refusals.send(exchange, why);
  }

  /** Begins a pop; false for every other path, and for those that need a thread. */
  private boolean pop(AsyncExchange exchange) {
    var path = exchange.path();
    // A pop with escapes in its path takes a thread.
    if (!path.startsWith(QUEUE) || path.indexOf('%') >= 0) {
      return false;
    }
    int end = path.indexOf('/', QUEUE.length());
    var queue = path.substring(QUEUE.length(), end < 0 ? path.length() : end);
    String partition = null;
    if (end >= 0) {
      if (!path.startsWith(PARTITION, end)) {
        return false;
      }
      partition = path.substring(end + PARTITION.length());
    }
    if (Names.problemOf(queue) != null
        || (partition != null && (partition.isEmpty() || partition.contains("/")))) {
      return false;
    }
    if (exchange.method().equals("POST")) {
      return ackAndPop(exchange, queue, partition);
    }
    exchange.answerHeader(Pops.CACHE_CONTROL, Pops.NO_STORE);
    try {
      pop(exchange, queue, partition);
    } catch (RuntimeException refusal) {
      refusals.send(exchange, refusal);
    }
    return true;
  }

  private PopQuery query(AsyncExchange exchange, String queue, String partition, Query query) {
    var caller = Callers.of(exchange);
    return pops.query(tenancy.of(exchange), queue, partition, query, exchange::header, caller);
  }

  private void pop(AsyncExchange exchange, String queue, String partition) {
    var query = query(exchange, queue, partition, Query.parse(exchange.query()));
    var paused = pops.paused(query);
    if (paused != null) {
      paused.send(exchange, () -> {});
      return;
    }
    var pop = pops.start(query);
    Runnable answerNothing = () -> exchange.execute(exchange::sendNothing);
    if (pop.waits()) {
      pop.park(exchange::checkDisconnect, exchange::watch, answerNothing);
    } else {
      // A pop from a proxy (it names its lease) is not held: it would block one of the proxy's
      // permits.
      pop.poll(exchange::checkDisconnect, query.request().leaseId() == null, answerNothing);
    }
    var _ =
        pop.result()
            .whenCompleteAsync(
                (result, failure) -> popped(exchange, pop, result, failure), exchange);
  }

  private void popped(AsyncExchange exchange, Pop pop, PopResult result, Throwable failure) {
    if (!pop.claim()) {
      return;
    }
    if (failure != null) {
      refusals.send(exchange, failure);
      return;
    }
    try {
      pop.reply(result).send(exchange, pop.share, pop::abandon);
    } catch (RuntimeException e) {
      refusals.send(exchange, e);
    }
  }

  private boolean ackAndPop(AsyncExchange exchange, String queue, String partition) {
    return readBody(
        exchange,
        ACK_AND_POP.bodyBytesMax(),
        (body, share) -> {
          var query = Query.parse(exchange.query());
          var popQuery = query(exchange, queue, partition, query);
          var call = new AckAndPop(engine, pops, popQuery, query, body);
          var acknowledged = call.acknowledged().whenComplete((_, _) -> share.close());
          var both = CompletableFuture.allOf(acknowledged, popEnded(exchange, call.pop));
          var _ = both.whenCompleteAsync((_, _) -> answer(exchange, call), exchange);
        });
  }

  /** Watches the client of a pop, if there is one; ends with the pop, or when the client leaves. */
  private static CompletableFuture<?> popEnded(AsyncExchange exchange, Pop pop) {
    var ended = new CompletableFuture<Void>();
    Runnable end = () -> ended.complete(null);
    if (pop == null) {
      end.run();
      return ended;
    }
    if (pop.waits()) {
      pop.park(exchange::checkDisconnect, exchange::watch, end);
    } else {
      pop.poll(exchange::checkDisconnect, false, end);
    }
    var _ = pop.result().whenComplete((_, _) -> end.run());
    return ended;
  }

  private void answer(AsyncExchange exchange, AckAndPop call) {
    try {
      call.reply(false).send(exchange, call.share, call::abandon);
    } catch (RuntimeException e) {
      refuse(exchange, call.share, e);
    }
  }
}
