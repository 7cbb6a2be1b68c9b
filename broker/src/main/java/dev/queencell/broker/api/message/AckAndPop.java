package dev.queencell.broker.api.message;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.route.Route;
import dev.queencell.broker.api.http.BrokerExchange;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.api.message.Pops.Pop;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.platform.HttpProblem;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Handles a request that acknowledges messages and pops the next ones. Both are submitted to the
 * broker's single writer thread together, so they can share a database commit. They remain
 * independent commands: the acknowledgements commit while the pop waits, and the response reports
 * their outcome even if the pop is refused.
 *
 * <p>The pop waits for messages only if every acknowledgement has succeeded, so a client learns of
 * a rejection at once. A waiting request keeps neither its body nor a result for each
 * acknowledgement in memory.
 */
final class AckAndPop {
  private static final int SUMMARY_BYTES = 64;

  private final BrokerExchange exchange;
  private final PopRoute pops;
  private final PopQuery query;

  /** The error code with which the proxy refused the pop; null for none. */
  private final String refusedByProxy;

  /**
   * Whether this is a retry: an earlier attempt may have ended the leases, which explains
   * rejections.
   */
  private final boolean repeated;

  /** Null when the request pops nothing: the proxy has refused its pop, or pops are paused. */
  private Pop pop;

  /** The JSON of the acknowledgements' outcome, once they are durable. */
  private JsonOut acknowledged;

  AckAndPop(BrokerExchange exchange, PopRoute pops, PopQuery popQuery, Query parameters) {
    this.exchange = exchange;
    this.pops = pops;
    this.query = popQuery;
    this.refusedByProxy = parameters.text(Route.POP_REFUSED);
    this.repeated = parameters.flag("again");
    parameters.reportUnread(exchange.ignored);
  }

  /**
   * Starts the acknowledgements and the pop.
   *
   * @throws HttpProblem 400 when the body or the query is invalid; then nothing is started
   */
  void start(Engine engine, Grants grants, byte[] body) {
    var acks = AckBody.parseBatch(body, exchange.ignored).sentIn(exchange);
    check(acks.items());
    var endBurst = engine.burst();
    CompletableFuture<List<AckOutcome>> outcomes;
    try {
      outcomes = engine.startAck(query.request().tenant(), grants, acks.group(), acks.items());
      if (refusedByProxy == null && !pops.arePaused()) {
        pop = pops.start(exchange, query);
      }
    } finally {
      endBurst.run();
    }
    exchange.then(outcomes, this::onAcknowledged, this::fail);
  }

  /** Lease ids make the acknowledgements safe to retry, which the route table promises. */
  private void check(List<AckItem> items) {
    query.checkNames();
    if (query.request().autoAck()) {
      throw HttpProblem.badRequest("bad query: a pop with acknowledgments can't use autoAck");
    }
    if (items.isEmpty()) {
      throw BodyScan.bad("acknowledgments is empty; use GET to pop without acknowledging");
    }
    for (int i = 0; i < items.size(); i++) {
      var leaseId = items.get(i).leaseId();
      if (leaseId == null || leaseId.isEmpty()) {
        throw BodyScan.bad("acknowledgments[%d].leaseId is missing".formatted(i));
      }
    }
  }

  private void onAcknowledged(List<AckOutcome> outcomes) {
    exchange.releaseBody();
    acknowledged = summary(outcomes);
    if (pop == null) {
      respondWithoutMessages(refusedByProxy);
      return;
    }
    if (!outcomes.stream().allMatch(AckOutcome::success)) {
      pop.endWait.run();
    }
    pop.then(this::onPopped, this::onPopFailed);
  }

  private JsonOut summary(List<AckOutcome> outcomes) {
    var out = new JsonOut(SUMMARY_BYTES).raw('{').field("refused").raw('[');
    int succeeded = 0;
    int deadLettered = 0;
    for (int i = 0; i < outcomes.size(); i++) {
      var outcome = outcomes.get(i);
      if (outcome.success()) {
        succeeded++;
        deadLettered += outcome.deadLettered() ? 1 : 0;
      } else {
        out.comma().raw('{').field("index").number(i);
        AckResponse.writeError(outcome, out);
        out.raw('}');
      }
    }
    out.raw(']').field("succeeded").number(succeeded);
    out.field("deadLettered").number(deadLettered);
    return (repeated ? out.field("repeated").bool(true) : out).raw('}');
  }

  private void onPopped(PopResult result) {
    if (result == null || result.claims().isEmpty()) {
      respondWithoutMessages(null);
    } else {
      PopRoute.send(exchange, pop, finished(pops.write(query, result).reopen()));
    }
  }

  private void onPopFailed(RuntimeException failure) {
    switch (failure) {
      case HttpProblem refusal ->
          respondWithoutMessages(Objects.requireNonNullElse(refusal.code(), "bad_request"));
      case EngineUnavailableException e ->
          respondWithoutMessages(e.isForMemory() ? PushOutcome.MEMORY_FULL.code() : "unavailable");
      default -> exchange.fail(failure);
    }
  }

  /**
   * @param refusal the error code of a refused pop; null for none
   */
  private void respondWithoutMessages(String refusal) {
    var out = new JsonOut(2 * SUMMARY_BYTES).raw('{').field("messages").raw('[').raw(']');
    if (refusal != null) {
      out.field(Route.POP_REFUSED).string(refusal);
    }
    exchange.send(200, finished(out));
  }

  /** Appends the acknowledgements' outcome to the pop's response, and closes the object. */
  private JsonOut finished(JsonOut out) {
    return out.field("acknowledged").raw(acknowledged).raw('}');
  }

  /** Fails the request because its acknowledgements failed, and cancels the pop. */
  private void fail(RuntimeException failure) {
    if (pop != null) {
      pop.abandon();
    }
    exchange.fail(failure);
  }
}
