package dev.queencell.state.http;

import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.state.broker.BrokerNamespace;
import dev.queencell.state.control.Made;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.session.CommonPasswords;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds JSON responses. Records and rows are serialised as they are, with their column names as
 * field names.
 */
public final class JsonResponses {
  /** A route's handler that returns the response body for a request. */
  @FunctionalInterface
  public interface JsonHandler {
    Object respond(Context ctx) throws InterruptedException;
  }

  /** The attribute of a request that holds the id of the operator who makes it. */
  public static final String OPERATOR = "queencell.operator";

  private JsonResponses() {}

  /**
   * A handler that responds with 200, with the status that the route has set, or with a broker's
   * status and body.
   */
  public static Handler json(JsonHandler responding) {
    return withEdgeErrorCodes(ctx -> {
      UUID operator = ctx.attribute(OPERATOR);
      var response = TransactionRunner.asOperator(operator, () -> responding.respond(ctx));
      if (response instanceof BrokerNamespace.Response(int status, byte[] body)) {
        HttpServer.json(ctx, status, body);
      } else {
        UnreadInputs.of(ctx).report(ctx);
        HttpServer.json(ctx, ctx.statusCode(), Json.snakeCase().writeValueAsBytes(response));
      }
    });
  }

  /** Renames the code {@code invalid} to {@code invalid_request} on routes behind the proxy. */
  public static Handler withEdgeErrorCodes(Handler handler) {
    return ctx -> {
      try {
        handler.handle(ctx);
      } catch (HttpProblem e) {
        throw "invalid".equals(e.code()) && Caller.isAtFront(ctx)
            ? new HttpProblem(e.status(), e.getMessage(), "invalid_request").about(e.field())
            : e;
      }
    };
  }

  /** An object of one field. */
  public static ObjectNode of(String name, Object value) {
    return Json.object().putPOJO(name, value);
  }

  /** The response to most changes. */
  public static ObjectNode ok() {
    return Json.object().put("ok", true);
  }

  /** Adds a warning to the response of an operator's call that has brought a common password. */
  public static ObjectNode warnIfCommon(ObjectNode response, String password, String email) {
    return password != null
            && (CommonPasswords.repeatsAddress(password, email)
                || CommonPasswords.contains(password))
        ? response.put("warning", "this password is common and easy to guess; replace it")
        : response;
  }

  /** Converts a record to a JSON object, to which fields can be added. */
  public static ObjectNode tree(Object record) {
    return Json.snakeCase().valueToTree(record);
  }

  /** The response for a row that a call created or found. */
  public static ObjectNode made(Made<?> made) {
    return tree(made.value()).put("created", made.created());
  }

  /** One page by slug; {@code next_after} says where the next one starts. */
  public static <T> ObjectNode page(
      String name, List<T> rows, int rowsMax, Function<T, String> slug) {
    boolean full = rows.size() == rowsMax;
    return of(name, rows).put("next_after", full ? slug.apply(rows.getLast()) : null);
  }

  /** The text that a list is searched for; null for none. */
  public static String search(Context ctx) {
    var text = Field.queryText(ctx, "search");
    return text == null || text.isBlank() ? null : Field.of("search", text).label();
  }

  /** The slug after which the wanted page starts. */
  public static String after(Context ctx) {
    return Objects.requireNonNullElse(Field.query(ctx, "after").slug(), "");
  }
}
