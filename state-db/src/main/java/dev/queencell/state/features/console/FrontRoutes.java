package dev.queencell.state.features.console;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.SessionCookie;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.Resources;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Caller;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import dev.queencell.state.http.StateApi;
import dev.queencell.state.session.SessionTokens;
import dev.queencell.state.session.Sessions;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The routes for sign-in, sign-out, password change and the current session, under {@code
 * /api/edge/front/auth}, which the proxy forwards here. {@link StateApi} checks the proxy's token
 * first.
 *
 * @param cookieDomain the domain of the session cookie; empty for a host-only cookie
 */
public record FrontRoutes(Sessions sessions, Optional<String> cookieDomain) {

  private static final long BODY_BYTES_MAX = 64 * 1024;
  private static final String AFTER_LOGIN = "/console";
  private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");
  private static final Pattern FORM_FIELD =
      Pattern.compile("(?:^|&)(email|password|code|next)=([^&]*)");
  private static final String PAGE = Resources.text("/dev/queencell/state/login.html");
  private static final String STYLE = Resources.text("/dev/queencell/state/login.css");

  /** The console's Content-Security-Policy, for a page that has a form and no script. */
  private static final String POLICY =
      "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'self';"
          + " frame-ancestors 'none'";

  public void addTo(RoutesConfig routes) {
    routes.get(Caller.FRONT + "/.well-known/jwks.json", json(ctx -> keySet()));
    routes.get(Caller.FRONT + "/auth/login", ctx -> send(ctx, "text/html", PAGE));
    routes.get(Caller.FRONT + "/auth/login.css", ctx -> send(ctx, "text/css", STYLE));
    routes.post(
        Caller.FRONT + "/auth/login", JsonResponses.withEdgeErrorCodes(this::loginOrShowForm));
    routes.post(Caller.FRONT + "/auth/logout", json(this::logout));
    routes.post(Caller.FRONT + "/auth/password", json(this::changePassword));
    routes.get(Caller.FRONT + "/auth/me", json(this::me));
    routes.get(Caller.FRONT + "/auth/session-token", json(this::bearer));
  }

  private Object keySet() {
    return sessions
        .tokens()
        .map(SessionTokens::keySet)
        .orElseGet(() -> JsonResponses.of("keys", List.of()));
  }

  private static void send(Context ctx, String type, String text) throws IOException {
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    ctx.res().setContentType(type + "; charset=utf-8");
    ctx.res().setHeader("Content-Security-Policy", POLICY);
    ctx.res().setHeader("X-Content-Type-Options", "nosniff");
    ctx.res().setHeader("Referrer-Policy", "same-origin");
    ctx.res().setHeader("Cache-Control", "no-store");
    ctx.res().setContentLength(bytes.length);
    ctx.res().getOutputStream().write(bytes);
  }

  /** A browser that has submitted the form gets the form again with the error, not JSON. */
  private void loginOrShowForm(Context ctx) throws Exception {
    try {
      login(ctx);
    } catch (HttpProblem e) {
      if (!"navigate".equals(ctx.header("Sec-Fetch-Mode"))) {
        throw e;
      }
      var text = e.getMessage();
      var sentence = Character.toUpperCase(text.charAt(0)) + text.substring(1) + ".";
      var alert =
          "<p role=\"alert\">" + sentence.replace("&", "&amp;").replace("<", "&lt;") + "</p>";
      ctx.res().setStatus(e.status());
      send(ctx, "text/html", PAGE.replace("<!-- error -->", alert));
    }
  }

  /** Accepts JSON, or the login page's form, after which the browser is redirected. */
  private void login(Context ctx) throws Exception {
    if (Caller.isForeign(ctx)) {
      throw Refusal.forbidden("cross-site sign-in requests are refused");
    }
    var caller = Caller.of(ctx);
    var type = ctx.req().getContentType();
    boolean isForm = type != null && type.startsWith("application/x-www-form-urlencoded");
    var body = isForm ? form(ctx) : Field.body(ctx);
    var email = isForm ? body.optional("email").anyText() : body.optional("email").email();
    var password = body.optional("password").anyText();
    var wanted = body.optional("next").anyText();
    if (email == null || password == null) {
      throw Refusal.invalid("email and password are required to sign in");
    }
    var next = isOwnPath(wanted) ? wanted : AFTER_LOGIN;
    var code = body.optional("code").anyText();
    var cluster =
        caller.hostCluster().map(UUID::toString).orElse(body.optional("cluster").anyText());
    var token = sessions.login(caller.client(), Field.lowerCase(email), password, code, cluster);
    startSession(ctx, token);
    if (isForm) {
      ctx.res().setStatus(303);
      ctx.res().setHeader("Location", next);
    } else {
      json(_ -> JsonResponses.ok().put("next", next)).handle(ctx);
    }
  }

