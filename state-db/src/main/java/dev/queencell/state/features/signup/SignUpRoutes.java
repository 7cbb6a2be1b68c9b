package dev.queencell.state.features.signup;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.platform.Json;
import dev.queencell.state.control.Accounts;
import dev.queencell.state.control.AdminRemoval;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.FirstOperator;
import dev.queencell.state.control.Links;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.SignUp;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Caller;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import dev.queencell.state.purge.Leaving;
import dev.queencell.state.session.Sessions;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import tools.jackson.databind.node.ObjectNode;

/** The self-service routes: sign-up and its settings, deleting an account, and closing a tenant. */
public record SignUpRoutes(
    TransactionRunner transactions, Sessions sessions, Links links, LinkRoutes linkRoutes) {
  private static final int PER_DAY_MAX = 10_000;

  /**
   * In any script, the terms of service fit a request that the proxy passes to the control plane.
   */
  private static final int TERMS_CHARS_MAX = 30_000;

  public void addTo(RoutesConfig routes) {
    routes.get(Caller.FRONT + "/auth/sign-up", json(_ -> offer()));
    routes.post(Caller.FRONT + "/auth/sign-up", json(this::request));
    routes.post(Caller.FRONT + "/auth/leave", json(this::leave));
    routes.get("/api/cp/sign-up", json(_ -> rules()));
    routes.put("/api/cp/sign-up", json(this::setRules));
    routes.post("/api/cp/sign-up/{id}/link", json(this::copyLink));
    routes.delete("/api/cp/sign-up/{id}", json(this::decline));
    routes.delete("/api/cp/users", json(this::deleteAccount));
  }

  private Object offer() {
    var rules = JsonResponses.tree(transactions.read(SignUp::rules));
    var plan = transactions.read(tx -> tx.one("sign_up/plan", ObjectNode.class)).orElse(null);
    return rules
        .retain("mode", "contact", "terms", "service_name")
        .set("plan", plan)
        .put("mail", links.mails());
  }

  private Object request(Context ctx) {
    var client = linkRoutes.admit(ctx);
    var body = Field.body(ctx);
    var email = body.required("email").email();
    var code = body.optional("code").or("").anyText();
    linkRoutes.requireDiskSpace();
    transactions.change(tx -> SignUp.request(tx, links, client, email, code));
    return JsonResponses.ok();
  }

  private ObjectNode rules() {
    return JsonResponses.tree(transactions.read(SignUp::rules))
        .put("public_url", links.address())
        .put("default_operator_enabled", transactions.read(FirstOperator::isDefaultEnabled))
        .putPOJO("waiting", transactions.rows("sign_up/waiting", TransactionRunner.ROWS_MAX))
        .putPOJO("shown", transactions.rows("sign_up/shown", TransactionRunner.ROWS_MAX));
  }

  private Object setRules(Context ctx) {
    var body = Field.body(ctx);
    var wanted =
        new SignUp.Rules(
            body.optional("mode").choice(SignUp.MODES),
            body.optional("plan").label(),
            body.optional("per_day").number(1, PER_DAY_MAX),
            labelOrEmpty(body.optional("contact")),
            body.optional("terms").anyText(TERMS_CHARS_MAX),
            labelOrEmpty(body.optional("service_name")));
    boolean newCode = body.optional("new_code").or(false).flag();
    var code = transactions.write(tx -> SignUp.set(tx, wanted, newCode));
    return rules().put("code", code);
  }

  private static String labelOrEmpty(Field field) {
    return "".equals(field.anyText()) ? "" : field.label();
  }

  private Object copyLink(Context ctx) {
    var id = Field.path(ctx, "id", "request id").uuid();
    return transactions.write(tx -> {
      if (Links.live(tx, id).filter(Links.Link::signsUp).isEmpty()) {
        throw Refusal.notFound("no such request, or sign-up is closed");
      }
      tx.audit(AuditSubject.inCell(id.toString()), "sign_up_link_issued", Json.object());
      return JsonResponses.of("link", links.showToOperator(tx, id));
    });
  }

  private Object decline(Context ctx) {
    var id = Field.path(ctx, "id", "request id").uuid();
    return transactions.write(tx -> {
      boolean existed = tx.change("sign_up/decline", id) > 0;
      if (existed) {
        tx.audit(AuditSubject.inCell(id.toString()), "sign_up_declined", Json.object());
      }
      return JsonResponses.of("existed", existed);
    });
  }

  private Object deleteAccount(Context ctx) {
    var email = Field.body(ctx).required("email").email();
    var tenant = Field.body(ctx).optional("tenant_slug").slug();
    return transactions.write(tx -> {
      var account = Accounts.named(tx, email, tenant);
      var removal =
          account.isPresent() ? Leaving.deleteAccount(tx, account.get()) : AdminRemoval.NONE;
      return JsonResponses.tree(removal).put("existed", account.isPresent());
    });
  }

  private Object leave(Context ctx) throws InterruptedException {
    var caller = Caller.of(ctx);
    var person =
        sessions.person(
            caller.token(), caller.account(), "not signed in, or the session has expired");
    var body = Field.body(ctx);
    var tenant = body.optional("close_tenant").slug();
    if (tenant != null && !sessions.belongsTo(person, tenant)) {
      throw body.optional("close_tenant").refusal("is not the slug of your tenant");
    }
    sessions.prove(caller.client(), person, body.required("password").anyText());
    if (tenant == null) {
      transactions
          .atConsole(person.id())
          .change(tx -> Leaving.deleteAccount(tx, Accounts.lock(tx, person.id())));
      return JsonResponses.ok();
    }
    var closing =
        transactions.write(tx -> Leaving.close(tx, tenant, person.id(), person.account().email()));
    return JsonResponses.ok().putPOJO("closing", closing);
  }
}
