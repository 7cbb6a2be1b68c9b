package dev.queencell.state.features.console;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.platform.Json;
import dev.queencell.state.control.Account;
import dev.queencell.state.control.Accounts;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Caller;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import dev.queencell.state.session.SecondFactors;
import dev.queencell.state.session.Sessions;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.nayuki.qrcodegen.QrCode;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import tools.jackson.databind.node.ObjectNode;

/**
 * The routes for a user's recent sign-ins and second factor, and for the operator's reset of a
 * second factor.
 */
public record SecurityRoutes(TransactionRunner transactions, Sessions sessions, FrontRoutes front) {
  private static final String SECOND_FACTOR = Caller.FRONT + "/auth/second-factor";

  public void addTo(RoutesConfig routes) {
    routes.get(Caller.FRONT + "/auth/security", json(this::show));
    routes.post(SECOND_FACTOR, json(this::begin));
    routes.post(SECOND_FACTOR + "/confirm", json(this::confirm));
    routes.delete(SECOND_FACTOR, json(this::remove));
    routes.delete("/api/cp/users/second-factor", json(this::reset));
  }

  private Object show(Context ctx) {
    var person = person(ctx);
    return transactions
        .read(tx -> tx.one("sessions/security", ObjectNode.class, person.id()))
        .orElseThrow(() -> Accounts.unknown(person.account().email()));
  }

  private Object begin(Context ctx) throws InterruptedException {
    var account = reauthenticate(ctx);
    var secret = transactions.write(tx -> SecondFactors.begin(tx, account));
    var label = URLEncoder.encode(account.email(), StandardCharsets.UTF_8);
    // Authenticator apps replace an entry of the same name, which may be that of another cell.
    var issuer = Objects.requireNonNullElse(ctx.header("x-queen-edge-host"), "Queen%20Cell");
    var uri = "otpauth://totp/%s:%s?issuer=%s&secret=%s".formatted(issuer, label, issuer, secret);
    return Json.object().put("secret", secret).put("uri", uri).putPOJO("qr", qrRows(uri));
  }

  private Object confirm(Context ctx) {
    var account = sessions.account(person(ctx));
    sessions.admitForLink(Caller.of(ctx).client());
    var code = Field.body(ctx).required("code").anyText();
    var recoveryCodes = SecondFactors.newRecoveryCodes();
    renewSession(
        ctx,
        transactions.write(
            tx -> SecondFactors.confirm(tx, account, code, recoveryCodes, sessions.now())));
    return JsonResponses.of("recovery_codes", recoveryCodes);
  }

  private Object remove(Context ctx) throws InterruptedException {
    var account = reauthenticate(ctx);
    if (account.hasSecondFactor()) {
      var code = Field.body(ctx).optional("code").anyText();
      sessions.credentials().requireCode(Caller.of(ctx).client(), account, code);
      var changed =
          transactions.write(tx -> {
            tx.auditUserIfCapacity(account.id(), account.target(), "second_factor_removed");
            return SecondFactors.remove(tx, account);
          });
      renewSession(ctx, changed);
    }
    return JsonResponses.ok();
  }

  private Object reset(Context ctx) {
    if (ctx.attribute(JsonResponses.OPERATOR) != null) {
      throw Refusal.forbidden("this request needs the admin token, not a session");
    }
    var body = Field.body(ctx);
    var email = body.required("email").email();
    var tenant = body.optional("tenant_slug").slug();
    return transactions.write(tx -> {
      var account = Accounts.named(tx, email, tenant).orElseThrow(() -> Accounts.unknown(email));
      if (account.hasSecondFactor()) {
        SecondFactors.remove(tx, account);
        tx.audit(account.target(), "second_factor_reset", Json.object());
      }
      return JsonResponses.of("existed", account.hasSecondFactor());
    });
  }

  private Sessions.Person person(Context ctx) {
    ctx.header("Cache-Control", "no-store");
    var caller = Caller.of(ctx);
    return front.person(caller, caller.token());
  }

  private Account reauthenticate(Context ctx) throws InterruptedException {
    return sessions.prove(
        Caller.of(ctx).client(), person(ctx), Field.body(ctx).required("password").anyText());
  }

  private void renewSession(Context ctx, Account account) {
    front.startSession(ctx, sessions.token(account));
  }

  /** The rows of a QR code, with 1 for a dark module. */
  private static List<String> qrRows(String text) {
    var code = QrCode.encodeText(text, QrCode.Ecc.LOW);
    var rows = new ArrayList<String>();
    for (int y = 0; y < code.size; y++) {
      var row = new StringBuilder();
      for (int x = 0; x < code.size; x++) {
        row.append(code.getModule(x, y) ? '1' : '0');
      }
      rows.add(row.toString());
    }
    return rows;
  }
}
