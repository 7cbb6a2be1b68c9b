package dev.queencell.state.edge;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import dev.queencell.state.http.StateApi;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.regex.Pattern;

/**
 * The routes through which proxies store the files of their client libraries, and read those of
 * other versions. {@link StateApi} checks the proxy's token first.
 */
public record LibraryRoutes(TransactionRunner transactions) {
  private static final Pattern NAME = Pattern.compile("[\\w./-]{1,200}");

  public void addTo(RoutesConfig routes) {
    routes.get("/api/edge/libraries", json(_ -> names()));
    routes.get("/api/edge/libraries/<name>", this::read);
    routes.put("/api/edge/libraries/<name>", json(this::keep));
  }

  private Object names() {
    return JsonResponses.of("names", transactions.list("libraries/names", String.class));
  }

  private void read(Context ctx) {
    var name = name(ctx);
    var content = transactions.read(tx -> tx.one("libraries/content", byte[].class, name));
    ctx.contentType("application/octet-stream");
    ctx.result(content.orElseThrow(() -> Refusal.notFound("no such file")));
  }

  private Object keep(Context ctx) {
    var name = name(ctx);
    var content = Field.bytes(ctx);
    transactions.change(tx -> tx.change("libraries/keep", name, content));
    return JsonResponses.ok();
  }

  private static String name(Context ctx) {
    var name = ctx.pathParam("name");
    if (!NAME.matcher(name).matches()) {
      throw Refusal.invalid("name takes up to 200 letters, digits and characters of _./-");
    }
    return name;
  }
}
