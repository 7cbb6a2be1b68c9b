package dev.queencell.broker.api.message;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.route.Repeat;
import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteTable;
import dev.queencell.broker.api.http.BodyBudget;
import dev.queencell.broker.api.http.BrokerExchange;
import dev.queencell.broker.api.http.OwnerForward;
import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.SelectorExchange;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.api.http.Tenancy.Access;
import dev.queencell.broker.api.http.ThreadExchange;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.engine.Transactions.Ack;
import dev.queencell.broker.engine.Transactions.Operation;
import dev.queencell.broker.engine.Transactions.Outcome;
import dev.queencell.broker.engine.Transactions.Push;
import dev.queencell.broker.engine.Transactions.Reason;
import dev.queencell.broker.engine.Transactions.Result;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.http.TraceContext;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import io.javalin.config.RoutesConfig;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * Handles {@code POST /api/v1/transaction}, which atomically applies pushes, acknowledgements,
 * key-value operations and timers. A processed transaction gets 200, even if it was rolled back; an
 * invalid one gets 400, in the same JSON envelope.
 *
 * <p>The route can run on a selector (event loop), see {@link BrokerExchange}. Then only these
 * steps move to a thread: timers, whose cron expressions may be costly, the wait for the memory of
 * a multi-key read ({@code getMany}), and large results.
 */
