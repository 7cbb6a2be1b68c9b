package dev.queencell.broker.features.entries;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import tools.jackson.databind.node.ObjectNode;

/**
 * The operator's HTTP routes that pause and resume key-value state, timers and stream processing,
 * and that delete a tenant's data.
 *
 * @param deleteAll deletes all of a tenant, queues included
 * @param deleteRest deletes some of a tenant's message traces and other rows; true when none is
 *     left
 * @param deleteIfNotLoadable deletes the queues of a tenant that can't be loaded into memory
 */
public record EntryRoutes(
    EntryStore store,
    Maintenance maintenance,
    Function<UUID, Document> deleteAll,
    Predicate<UUID> deleteRest,
    Consumer<UUID> deleteIfNotLoadable)
    implements Feature {

  /** The most entries that one call deletes, so that it responds within seconds. */
  private static final int DELETED_MAX = 5_000;

  /**
   * Timers go first, since they make queues and change the totals of schedules; queries go before
   * the state that their cycles write.
   */
  private static final List<EntryKey.Kind> DELETION_ORDER =
      List.of(
          EntryKey.Kind.TIMER,
          EntryKey.Kind.SCHEDULES,
          EntryKey.Kind.QUERY,
          EntryKey.Kind.STREAM,
          EntryKey.Kind.KV,
          EntryKey.Kind.SQS);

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

  @Override
  public void register(ApiRoutes routes) {
    routes.get("/api/v1/system/kv-timers", _ -> switches());
    routes.post("/api/v1/system/kv-timers", this::setSwitches);
    routes.delete("/api/v1/system/state", this::deleteTenant);
  }

  /** The API's quota fields describe grants at the broker; here the proxy enforces all quotas. */
  private ObjectNode switches() {
    var document = Json.object();
    SWITCHES.forEach((name, kind) -> document.put(name + "Enabled", !maintenance.paused(kind)));
    return document.put("quotaTenants", 0).put("quotaAgeMs", 0).put("quotaHot", false);
  }

  private ObjectNode setSwitches(ApiRequest request) {
    var pauses = new EnumMap<Switches.Kind, Boolean>(Switches.Kind.class);
    var fields = request.fields();
    SWITCHES.keySet().stream()
        .filter(fields::has)
        .forEach(name -> pauses.put(SWITCHES.get(name), !fields.flagOr(true, name)));
    if (pauses.isEmpty()) {
      throw HttpProblem.badRequest("name at least one of " + String.join(", ", SWITCHES.keySet()));
    }
    pauses.forEach(maintenance::set);
    return switches().put("mirrored", true);
  }

  private Document deleteTenant(ApiRequest request) {
    var tenant = request.tenant();
    if (request.query().flag("all")) {
      return deleteAll.apply(tenant);
    }
    if (request.query().flag("force")) {
      deleteIfNotLoadable.accept(tenant);
    }
    long deleted = 0;
    for (var kind : DELETION_ORDER) {
      deleted += store.removeAll(tenant, kind, "", Long.MAX_VALUE, DELETED_MAX - deleted);
    }
    boolean restGone = deleted < DELETED_MAX && deleteRest.test(tenant);
    return Document.of("deleted", deleted).put("complete", restGone && store.bytesOf(tenant) == 0);
  }
}
