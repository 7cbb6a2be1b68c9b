package dev.queencell.broker.message;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.http.AccessGate;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Callers;
import dev.queencell.broker.http.Names;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Refusals;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.json.BodyScan;
import dev.queencell.broker.json.MessageHeaders;
import dev.queencell.broker.message.Messages.Call;
import dev.queencell.broker.message.Pops.Pop;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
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

  private static final String QUEUE = "/api/v1/pop/queue/";
  private static final String PARTITION = "/partition/";

  @Override
  public boolean begin(AsyncExchange exchange) {
    if (engine.role() == Engine.Role.STANDBY) {
      // A standby forwards the request to the owner, on a thread.
      return false;
    }
    return switch (exchange.method()) {
      case "GET" -> pop(exchange);
      case "POST" ->
          switch (exchange.path()) {
            // A retried push (again=true) takes a thread to look up deduplication windows.
            case "/api/v1/push" ->
                exchange.query() == null
                    && withBody(
                        exchange,
                        body ->
                            messages.push(
                                tenancy.of(exchange),
                                body,
                                AccessGate.subject(exchange),
                                exchange.header(MessageHeaders.TRACEPARENT),
                                false));
            case "/api/v1/ack" ->
                withBody(exchange, body -> messages.ack(tenancy.of(exchange), body, false));
            case "/api/v1/ack/batch" ->
                withBody(exchange, body -> messages.ack(tenancy.of(exchange), body, true));
            default -> false;
          };
      default -> false;
    };
  }

  @Override
  public Runnable burst() {
    return engine.burst();
  }

  private boolean withBody(AsyncExchange exchange, Function<byte[], Call<?>> begin) {
    long announced = exchange.bodyBytes();
    var share =
        announced < 0 || announced > BODY_BYTES_MAX ? null : bodies.tryTake(exchange, announced);
    if (share == null) {
      return false;
    }
    exchange.readBody(
        (int) announced,
        body -> {
          try {
            answer(exchange, share, begin.apply(body));
          } catch (RuntimeException refusal) {
            refuse(exchange, share, refusal);
          }
        },
        () -> refuse(exchange, share, BodyScan.bad("the connection ended inside it")));
    return true;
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
    // A pop with escapes in its path, or with a body, takes a thread.
    if (!path.startsWith(QUEUE) || path.indexOf('%') >= 0 || exchange.bodyBytes() != 0) {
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
    exchange.answerHeader(Pops.CACHE_CONTROL, Pops.NO_STORE);
    try {
      pop(exchange, queue, partition);
    } catch (RuntimeException refusal) {
      refusals.send(exchange, refusal);
    }
    return true;
  }

  private void pop(AsyncExchange exchange, String queue, String partition) {

    var query =
        pops.query(
            tenancy.of(exchange),
            queue,
            partition,
            Query.parse(exchange.query()),
            exchange::header,
            Callers.of(exchange));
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
}