public record TransactionRoutes(
    TransactionCalls transactions,
    TransactionParticipants.Parser kvAndTimers,
    Tenancy tenancy,
    BodyBudget bodies,
    Refusals refusals) {
  private static final Route ROUTE = RouteTable.row("POST", "/api/v1/transaction");
  private static final int BAD_REQUEST = 400;
  private static final int RESULT_BYTES = 224;

  public void register(RoutesConfig routes) {
    routes.post(ROUTE.path(), ctx -> new ThreadExchange(ctx, bodies).serve(this::serve));
  }

  /**
   * Begins a transaction on the selector's thread; false for another route, or when it needs a
   * thread.
   */
  boolean begin(AsyncExchange request) {
    if (!request.method().equals("POST") || !request.path().equals(ROUTE.path())) {
      return false;
    }
    // A retry searches the stored messages for its earlier attempts.
    var name = request.header(OwnerForward.LEASE_HEADER);
    return (name == null || !name.endsWith(Repeat.AGAIN))
        && new SelectorExchange(request, bodies, refusals).tryServe(ROUTE, this::serve);
  }

  private void serve(BrokerExchange exchange) {
    var call = new Call(exchange, tenancy.access(exchange));
    exchange.readBody(call::read, call::refuse);
  }

  /**
   * The state and steps of one transaction request, from parsing its body to sending its response.
   */
  private final class Call {
    private final BrokerExchange exchange;
    private final Access access;
    private TransactionBody parsed;
    private Transactions.Request request;
    private TransactionParticipants participants;

    Call(BrokerExchange exchange, Access access) {
      this.exchange = exchange;
      this.access = access;
    }

    void read(byte[] body) {
      var producer = exchange.producer();
      var trace = TraceContext.ofRequest(exchange::headerValues);
      parsed = TransactionBody.parse(body, producer, trace, exchange.ignored);
      access.grants().requireProduce(parsed.pushes(), PushItem::queue, PushItem::partition);
      exchange.ignored.addQuery(exchange.query());
      var tag = OwnerForward.tagOf(exchange.header(OwnerForward.LEASE_HEADER), false);
      request =
          new Transactions.Request(
              access.tenant(),
              parsed.tagged(tag),
              parsed.requiredLeases(),
              exchange.caps(),
              access.grants());
      var earlier = PushTag.isRepeat(tag) ? transactions.earlierOutcome(request) : null;
      if (earlier != null) {
        // The results of key-value and timer operations are not stored.
        if (!parsed.kv().isEmpty() || hasTimers()) {
          throw PushTag.inDoubt();
        }
        send(document(parsed, earlier, List.of()));
        return;
      }
      int schedulesMax = PlanHeaders.limit(exchange::header, PlanHeaders.SCHEDULES_MAX);
      exchange.compute(
          hasTimers(),
          () -> kvAndTimers.parse(access, producer, schedulesMax, parsed.kv(), parsed.timers()),
          this::start,
          this::refuse);
    }

    private boolean hasTimers() {
      return !parsed.timers().isEmpty();
    }

    private void start(TransactionParticipants checked) {
      participants = checked;
      exchange.onEnd(participants::close);
      parsed.kv().forEach(fields -> fields.reportUnread(exchange.ignored));
      parsed.timers().forEach(fields -> fields.reportUnread(exchange.ignored));
      exchange.compute(
          participants.readsPages(),
          participants::reservePages,
          _ ->
              exchange.then(
                  transactions.submit(request, participants.all()), this::respond, this::refuse),
          this::refuse);
    }

    private void respond(Outcome outcome) {
      exchange.nameExceededCap();
      if (outcome.reason() == null) {
        exchange.compute(
            hasTimers() || participants.resultsNeedThread(),
            () -> document(parsed, outcome, participants.results(parsed.operations().size())),
            this::send,
            this::refuse);
      } else {
        send(new JsonOut(Json.bytes(undone(parsed, outcome, participants))));
      }
    }

    private void send(JsonOut json) {
      exchange.sendKeepingShare(exchange.nameIgnored(json));
    }

    void refuse(RuntimeException cause) {
      switch (cause) {
        case Refusal e -> {
          var code = e.problem.code();
          var reason = e.problem.status() == BAD_REQUEST ? "bad_request" : code;
          var body = failure(reason, code + ": " + e.getMessage()).put("code", code);
          exchange.refuse(e.problem, Json.bytes(body));
        }
        case HttpProblem e when e.status() == BAD_REQUEST ->
            exchange.refuse(e, Json.bytes(failure("bad_request", e.getMessage())));
        default -> exchange.fail(cause);
      }
    }
  }

  private static JsonOut document(
      TransactionBody body, Outcome outcome, List<ObjectNode> participants) {
    var out = new JsonOut(body.operations().size() * RESULT_BYTES + RESULT_BYTES);
    // A random id for this call; nothing else refers to it.
    out.raw('{').field("transactionId").uuid(UUID.randomUUID());
    out.field("success").bool(true).field("results").raw('[');
    for (int i = 0; i < body.operations().size(); i++) {
      result(out, i, body.operations().get(i), outcome.results().get(i));
    }
    participants.forEach(participant -> out.comma().raw(Json.bytes(participant)));
    return out.raw(']').raw('}');
  }

  private static ObjectNode undone(
      TransactionBody body, Outcome outcome, TransactionParticipants participants) {
    var response = failure(word(outcome.reason()), outcome.error());
    if (outcome.reason() == Reason.PARTICIPANT) {
      return response
          .put("error", "kv_precondition_failed")
          .setAll(participants.lost(body.operations().size()));
    }
    if (outcome.code() != null) {
      response.put("code", outcome.code());
    }
    return outcome.failedIndex() < 0
        ? response
        : response.put("failedIndex", outcome.failedIndex());
  }

  private static ObjectNode failure(String reason, String error) {
    var response =
        Json.object()
            .put("transactionId", UUID.randomUUID().toString())
            .put("success", false)
            .put("reason", reason)
            .put("error", error);
    response.putArray("results");
    return response;
  }

  private static void result(JsonOut out, int index, Operation operation, Result result) {
    out.comma().raw('{').field("index").number(index);
    switch (operation) {
      case Push(var item, _, _, _) -> {
        out.field("type").string("push").field("success").bool(result.success());
        if (item.transactionId() == null) {
          out.field("transactionId").uuid(result.messageId());
        } else {
          out.field("transactionId").string(item.transactionId());
        }
        out.field("messageId").uuid(result.messageId());
        out.field("queueName").string(item.queue());
        if (result.duplicate()) {
          out.field("duplicate").bool(true);
        }
      }
      case Ack(_, var item) -> {
        out.field("type").string("ack").field("success").bool(result.success());
        out.field("transactionId").string(item.transactionId());
        out.field("error").string(result.error());
        out.field("dlq").bool(result.deadLettered());
      }
    }
    out.raw('}');
  }

  private static String word(Reason reason) {
    return switch (reason) {
      case DUPLICATE -> "duplicate";
      case ACK_REJECTED -> "ack_rejected";
      case BAD_REQUEST -> "bad_request";
      case PARTICIPANT -> "kv_precondition";
      case DB_ERROR, QUEUE_PAUSED -> "db_error";
    };
  }
}
