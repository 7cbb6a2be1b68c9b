package dev.queencell.broker.api.system;

import dev.queencell.api.route.Route;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.Json;
import dev.queencell.platform.Resources;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Serves the API's documentation, for programs ({@code /openapi.json}, OpenAPI 3.1) and for people
 * ({@code /docs}, a self-contained page). A test compares the document with the registered routes.
 */
public final class ApiDocument {
  /** Keyed by whether the document is for tenants; each is built at its first request. */
  private final Map<Boolean, byte[]> documents = new ConcurrentHashMap<>();

  private final byte[] page = read("docs.html");

  public void register(RoutesConfig routes) {
    routes.get("/openapi.json", this::document);
    routes.get("/docs", this::page);
  }

  private void document(Context ctx) throws IOException {
    var document =
        documents.computeIfAbsent(
            Route.TENANT_DOCUMENT.equals(ctx.queryString()),
            forTenant -> Json.bytes(forTenant ? OpenApiViews.ofTenant() : OpenApiViews.ofBroker()));
    HttpServer.json(ctx, 200, document);
  }

  private void page(Context ctx) throws IOException {
    var response = ctx.res();
    response.setContentType("text/html; charset=utf-8");
    // The page runs its own script and connects only to this broker.
    response.setHeader(
        "Content-Security-Policy",
        "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline';"
            + " connect-src 'self'");
    response.setContentLength(page.length);
    response.getOutputStream().write(page);
  }

  private static byte[] read(String name) {
    return Resources.text("/dev/queencell/broker/api/system/" + name)
        .getBytes(StandardCharsets.UTF_8);
  }
}
