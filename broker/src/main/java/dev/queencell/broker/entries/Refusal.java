package dev.queencell.broker.entries;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.Fields;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.io.IOException;
import java.io.Serial;

/**
 * A refused call of key-value state or timers. Their clients read the code from {@code error}; the
 * proxy and the Java client read {@code code}.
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
    return new Refusal(400, code, fields.place(name) + " " + problem);
  }

  public static Refusal tooLarge(String what, int bytes, int bytesMax) {
    return new Refusal(
        413,
        "payload_too_large",
        "%s is %d bytes long; at most %d".formatted(what, bytes, bytesMax));
  }

  /** The refusal of a family that an operator has paused. */
  public static Refusal paused(String family) {
    return new Refusal(
        new HttpProblem(503, "an operator has paused " + family, family + "_disabled", 1));
  }

  /** Answers every refusal of a route with a code of its family, {@code kv} or {@code timers}. */
  public static Handler coded(String family, Engine engine, Handler route) {
    return ctx -> {
      try {
        route.handle(ctx);
      } catch (Refusal e) {
        send(ctx, e.problem, e.problem.code());
      } catch (HttpProblem e) {
        switch (e.status()) {
          case 400 -> send(ctx, e, family + "_bad_request");
          case 413 -> send(ctx, e, "payload_too_large");
          case 429 -> send(ctx, e, e.code());
          default -> throw e;
        }
      } catch (EngineUnavailableException e) {
        boolean isNoOutage = e.isForMove() || e.isForRoom() || e.isForLoad();
        if (engine.role() == Engine.Role.STANDBY || isNoOutage) {
          throw e;
        }
        var done = e.inDoubt() ? HttpProblem.Done.UNKNOWN : HttpProblem.Done.NO;
        send(ctx, HttpProblem.unavailable(e.getMessage(), null, done), family + "_unavailable");
      }
    };
  }

  private static void send(Context ctx, HttpProblem problem, String code) throws IOException {
    problem.headers(ctx.res()::setHeader);
    Answer.send(
        ctx,
        problem.status(),
        Json.object()
            .put("error", code)
            .put("code", code)
            .put("reason", code)
            .put("detail", problem.getMessage()));
  }
}
