package dev.queencell.broker.http;

import dev.queencell.broker.auth.AccessControl;
import dev.queencell.broker.store.Slice;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;

/** Asks {@link AccessControl} before any route is looked for, and remembers who was let in. */
public record AccessGate(AccessControl access) {
  private static final String SUBJECT = "queencell.subject";

  public void register(RoutesConfig routes) {
    if (access.enabled()) {
      routes.before(this::admit);
    }
  }

  private void admit(Context ctx) {
    var request = ctx.req();
    var subject =
        access.admit(
            request.getMethod(), request.getRequestURI(), request.getHeader("Authorization"));
    if (subject != null) {
      ctx.attribute(SUBJECT, Slice.utf8(subject));
    }
  }

  /** Whose token the request came with, as UTF-8; null without one. */
  public static Slice subject(Context ctx) {
    return ctx.attribute(SUBJECT);
  }
}
