package dev.queencell.broker.message;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.engine.Transactions.Ack;
import dev.queencell.broker.engine.Transactions.Operation;
import dev.queencell.broker.engine.Transactions.Outcome;
import dev.queencell.broker.engine.Transactions.Push;
import dev.queencell.broker.engine.Transactions.Reason;
import dev.queencell.broker.engine.Transactions.Result;
import dev.queencell.broker.entries.EntryStore;
import dev.queencell.broker.entries.Refusal;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.OwnerForward;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.http.ThreadExchange;
import dev.queencell.broker.json.JsonOut;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.share.Payer;
import dev.queencell.broker.writer.TransactionCalls;
import dev.queencell.http.TraceContext;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code POST /api/v1/transaction}: messages, acknowledgements, keys and timers, all or nothing.
 * What was processed is 200, also when it was rolled back; what can't be read is 400, in the same
 * envelope.
 */
public record TransactionRoutes(
    TransactionCalls transactions,
    EntryStore store,
    Tenancy tenancy,
    BodyBudget bodies,
    Maintenance maintenance) {
  private static final int BAD_REQUEST = 400;
  private static final int RESULT_BYTES = 224;

  public void register(RoutesConfig routes) {
    routes.post("/api/v1/transaction", this::execute);
  }

  private void execute(Context ctx) throws IOException {
    var exchange = new ThreadExchange(ctx, bodies);
    var tenant = tenancy.of(exchange);
    var producer = exchange.producer();
    try (var body = bodies.read(ctx)) {
      var parsed =
          TransactionBody.parse(
              body.bytes(),
              producer,
              TraceContext.ofRequest(exchange::headerValues),
              exchange.ignored);
      exchange.ignored.addQuery(exchange.query());

      var tag = OwnerForward.tagOf(ctx.header(OwnerForward.LEASE_HEADER), false);
      var request =
          new Transactions.Request(
              tenant, parsed.tagged(tag), parsed.requiredLeases(), exchange.caps());
      var earlier = PushTag.isRepeat(tag) ? transactions.earlierOutcome(request) : null;
      if (earlier != null) {
        // The results of keys and timers are kept nowhere.
        if (!parsed.kv().isEmpty() || !parsed.timers().isEmpty()) {
          throw PushTag.inDoubt();
        }
        Answer.send(ctx, 200, exchange.nameIgnored(document(parsed, earlier, List.of())));
        return;
      }
      int schedulesMax = PlanHeaders.limit(ctx::header, PlanHeaders.SCHEDULES_MAX);
      try (var participants =
          new TransactionParticipants(store, maintenance, tenant, producer, schedulesMax, parsed)) {
        parsed.kv().forEach(fields -> fields.reportUnread(exchange.ignored));
        parsed.timers().forEach(fields -> fields.reportUnread(exchange.ignored));
        var outcome = transactions.execute(request, participants.all());
        exchange.nameExceededCap();
        if (outcome.reason() == null) {
          Answer.send(
              ctx,
              200,
              exchange.nameIgnored(
                  document(parsed, outcome, Payer.as(tenant, participants::results))));
        } else {
          Answer.send(
              ctx,
              200,
              exchange.nameIgnored(JsonOut.of(Json.bytes(undone(outcome, participants)))));
        }
      }
    } catch (Refusal e) {
      var code = e.problem.code();
      var answer =
          failure(
              e.problem.status() == BAD_REQUEST ? "bad_request" : code,
              code + ": " + e.getMessage());
      e.problem.headers(ctx.res()::setHeader);
      Answer.send(ctx, e.problem.status(), answer.put("code", code));
    } catch (HttpProblem e) {
      if (e.status() != BAD_REQUEST) {
        throw e;
      }
      Answer.send(ctx, BAD_REQUEST, failure("bad_request", e.getMessage()));
    }
  }

  private static JsonOut document(
      TransactionBody body, Outcome outcome, List<ObjectNode> participants) {
    var out = new JsonOut(body.operations().size() * RESULT_BYTES + RESULT_BYTES);
    // The call's own id; it names nothing else.
    out.raw('{').field("transactionId").uuid(UUID.randomUUID());
    out.field("success").bool(true).field("results").raw('[');
    for (int i = 0; i < body.operations().size(); i++) {
      result(out, i, body.operations().get(i), outcome.results().get(i));
    }
    participants.forEach(participant -> out.comma().raw(Json.bytes(participant)));
    return out.raw(']').raw('}');
  }

  private static ObjectNode undone(Outcome outcome, TransactionParticipants participants) {
    var answer = failure(word(outcome.reason()), outcome.error());
    if (outcome.reason() == Reason.RIDER) {
      return answer.put("error", "kv_precondition_failed").setAll(participants.lost());
    }
    if (outcome.code() != null) {
      answer.put("code", outcome.code());
    }
    return outcome.failedIndex() < 0 ? answer : answer.put("failedIndex", outcome.failedIndex());
  }

  private static ObjectNode failure(String reason, String error) {
    var answer =
        Json.object()
            .put("transactionId", UUID.randomUUID().toString())
            .put("success", false)
            .put("reason", reason)
            .put("error", error);
    answer.putArray("results");
    return answer;
  }

  private static void result(JsonOut out, int index, Operation operation, Result result) {
    out.comma().raw('{').field("index").number(index);
    switch (operation) {
      case Push(var item, _, _) -> {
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
      case RIDER -> "kv_precondition";
      case DB_ERROR, QUEUE_PAUSED -> "db_error";
    };
  }
}
