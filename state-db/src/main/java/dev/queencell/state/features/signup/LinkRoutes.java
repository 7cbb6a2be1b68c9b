package dev.queencell.state.features.signup;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.platform.Json;
import dev.queencell.state.api.ClusterRoutes;
import dev.queencell.state.broker.CellBroker;
import dev.queencell.state.control.Account;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.LinkUse;
import dev.queencell.state.control.Links;
import dev.queencell.state.control.Members;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.SignUp;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.features.console.ConsoleRoutes;
import dev.queencell.state.features.console.FrontRoutes;
import dev.queencell.state.http.Caller;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import dev.queencell.state.session.CommonPasswords;
import dev.queencell.state.session.Sessions;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.UUID;
import java.util.function.Function;

/**
 * The routes that issue one-time links (invitations and password resets) and redeem them and
 * sign-up links, for admins, operators and anonymous users.
 */
public record LinkRoutes(
    TransactionRunner transactions,
    Sessions sessions,
    Links links,
    FrontRoutes front,
    ConsoleRoutes console) {
  private record Requester(
      TransactionRunner transactions,
      UUID clusterId,
      UUID userId,
      boolean isOperator,
      boolean mayCopy) {
    Links.Issuer issuer(Field body) {
      return new Links.Issuer(
          userId, isOperator, mayCopy && body.optional("copy").or(false).flag());
    }
  }

  public void addTo(RoutesConfig routes) {
    addMembers(routes, "/api/cp/clusters/{ref}/members", this::operator);
    addMembers(routes, Caller.FRONT + "/api/console/members", this::admin);
    routes.post(Caller.FRONT + "/auth/forgot", json(this::forgot));
    routes.post(Caller.FRONT + "/auth/link/look", json(this::look));
    routes.post(Caller.FRONT + "/auth/link", json(this::use));
  }

  private void addMembers(
      RoutesConfig routes, String path, Function<Context, Requester> requester) {
    routes.get(path + "/invitations", json(ctx -> invitations(requester.apply(ctx))));
    routes.post(path + "/invitations", json(ctx -> invite(ctx, requester.apply(ctx))));
    routes.delete(path + "/invitations", json(ctx -> withdraw(ctx, requester.apply(ctx))));
    routes.post(path + "/reset", json(ctx -> reset(ctx, requester.apply(ctx))));
  }

  private Requester operator(Context ctx) {
    var cluster = ClusterRoutes.named(transactions, ctx);
    return new Requester(
        transactions, cluster.id(), ctx.attribute(JsonResponses.OPERATOR), true, true);
  }

  private Requester admin(Context ctx) {
    var visit = console.enter(ctx, true);
    var person = visit.person();
    return new Requester(
        visit.transactions(), visit.clusterId(), person.id(), person.operator(), false);
  }

  private Object invitations(Requester requester) {
    var cluster = transactions.read(tx -> Clusters.get(tx, requester.clusterId()));
    return JsonResponses.of(
        "invitations",
        transactions.rows(
            "links/invitations", cluster.tenantId(), cluster.id(), TransactionRunner.ROWS_MAX));
  }

  private Object invite(Context ctx, Requester requester) {
    var body = Field.body(ctx);
    var email = body.required("email").email();
    var role = body.required("role").choice(Members.ROLES);
    ctx.header("Cache-Control", "no-store");
    return requester
        .transactions()
        .write(tx -> links.invite(tx, requester.issuer(body), requester.clusterId(), email, role));
  }

  private static Object withdraw(Context ctx, Requester requester) {
    var email = Field.body(ctx).required("email").email();
    requester.transactions().change(tx -> Links.withdraw(tx, requester.clusterId(), email));
    return JsonResponses.ok();
  }

  private Object reset(Context ctx, Requester requester) {
    var body = Field.body(ctx);
    var email = body.required("email").email();
    ctx.header("Cache-Control", "no-store");
    return requester
        .transactions()
        .write(tx -> links.reset(tx, requester.issuer(body), requester.clusterId(), email));
  }

  private Object forgot(Context ctx) {
    var client = admit(ctx);
    var email = Field.body(ctx).required("email").email();
    transactions.change(tx -> links.forgot(tx, client, email));
    return JsonResponses.ok();
  }

  /**
   * Refuses a sign-up whose cell has a full disk. An unreachable broker does not block sign-ups.
   */
  void requireDiskSpace() {
    var owner = transactions.read(SignUp::nextCell).flatMap(new CellBroker(transactions)::owner);
    if (owner.isPresent() && owner.get().metrics().path("diskMarks").asInt(0) > 0) {
      throw SignUp.full();
    }
  }

  private Object look(Context ctx) {
    var use = find(Field.body(ctx).required("token").anyText());
    var link = use.link();
    return Json.object()
        .put("kind", link.kind())
        .put("email", link.email())
        .put("needs_sign_in", use.needsSignIn())
        .put("needs_code", use.needsCode())
        .put("tenant_name", link.tenantName());
  }

  private Object use(Context ctx) throws InterruptedException {
    admit(ctx);
    var body = Field.body(ctx);
    var token = body.required("token").anyText();
    // Checked first, so that an invalid token costs no password hash.
    var found = find(token);
    var caller = Caller.of(ctx);
    var password = body.required("password").anyText();
    var name = found.link().signsUp() ? body.required("name").label() : null;
    var hash = authenticate(caller.client(), found, password, body.optional("code").anyText());
    var use = found.withAccountsOf(transactions, password);
    var response = JsonResponses.ok();
    Account account;
    if (use.link().signsUp()) {
      requireDiskSpace();
      var made = transactions.write(tx -> SignUp.confirm(tx, use, token, name, hash));
      response
          .put("cluster", made.tenant().cluster().slug())
          .put("key", made.tenant().key().text());
      account = made.admin();
    } else {
      account = transactions.write(tx -> use.apply(tx, token, hash));
      if (use.link().invites()) {
        response.put(
            "cluster", transactions.read(tx -> Clusters.get(tx, use.link().clusterId())).slug());
      }
    }
    front.startSession(ctx, sessions.open(caller.client(), account));
    return response;
  }

  /**
   * Checks the credentials that the link requires; returns the hash of a new password, or null
   * after a sign-in.
   */
  private String authenticate(String client, LinkUse use, String password, String code)
      throws InterruptedException {
    var credentials = sessions.credentials();
    if (use.needsSignIn() && !credentials.isPassword(client, use.account(), password)) {
      throw Refusal.conflict(
              "this email address already has an account; enter the password of that account")
          .about("password");
    }
    var hash =
        use.needsSignIn()
            ? null
            : CommonPasswords.hashUnlessCommon("password", password, use.link().email());
    if (use.needsCode()) {
      credentials.requireCode(client, use.account(), code);
    }
    return hash;
  }

  private LinkUse find(String token) {
    return transactions.write(tx -> LinkUse.of(tx, Links.find(tx, token)));
  }

  /** Counts an anonymous call against its rate limit; returns the network that it counts for. */
  String admit(Context ctx) {
    if (Caller.isForeign(ctx)) {
      throw Refusal.forbidden("cross-site requests are refused");
    }
    return sessions.admitForLink(Caller.of(ctx).client());
  }
}