  private Object logout(Context ctx) {
    var caller = Caller.of(ctx);
    sessions.end(person(caller, caller.token()));
    setCookie(ctx, caller, "", 0);
    return JsonResponses.ok();
  }

  private Object changePassword(Context ctx) throws InterruptedException {
    var caller = Caller.of(ctx);
    var person = person(caller, caller.token());
    var body = Field.body(ctx);
    var present = body.required("password").anyText();
    var wanted = body.required("new_password").anyText();
    var token = sessions.changePassword(caller.client(), person, present, wanted);
    startSession(ctx, token);
    return JsonResponses.ok();
  }

  /** Returns the session's user to a page. Accepts only the cookie. */
  private Object me(Context ctx) {
    var caller = Caller.of(ctx);
    var person = person(caller, caller.cookie());
    var account = person.account();
    int rows =
        Field.query(ctx, "operator_clusters")
            .count(TransactionRunner.ROWS_MAX, TransactionRunner.ROWS_MAX);
    var response =
        JsonResponses.of("clusters", sessions.clusters(person, caller.hostCluster(), rows));
    response.putObject("user").put("id", person.id().toString()).put("email", account.email());
    response
        .putObject("tenant")
        .put("id", account.tenantId().toString())
        .put("slug", account.tenantSlug());
    var acting =
        caller
            .actCluster()
            .map(act -> sessions.act(person, Optional.empty(), Optional.of(act), true));
    return response
        .put("operator", person.operator())
        .putPOJO("host_cluster", caller.hostCluster().orElse(null))
        .putPOJO("acting_cluster", acting.map(Sessions.Acting::clusterId).orElse(null));
  }

  private Object bearer(Context ctx) {
    var caller = Caller.of(ctx);
    var person = person(caller, caller.cookie());
    var cluster = caller.sharedHost() ? Optional.<UUID>empty() : caller.hostCluster();
    ctx.header("Cache-Control", "no-store");
    return Json.object()
        .put("token", sessions.bearer(person, cluster))
        .put("expires_in", sessions.bearerLife(person).toSeconds());
  }

  /** The fields of the login form; of a repeated field the first one counts. */
  private static Field form(Context ctx) {
    var text = new String(HttpServer.body(ctx, BODY_BYTES_MAX), StandardCharsets.UTF_8);
    var form = Json.object();
    try {
      for (var pair : FORM_FIELD.matcher(text).results().toList().reversed()) {
        form.put(pair.group(1), URLDecoder.decode(pair.group(2), StandardCharsets.UTF_8));
      }
    } catch (IllegalArgumentException e) {
      throw Refusal.invalid("the form has a % without two hex digits");
    }
    return new Field("", form, true);
  }

  /**
   * Whether a redirect target is a path on this host, which no browser could read as another host.
   */
  private static boolean isOwnPath(String next) {
    return next != null
        && next.startsWith("/")
        && !next.startsWith("//")
        && !next.startsWith("/\\")
        && !next.contains("://")
        && !CONTROL.matcher(next).find();
  }

  /** Sets the cookie of a new session, and ends the session of the former cookie. */
  public void startSession(Context ctx, String token) {
    var caller = Caller.of(ctx);
    caller.cookie().ifPresent(sessions::endReplaced);
    setCookie(ctx, caller, token, sessions.life().toSeconds());
  }

  /** Sets the session cookie under one name, and deletes a cookie that has the other name. */
  private void setCookie(Context ctx, Caller caller, String value, long maxAgeSeconds) {
    boolean prefixed = caller.https() && Caller.isBrowser(ctx) && cookieDomain.isEmpty();
    var cookie = prefixed ? SessionCookie.PREFIXED : SessionCookie.PLAIN;
    var other = prefixed ? SessionCookie.PLAIN : SessionCookie.PREFIXED;
    ctx.res().setHeader("Set-Cookie", cookieHeader(cookie, caller, value, maxAgeSeconds));
    if (other.valueIn(Caller.cookieHeaders(ctx)).isPresent()) {
      ctx.res().addHeader("Set-Cookie", cookieHeader(other, caller, "", 0));
    }
    ctx.res().setHeader("Cache-Control", "no-store");
  }

  private String cookieHeader(
      SessionCookie cookie, Caller caller, String value, long maxAgeSeconds) {
    var header =
        "%s=%s; Path=/; HttpOnly; SameSite=Lax; Max-Age=%d"
            .formatted(cookie.cookieName, value, maxAgeSeconds);
    if (cookie == SessionCookie.PLAIN && cookieDomain.isPresent()) {
      return header + "; Domain=" + cookieDomain.get() + "; Secure";
    }
    return cookie == SessionCookie.PREFIXED || caller.https() ? header + "; Secure" : header;
  }

  Sessions.Person person(Caller caller, Optional<String> token) {
    return sessions.person(token, caller.account(), "not signed in, or the session has expired");
  }
}
