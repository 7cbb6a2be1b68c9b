package dev.queencell.broker.api.message;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.broker.api.http.ApiConfig;
import dev.queencell.broker.api.http.BrokerExchange;
import dev.queencell.broker.api.http.HttpCounters;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.Tenancy.Access;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.api.message.Pops.Pop;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.Json;

/**
 * Handles a pop request of the native (non-SQS) API: parses the query, starts the pop, and sends
 * its messages or an empty response. Thread-safe.
 */
public record PopRoute(Pops pops, PayloadCipher cipher, ApiConfig config, HttpCounters counters) {

  /**
   * Serves a pop.
   *
   * @param queue null for a discovery pop
   * @param partition null for any
   */
  void serve(BrokerExchange exchange, Access access, String queue, String partition) {
    var parameters = Query.parse(exchange.query());
    var query = PopQuery.of(exchange, access, queue, partition, parameters, config);
    parameters.reportUnread(exchange.ignored);
    var request = query.request();
    if (queue == null && request.source().namespace() == null && request.source().task() == null) {
      refuseDiscovery(exchange);
    } else if (pops.arePaused()) {
      respondEmpty(exchange, query, PopResult.Policy.PLAIN);
    } else if (request.autoAck() && exchange.hasClientEnded()) {
      exchange.sendNothing();
    } else {
      var pop = start(exchange, query);
      // A held pop would block a thread, or a slot of the proxy, whose pops carry a lease id.
      if (!query.longPoll() && !exchange.hasThread() && request.lease().id() == null) {
        pop.allowHold();
      }
      pop.then(result -> respond(exchange, query, pop, result), exchange::fail);
    }
  }

  boolean arePaused() {
    return pops.arePaused();
  }

  /** Checks the names from the path, and starts the pop. */
  Pop start(BrokerExchange exchange, PopQuery query) {
    query.checkNames();
    var pop = pops.start(exchange, query.request());
    if (query.longPoll()) {
      pop.endWaitAfter(PopQuery.deadlineMs(query.timeoutMs()));
    }
    return pop;
  }

  private void respond(BrokerExchange exchange, PopQuery query, Pop pop, PopResult result) {
    if (result == null) {
      exchange.nameIgnored();
      exchange.sendNothing();
    } else if (result.claims().isEmpty()) {
      respondEmpty(exchange, query, result.policy());
    } else {
      send(exchange, pop, write(query, result));
    }
  }

  /** Serialises the response for a result that has messages. */
  JsonOut write(PopQuery query, PopResult result) {
    var json =
        new PopResponse(
                result,
                query.request().group(),
                cipher,
                pops.timeline(),
                query.request().limits().isForTarget())
            .write(query.queueShown(), query.chosen());
    counters.popResponseBytes.add(json.size());
    return json;
  }

  static void send(BrokerExchange exchange, Pop pop, JsonOut json) {
    exchange.responseCount(json.marked());
    var named = exchange.nameIgnored(json);
    pop.send(named.buffer(), named.size());
  }

  /**
   * Responds with 204. Only conflating consumers get a body, which reports a pause or their policy.
   */
  private void respondEmpty(BrokerExchange exchange, PopQuery query, PopResult.Policy policy) {
    exchange.nameIgnored();
    byte[] json = null;
    if (pops.arePaused()) {
      json = query.request().subscriber().conflation() ? PopResponse.paused() : null;
    } else if (policy.limited()) {
      exchange.responseHeader(PlanHeaders.LIMITED, PlanLimit.MAX_OPEN_MESSAGES.column());
    } else if (policy.conflation() || policy.conflict()) {
      json = PopResponse.empty(policy, query.queueShown(), query.request().group());
    }
    if (json == null) {
      exchange.sendNothing();
    } else {
      exchange.send(200, json, json.length);
    }
  }

  private static void refuseDiscovery(BrokerExchange exchange) {
    var refusal = Json.object().put("success", false).put("error", "namespace or task is required");
    refusal.putArray("messages");
    var json = Json.bytes(refusal);
    exchange.send(400, json, json.length);
  }
}
