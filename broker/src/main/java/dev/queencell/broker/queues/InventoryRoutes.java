package dev.queencell.broker.queues;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.http.ApiRequest;
import dev.queencell.broker.http.ApiRoutes;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.Fields;
import dev.queencell.broker.http.Refusals;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.http.Uuids;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.writer.Queue;
import dev.queencell.broker.writer.Writer;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.HttpProblem;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * {@code /internal/api/inventory}: the queues and stored bytes of many tenants in one call, and
 * whose have changed. A proxy asks, in no tenant's name. Thread-safe.
 */
public final class InventoryRoutes {
  private static final String PATH = "/internal/api/inventory";
  private static final int TENANTS_MAX = 500;
  private static final int UUID_BYTES = 36;

  /** An answer ends behind the tenant that brings it to so many queues and partition names. */
  private static final int ROWS_MAX = 10_000;

  /** A queue with more partitions is listed without their names. */
  private static final int NAMES_MAX = 16;

  private final WriterCalls calls;
  private final InventoryChanges changes;

  public InventoryRoutes(WriterCalls calls) {
    this.calls = calls;
    this.changes = new InventoryChanges(calls);
  }

  public void register(ApiRoutes routes) {
    var cellWide =
        routes.guarded(
            ctx -> {
              var tenancy = routes.tenancy();
              if (!tenancy.isEnabled() || !tenancy.of(ctx).equals(Tenancy.DEFAULT_TENANT)) {
                throw Refusals.notFound("Inventory");
              }
            });
    cellWide.get(PATH + "/changes", request -> changes.since(request.query().text("since")));
    cellWide.post(PATH, this::inventories);
  }

  /** What a tenant stores beside the messages of its queues. On the writer's thread. */
  static long bytesBesideQueues(Writer writer, UUID tenant) {
    var sum = writer.queues.sums.of(tenant);
    long bytes = sum.deadLetterBytes() + sum.traceBytes();
    for (var kind : EntryKey.Kind.values()) {
      bytes += writer.entries.sums.of(tenant, kind).bytes();
    }
    return bytes;
  }

  private Document inventories(ApiRequest request) {
    var body = Fields.of(request.body());
    var tenants =
        body.require("tenants").texts("tenants", TENANTS_MAX, UUID_BYTES).stream()
            .map(InventoryRoutes::tenant)
            .toList();
    int namesMax = body.flagOr(false, "partitionNames") ? NAMES_MAX : -1;
    return Document.of("tenants", calls.onWriter(null, writer -> list(writer, tenants, namesMax)));
  }

  private List<Document> list(Writer writer, List<UUID> tenants, int namesMax) {
    var listed = new ArrayList<Document>();
    long rows = 0;
    for (var tenant : tenants) {
      if (rows >= ROWS_MAX) {
        break;
      }
      var inventory = Document.of("tenant", tenant.toString());
      if (isHere(tenant)) {
        var queues = new ArrayList<Document>();
        for (var queue : writer.directory.queuesOf(tenant)) {
          boolean named = queue.partitions.size() <= namesMax;
          queues.add(row(queue, named));
          rows += 1 + (named ? queue.partitions.size() : 0);
        }
        inventory.put("queues", queues).put("otherBytes", bytesBesideQueues(writer, tenant));
      }
      listed.add(inventory);
    }
    return listed;
  }

  private static Document row(Queue queue, boolean named) {
    return Document.of("name", queue.key.name())
        .put("partitions", queue.partitions.size())
        .put("retainedBytes", queue.retainedBytes())
        .putUnlessNull("partitionNames", named ? List.copyOf(queue.partitions.keySet()) : null);
  }

  /** False for a tenant that moves or has moved: its inventory is another cell's to tell. */
  private boolean isHere(UUID tenant) {
    try {
      calls.requireHere(tenant);
      return true;
    } catch (EngineUnavailableException e) {
      return false;
    }
  }

  private static UUID tenant(String text) {
    var tenant = Uuids.parse(text);
    if (tenant == null) {
      throw HttpProblem.badRequest("tenants takes a list of UUIDs");
    }
    return tenant;
  }
}
