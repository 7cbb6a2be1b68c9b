package dev.queencell.state.http;

import dev.queencell.http.Json;
import dev.queencell.http.server.HttpServer;
import dev.queencell.state.broker.BrokerNamespace;
import dev.queencell.state.control.AuditTrail;
import dev.queencell.state.control.Ledger;
import dev.queencell.state.control.Refusal;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import tools.jackson.databind.node.ObjectNode;

/** Answers in JSON: records and rows as they are, under the names of their columns. */
final class Answers {
  /** Makes an answer of a request. */
  @FunctionalInterface
  interface Answering {
    Object answer(Context ctx) throws InterruptedException;
  }

  /** The attribute of a request that holds the id of the operator who makes it. */
  static final String OPERATOR = "queencell.operator";

  private Answers() {}

  /** A route that answers 200, or with the status that was set meanwhile. */
  static Handler json(Answering answering) {
    return ctx -> {
      var answer = underCallersName(ctx, () -> answering.answer(ctx));
      HttpServer.json(ctx, ctx.statusCode(), Json.snakeCase().writeValueAsBytes(answer));
    };
  }

  /** A route that answers with the broker's status and body. */
  static Handler relayed(Function<Context, BrokerNamespace.Answer> asking) {
    return ctx -> {
      var answer = underCallersName(ctx, () -> asking.apply(ctx));
      HttpServer.json(ctx, answer.status(), answer.body());
    };
  }

  private static <T> T underCallersName(
      Context ctx, ScopedValue.CallableOp<T, InterruptedException> call)
      throws InterruptedException {
    UUID operator = ctx.attribute(OPERATOR);
    return operator == null ? call.call() : Ledger.asOperator(operator, call);
  }

  /**
   * The page of the audit trail that {@code tenant_id}, {@code rows} and {@code before} ask for.
   */
  static AuditTrail.Page auditPage(Context ctx, AuditTrail trail, UUID clusterId) {
    return trail.page(
        uuidOrNull(ctx, "tenant_id"),
        clusterId,
        uuidOrNull(ctx, "before"),
        number(ctx, "rows", AuditTrail.ROWS_DEFAULT, 1, AuditTrail.ROWS_MAX));
  }

  private static UUID uuidOrNull(Context ctx, String name) {
    var text = ctx.queryParam(name);
    return text == null ? null : Fields.checkUuid(name, text);
  }

  /** An object of one field. */
  static ObjectNode of(String name, Object value) {
    return Json.object().putPOJO(name, value);
  }

  /** What most changes answer. */
  static ObjectNode ok() {
    return Json.object().put("ok", true);
  }

  /** A record as an object that takes more fields. */
  static ObjectNode tree(Object record) {
    return Json.snakeCase().valueToTree(record);
  }

  /** One page by slug; {@code next_after} says where the next one starts. */
  static <T> ObjectNode page(String name, List<T> rows, int rowsMax, Function<T, String> slug) {
    boolean full = rows.size() == rowsMax;
    return of(name, rows).put("next_after", full ? slug.apply(rows.getLast()) : null);
  }

  /** Where the wanted page starts. */
  static String after(Context ctx) {
    var after = ctx.queryParam("after");
    return after == null ? "" : Fields.checkSlug("after", after);
  }

  /** A whole number of the query. */
  static int number(Context ctx, String name, int fallback, int min, int max) {
    var text = ctx.queryParam(name);
    if (text == null) {
      return fallback;
    }
    try {
      int number = Integer.parseInt(text);
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // Falls through to the one message for every unusable number.
    }
    throw Refusal.invalid("%s takes a whole number from %d to %d".formatted(name, min, max));
  }
}
