package dev.queencell.proxy.metrics;

import dev.queencell.api.targets.TargetHeaders;
import dev.queencell.api.warmup.WarmUp;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.tls.Tls;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.BuildIdentity;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.BooleanSupplier;

/**
 * The proxy's admin HTTP server, with its Prometheus metrics and health. Tenants must not be able
 * to reach its port.
 *
 * @param tls the TLS of the tenants' port; null without TLS
 * @param enforces whether plan limits are enforced now
 */
public record AdminApi(
    EdgeMetrics metrics, Tls tls, BuildIdentity identity, WarmUp warmUp, BooleanSupplier enforces) {
  private static final long STOP_TIMEOUT_MS = 1_000;
  private static final String PROMETHEUS_TEXT = "text/plain; version=0.0.4; charset=utf-8";

  /**
   * Starts listening.
   *
   * @throws IllegalStateException when the address can't be bound
   */
  public HttpServer start(String host, int port) {
    return HttpServer.start(host, port, STOP_TIMEOUT_MS, this::register);
  }

  private void register(RoutesConfig routes) {
    routes.before(ctx -> TargetHeaders.refuseCall(ctx.header(TargetHeaders.ATTEMPT)));
    routes.get("/metrics/prometheus", this::scrape);
    routes.get("/healthz", this::health);
  }

  private void scrape(Context ctx) throws IOException {
    var text = metrics.scrape(ctx.queryParam("tenants")).getBytes(StandardCharsets.UTF_8);
    var response = ctx.res();
    response.setContentType(PROMETHEUS_TEXT);
    response.setContentLength(text.length);
    response.getOutputStream().write(text);
  }

  private void health(Context ctx) throws IOException {
    var health = warmUp.addTo(Json.object()).put("status", "ok");
    health.put("version", identity.version()).put("commit", identity.commit());
    health.put("enforce", enforces.getAsBoolean());
    if (tls != null) {
      health.put("certificateNotAfter", tls.notAfter().toString()).put("tlsLibrary", tls.library());
    }
    HttpServer.json(ctx, 200, Json.bytes(health));
  }
}
