package dev.queencell.broker.api.system;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.spool.Pushes;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.util.Locale;
import java.util.function.Supplier;
import tools.jackson.databind.node.ObjectNode;

/**
 * The HTTP routes for operators and other brokers: pausing features, inspecting and requeueing the
 * spool of buffered pushes, and the {@code shared-state} endpoints, which exist for compatibility
 * with Queen MQ's API.
 *
 * @param ephemeralStatus supplies the status fields that are shown with the switch of ephemeral
 *     (in-memory) queues
 */
public record SystemRoutes(
    Engine engine, Pushes pushes, Maintenance maintenance, Supplier<ObjectNode> ephemeralStatus) {
  private static final String SYSTEM = "/api/v1/system/";
  private static final double BYTES_PER_MIB = 1024.0 * 1024.0;
  private static final String PUSH_ON =
      "Maintenance mode ENABLED. All PUSHes routing to file buffer.";
  private static final String PUSH_OFF =
      "Maintenance mode DISABLED. Background processor will drain buffer to DB.";
  private static final String POP_IS_ON =
      "Pop maintenance mode is ON. All POP operations return empty arrays.";
  private static final String POP_IS_OFF = "Pop maintenance mode is OFF. Normal operation.";
  private static final String POP_ON =
      "Pop maintenance mode ENABLED. All POP operations will return empty arrays.";
  private static final String POP_OFF = "Pop maintenance mode DISABLED. Normal operation resumed.";

  public void register(ApiRoutes routes) {
    routes.get(SYSTEM + "maintenance", _ -> pushState());
    routes.post(SYSTEM + "maintenance", request -> switchPush(enabled(request)));
    routes.get(SYSTEM + "maintenance/pop", _ -> popState(maintenance.popPaused()));
    routes.post(SYSTEM + "maintenance/pop", request -> switchPop(enabled(request)));
    routes.get(SYSTEM + "shared-state", _ -> sharedState());
    routes.get("/api/v1/status/buffers", _ -> buffers());
    routes.post(SYSTEM + "spool/requeue", _ -> requeueFailed());
    routes.post("/internal/api/notify", SystemRoutes::notifyPops);
    var noPeers = Document.of("enabled", false).put("reason", "no_peers");
    routes.get("/internal/api/shared-state/stats", _ -> noPeers);
    routes.get("/internal/api/inter-instance/stats", _ -> noPeers);
    registerSwitch(routes, Switches.Kind.FETCH, Json::object);
    registerSwitch(routes, Switches.Kind.EPHEMERAL, ephemeralStatus);
  }

  /**
   * Registers the switch of a family at {@code /api/v1/system/<family>}.
   *
   * @param status supplies the other fields of the response
   */
  private void registerSwitch(ApiRoutes routes, Switches.Kind kind, Supplier<ObjectNode> status) {
    var family = kind.name().toLowerCase(Locale.ROOT);
    Supplier<?> state = () -> status.get().put(family + "Enabled", !maintenance.paused(kind));
    routes.get(SYSTEM + family, _ -> state.get());
    routes.post(
        SYSTEM + family,
        request -> {
          maintenance.set(kind, !enabled(request));
          return state.get();
        });
  }

  private Document pushState() {
    boolean databaseResponds = engine.databaseResponds();
    if (databaseResponds) { // Else the read would hold back the spool's count when it matters.
      maintenance.refresh();
    }
    var spool = pushes.status();
    var failedFiles =
        Document.of("count", spool.failedFiles())
            .put("totalBytes", spool.failedBytes())
            .put("totalMB", Math.round(100 * spool.failedBytes() / BYTES_PER_MIB) / 100.0)
            .put("failoverCount", spool.failedFiles())
            .put("qos0Count", 0);
    var stats =
        Document.of("pendingCount", spool.pendingRecords())
            .put("failedCount", spool.failedFiles())
            .put("dbHealthy", databaseResponds)
            .put("failedFiles", failedFiles);
    return Document.of("maintenanceMode", maintenance.pushSwitch())
        .put("popMaintenanceMode", maintenance.popPaused())
        .put("bufferedMessages", spool.pendingRecords())
        .put("bufferHealthy", spool.healthy())
        .put("bufferStats", stats);
  }

  private Document switchPush(boolean enabled) {
    maintenance.set(Switches.Kind.PUSH, enabled);
    var spool = pushes.status();
    return Document.of("maintenanceMode", enabled)
        .put("bufferedMessages", spool.pendingRecords())
        .put("bufferHealthy", spool.healthy())
        .put("message", enabled ? PUSH_ON : PUSH_OFF);
  }

  private static Document popState(boolean paused) {
    return Document.of("popMaintenanceMode", paused)
        .put("message", paused ? POP_IS_ON : POP_IS_OFF);
  }

  private Document switchPop(boolean enabled) {
    maintenance.set(Switches.Kind.POP, enabled);
    return Document.of("popMaintenanceMode", enabled).put("message", enabled ? POP_ON : POP_OFF);
  }

  private static boolean enabled(ApiRequest request) {
    var body = request.json();
    var enabled = body.path("enabled");
    request.exchange.ignored.addAll(body.without("enabled"));
    if (!enabled.isBoolean()) {
      throw HttpProblem.badRequest("enabled (boolean) is required");
    }
    return enabled.booleanValue();
  }

  private Document sharedState() {
    return Document.of("enabled", false)
        .put("reason", "single_node_segments_broker")
        .put("maintenance_mode", maintenance.pushSwitch())
        .put("pop_maintenance_mode", maintenance.popPaused());
  }

  private Document requeueFailed() {
    try {
      return Document.of("requeued", pushes.requeueFailed())
          .put("failed", pushes.status().failedFiles());
    } catch (IOException e) {
      throw new HttpProblem(500, "can't requeue the spool's failed records: " + e, "internal");
    }
  }

  private Document buffers() {
    var spool = pushes.status();
    var deferred = Json.object();
    spool.deferredRecords().forEach((tenant, records) -> deferred.put(tenant.toString(), records));
    return Document.of("pending", spool.pendingRecords())
        .put("deferred", deferred)
        .put("failed", spool.failedFiles())
        .put("dbHealthy", engine.databaseResponds())
        .put("worker", 0)
        .put("bytes", spool.bytes())
        .put("failedBytes", spool.failedBytes())
        .put("healthy", spool.healthy());
  }

  /**
   * Queen MQ's brokers poll the database, and wake each other by this call. Here a commit wakes the
   * waiting pops itself, so the call is only validated.
   */
  private static Document notifyPops(ApiRequest request) {
    request.tenant();
    if (request.json().path("queue").stringValue("").isEmpty()) {
      throw HttpProblem.badRequest("queue is required");
    }
    return Document.of("status", "ok");
  }
}
