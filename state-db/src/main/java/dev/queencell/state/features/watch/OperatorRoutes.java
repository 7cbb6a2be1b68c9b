package dev.queencell.state.features.watch;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.http.server.HttpServer;
import dev.queencell.state.api.Reports;
import dev.queencell.state.broker.CellBroker;
import dev.queencell.state.control.Account;
import dev.queencell.state.control.Accounts;
import dev.queencell.state.control.FirstOperator;
import dev.queencell.state.control.MailHealth;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;

/**
 * The operator's routes under {@code /api/cp} for the installation (cell) as a whole: the broker's
 * runtime switches (such as maintenance mode), the status of processes, the last hour's metrics,
 * and the initial operator account.
 */
public record OperatorRoutes(
    TransactionRunner transactions,
    CellBroker broker,
    CellHistory history,
    CellProcesses processes) {
  private static final String BROKER = "/api/cp/cells/{cell}/broker/";
  private static final String BROKER_API = "/api/v1/";
  private static final int SWITCH_BYTES_MAX = 1024;

  public void addTo(RoutesConfig routes) {
    routes.put("/api/cp/operators/first", json(this::ensureOperator));
    routes.get("/api/cp/audit", json(ctx -> Reports.audit(transactions, ctx, null)));
    routes.get("/api/cp/mail", json(_ -> transactions.read(MailHealth::read)));
    routes.get("/api/cp/history", json(this::samples));
    routes.get("/api/cp/processes", json(ctx -> processes.table()));
    for (var path : CellBroker.VIEWS) {
      routes.get(BROKER + path, json(ctx -> broker.get(cell(ctx), BROKER_API + path)));
    }
    for (var path : CellBroker.SWITCHES) {
      routes.get(BROKER + path, json(ctx -> broker.get(cell(ctx), BROKER_API + path)));
      routes.post(BROKER + path, json(ctx -> set(ctx, path)));
    }
  }

  private Object set(Context ctx, String path) {
    var body = Field.object(HttpServer.body(ctx, SWITCH_BYTES_MAX));
    return broker.set(cell(ctx), BROKER_API + path, body);
  }

  private Object ensureOperator(Context ctx) {
    var body = Field.body(ctx);
    var email = body.required("email").email();
    var password = body.required("password").require("8 to 72 bytes").anyText();
    var made = FirstOperator.ensure(transactions, email, password, body.optional("cell").slug());
    var account = transactions.read(tx -> Accounts.byId(tx, made.value()));
    return JsonResponses.warnIfCommon(JsonResponses.of("user_id", made.value()), password, email)
        .put("created", made.created())
        .put("can_login", account.filter(Account::hasPassword).isPresent());
  }

  private Object samples(Context ctx) {
    var after = Field.queryText(ctx, "after_ms");
    if (after != null && !after.matches("[0-9]{1,15}")) {
      throw Refusal.invalid("after_ms takes the at_ms of a sample");
    }
    return history
        .after(after == null ? 0 : Long.parseLong(after))
        .put("now_ms", System.currentTimeMillis());
  }

  private static String cell(Context ctx) {
    return Field.path(ctx, "cell", "cell").reference();
  }
}
