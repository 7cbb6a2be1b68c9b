package dev.queencell.broker.http;

import dev.queencell.broker.store.Caller;
import dev.queencell.http.selector.AsyncExchange;
import io.javalin.http.Context;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * Reads the {@link Caller} of a request: the one that a proxy or standby names, else the address of
 * the connection and the subject of the token.
 */
public final class Callers {
  private static final String USER_AGENT = "User-Agent";

  private Callers() {}

  public static Caller of(AsyncExchange exchange) {
    var named = exchange.header(Caller.HEADER);
    if (named != null) {
      return new Caller(named, exchange.header(USER_AGENT));
    }
    var peer = exchange.peer();
    var origin = peer == null ? null : origin(peer.getHostAddress(), exchange.subject());
    return new Caller(origin, exchange.header(USER_AGENT));
  }

  public static Caller of(Context ctx) {
    var origin = ctx.header(Caller.HEADER);
    if (origin == null) {
      var subject = AccessGate.subject(ctx);
      origin = origin(ctx.req().getRemoteAddr(), subject == null ? null : subject.text());
    }
    return new Caller(origin, ctx.header(USER_AGENT));
  }

  private static String origin(String address, String subject) {
    return subject == null
        ? address
        : address + " " + URLEncoder.encode(subject, StandardCharsets.UTF_8);
  }
}
