package dev.queencell.broker.entries;

import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Fields;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.maintenance.Switches;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.databind.node.ObjectNode;

/**
 * The operator's calls for key-value state, timers and streams: switches, metrics, and the deletion
 * of a tenant's entries.
 */
public record EntryRoutes(
    EntryStore store, Tenancy tenancy, BodyBudget bodies, Maintenance maintenance)
    implements MeterBinder {
  private static final int BODY_BYTES_MAX = 4 * 1024;

  /** Entries that one call deletes, so that it is answered within seconds. */
  private static final int DELETED_MAX = 5_000;

  /**
   * Timers go first, since they make queues; queries go before the state that their cycles write.
   */
  private static final List<EntryKey.Kind> DELETION_ORDER =
      List.of(EntryKey.Kind.TIMER, EntryKey.Kind.QUERY, EntryKey.Kind.STREAM, EntryKey.Kind.KV);

  private static final Map<String, Switches.Kind> SWITCHES =
      new TreeMap<>(
          Map.of(
              "kv",
              Switches.Kind.KV,
              "timersSchedule",
              Switches.Kind.TIMERS_SCHEDULE,
              "timersFire",
              Switches.Kind.TIMERS_FIRE,
              "streams",
              Switches.Kind.STREAMS));

  public void register(RoutesConfig routes) {
    routes.get("/api/v1/system/kv-timers", ctx -> Answer.send(ctx, 200, switches()));
    routes.post("/api/v1/system/kv-timers", this::setSwitches);
    routes.delete("/api/v1/system/state", this::deleteTenant);
  }

  /** The contract's quota fields tell of grants at the broker; here the proxy holds all grants. */
  private ObjectNode switches() {
    var document = Json.object();
    SWITCHES.forEach((name, kind) -> document.put(name + "Enabled", !maintenance.paused(kind)));
    return document.put("quotaTenants", 0).put("quotaAgeMs", 0).put("quotaHot", false);
  }

  private void setSwitches(Context ctx) throws IOException {
    var pauses = new EnumMap<Switches.Kind, Boolean>(Switches.Kind.class);
    try (var body = bodies.read(ctx, BODY_BYTES_MAX)) {
      var fields = Fields.of(body.bytes());
      SWITCHES.forEach(
          (name, kind) -> {
            if (fields.has(name)) {
              pauses.put(kind, !fields.flagOr(true, name));
            }
          });
    }
    if (pauses.isEmpty()) {
      throw HttpProblem.badRequest("name at least one of " + String.join(", ", SWITCHES.keySet()));
    }
    pauses.forEach(maintenance::set);
    Answer.send(ctx, 200, switches().put("mirrored", true));
  }

  private void deleteTenant(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    long deleted = 0;
    for (var kind : DELETION_ORDER) {
      deleted += store.removeAll(tenant, kind, "", Long.MAX_VALUE, DELETED_MAX - deleted);
    }
    Answer.send(
        ctx,
        200,
        Json.object()
            .put("deleted", deleted)
            .put("complete", deleted < DELETED_MAX && store.bytesOf(tenant) == 0));
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    for (var kind : EntryKey.Kind.values()) {
      Gauge.builder("queencell.entries", () -> store.sum(null, kind).entries())
          .description("Keys, pending timers, queries and state of streams")
          .tag("kind", kind.word())
          .register(registry);
      Gauge.builder("queencell.entries.bytes", () -> store.sum(null, kind).bytes())
          .description("Stored bytes of the entries")
          .tag("kind", kind.word())
          .register(registry);
    }
    Gauge.builder("queencell.entry.cache.bytes", store::cacheBytes)
        .description("Entries in memory")
        .register(registry);
  }
}
