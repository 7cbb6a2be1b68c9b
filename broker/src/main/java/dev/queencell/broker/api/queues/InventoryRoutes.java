package dev.queencell.broker.api.queues;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.plan.ScheduledRuns;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.api.http.Uuids;
import dev.queencell.broker.engine.Inventory;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * The routes under {@code /internal/api/inventory}, by which a proxy reads the queues and stored
 * bytes of many tenants in one call, and polls which tenants have changed. The call carries no
 * tenant header. The proxy also sends which tenants' cron schedules are blocked, and gets their run
 * counts for billing. It sends their storage quotas, and learns who is full. Thread-safe.
 */
public final class InventoryRoutes {
  private static final String PATH = "/internal/api/inventory";
  private static final int TENANTS_MAX = 500;
  private static final int UUID_BYTES = 36;

  /** A response ends after the tenant that brings it to this many queues. */
  private static final int ROWS_MAX = 10_000;

  private final WriterCalls calls;
  private final QueueSchedules schedules;
  private final InventoryChanges changes;

  public InventoryRoutes(WriterCalls calls, QueueSchedules schedules) {
    this.schedules = schedules;
    this.calls = calls;
    this.changes = new InventoryChanges(calls);
  }

  public void register(ApiRoutes routes) {
    var cellWide =
        routes.guarded(ctx -> {
          var tenancy = routes.tenancy();
          if (!tenancy.isEnabled() || !tenancy.of(ctx).equals(Tenancy.DEFAULT_TENANT)) {
            throw Refusals.notFound("Inventory");
          }
        });
    cellWide.get(PATH + "/changes", request -> changes.since(request.query().text("since")));
    cellWide.post(PATH, this::inventories);
  }

  private Document inventories(ApiRequest request) {
    var body = Fields.of(request.body());
    var tenants = tenants(body.require("tenants"), "tenants");
    var blocked = Set.copyOf(tenants(body, "blocked"));
    var plans = body.texts("plans", TENANTS_MAX, PlanHeaders.CODE_CHARS_MAX);
    var quotas = quotas(body);
    var found = new QueueCalls(calls).inventories(tenants, ROWS_MAX);
    changes.noteRead(found);
    notePlans(found, plans);
    var listed = found.stream().map(Inventory::tenant).toList();
    var runs = schedules.reconcile(listed, body.has("blocked") ? blocked : null);
    return new Document()
        .rows(
            "tenants",
            found,
            one -> document(one, quotas.get(one.tenant()), runs.get(one.tenant())));
  }

  /** Records the plans' codes, only for tenants with queues, which bounds the broker's memory. */
  private void notePlans(List<Inventory> found, List<String> plans) {
    var codes = new HashMap<UUID, String>();
    for (int i = 0; i < Math.min(found.size(), plans.size()); i++) {
      var inventory = found.get(i);
      if (inventory.queues() != null && !inventory.queues().isEmpty()) {
        codes.put(inventory.tenant(), plans.get(i));
      }
    }
    new GroupCalls(calls).notePlans(codes);
  }

  private static Document document(Inventory inventory, Long quotaBytes, ScheduledRuns runs) {
    var document = Document.of("tenant", inventory.tenant().toString());
    return inventory.queues() == null
        ? document
        : document
            .put("queues", inventory.queues())
            .put("otherBytes", inventory.otherBytes())
            .put("full", quotaBytes != null && inventory.storedBytes() >= quotaBytes)
            .put("holdings", inventory.holdings().toJson())
            .putUnlessNull("scheduledRuns", runs == null ? null : runs.toJson());
  }

  /** The storage quotas of the tenants that have one. */
  private static Map<UUID, Long> quotas(Fields body) {
    var quotas = new HashMap<UUID, Long>();
    for (var quota : body.objects("storageQuotas", TENANTS_MAX)) {
      var tenant = Uuids.parse(quota.text("tenant", UUID_BYTES));
      quotas.put(tenant, quota.require("bytes").countOr(0, "bytes", 0, Long.MAX_VALUE));
    }
    return quotas;
  }

  private static List<UUID> tenants(Fields body, String name) {
    var tenants = body.texts(name, TENANTS_MAX, UUID_BYTES).stream().map(Uuids::parse).toList();
    if (tenants.contains(null)) {
      throw body.wrong(name, "must be a list of UUIDs");
    }
    return tenants;
  }
}
