package dev.queencell.broker.api.http;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import io.javalin.http.Handler;
import java.io.Serial;
import tools.jackson.databind.node.ObjectNode;

/**
 * An error response of the key-value or timers API, thrown as an exception. Its code is repeated in
 * several JSON fields: the clients of those APIs read {@code error}, and the proxy and the Java
 * client read {@code code}.
 */
public final class Refusal extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  public final HttpProblem problem;

  public Refusal(HttpProblem problem) {
    super(problem.getMessage(), null, false, false);
    this.problem = problem;
  }

  public Refusal(int status, String code, String detail) {
    this(new HttpProblem(status, detail, code));
  }

  /** A 400 about a field, with a code of its own. */
  public static Refusal wrong(Fields fields, String code, String name, String problem) {
    var place = fields.place(name);
    return new Refusal(new HttpProblem(400, place + " " + problem, code).about(place));
  }

  public static Refusal tooLarge(String what, int bytes, int bytesMax) {
    return new Refusal(
        413,
        "payload_too_large",
        "%s is %d bytes long; the limit is %d bytes".formatted(what, bytes, bytesMax));
  }

  /** The error for a feature that an operator has paused. */
  public static Refusal paused(String family) {
    return new Refusal(
        new HttpProblem(503, "an operator has paused " + family, family + "_disabled", 1));
  }

  /** Wraps a route so that every error has a code of its family, {@code kv} or {@code timers}. */
  public static Handler coded(String family, Engine engine, Handler route) {
    return ctx -> {
      try {
        route.handle(ctx);
      } catch (RuntimeException e) {
        var coded = Coded.ofFailure(family, engine, e);
        if (coded == null) {
          throw e;
        }
        coded.problem.headers(ctx.res()::setHeader);
        Responses.send(ctx, coded.problem.status(), coded.body());
      }
    };
  }

  /** Like {@link #coded}, for the failure of a route on a {@link BrokerExchange}. */
  public static void sendCoded(
      String family, Engine engine, BrokerExchange exchange, RuntimeException failure) {
    var coded = Coded.ofFailure(family, engine, failure);
    if (coded == null) {
      exchange.fail(failure);
    } else {
      exchange.refuse(coded.problem, Json.bytes(coded.body()));
    }
  }

  private record Coded(HttpProblem problem, String code) {
    /** Returns null for a failure that all routes report alike. */
    static Coded ofFailure(String family, Engine engine, RuntimeException failure) {
      return switch (failure) {
        case Refusal e -> new Coded(e.problem, e.problem.code());
        case HttpProblem e ->
            switch (e.status()) {
              case 400 -> new Coded(e, family + "_bad_request");
              case 413 -> new Coded(e, "payload_too_large");
              case 429 -> new Coded(e, e.code());
              default -> null;
            };
        case EngineUnavailableException e -> {
          boolean isNoOutage = e.isForMove() || e.isForCapacity() || e.isForLoad();
          var done = e.inDoubt() ? HttpProblem.Done.UNKNOWN : HttpProblem.Done.NO;
          yield engine.role() == Engine.Role.STANDBY || isNoOutage
              ? null
              : new Coded(
                  HttpProblem.unavailable(e.getMessage(), null, done), family + "_unavailable");
        }
        default -> null;
      };
    }

    ObjectNode body() {
      var body =
          Json.object()
              .put("error", code)
              .put("code", code)
              .put("reason", code)
              .put("detail", problem.getMessage());
      return problem.field() == null ? body : body.put("field", problem.field());
    }
  }
}
