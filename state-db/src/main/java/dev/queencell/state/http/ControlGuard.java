package dev.queencell.state.http;

import dev.queencell.platform.HttpProblem;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.session.Sessions;
import io.javalin.http.Context;
import io.javalin.http.Handler;

/**
 * Authenticates requests to {@code /api/cp}, the operator's API: accepts the admin token, or an
 * operator's session that a proxy forwards. A session can't create operators or change the address
 * and secret of an installation's brokers, because either would give a stolen session access beyond
 * its expiry. Thread-safe.
 */
record ControlGuard(TokenGuard admin, TokenGuard edge, Sessions sessions) implements Handler {

  /**
   * Checks before anything else of the request is read.
   *
   * @throws HttpProblem 401 without a token or a live session, 404 {@code route_blocked} for a
   *     tenant's key or session, 403 for a call that needs the admin token
   */
  @Override
  public void handle(Context ctx) {
    if (ctx.header("x-queen-edge-client") == null) {
      admin.handle(ctx);
      return;
    }
    edge.handle(ctx);
    var caller = Caller.of(ctx);
    if (caller.key().isPresent()) {
      throw blocked();
    }
    var person =
        sessions.person(caller.token(), caller.account(), "this request needs a signed-in session");
    if (!person.operator() || person.claims().cluster().isPresent()) {
      throw blocked();
    }
    boolean changesCell =
        !ctx.req().getMethod().equals("GET")
            && ctx.path().matches("/api/cp/cells(/[^/]*(/brokers)?)?");
    if (changesCell || ctx.path().startsWith("/api/cp/operators")) {
      throw Refusal.forbidden("this request needs the admin token, not a session");
    }
    ctx.attribute(JsonResponses.OPERATOR, person.id());
    ctx.header("Cache-Control", "no-store");
  }

  private static HttpProblem blocked() {
    return new HttpProblem(404, "no such route", "route_blocked");
  }
}
