package dev.queencell.broker.features.fetch;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.LongPoll;
import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.engine.LogView;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.share.HeapPlan.Part;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.LogCalls;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import tools.jackson.databind.node.ObjectNode;

/**
 * The HTTP routes that read messages by offset (fetch), without leases or consumer groups. A fetch
 * that finds nothing waits in a {@link LongPoll} until new messages wake it, it times out, or its
 * client disconnects.
 */
public final class FetchRoutes implements Feature {

  private static final int RESPONSE_BYTES_MIN = 16 * 1024;
  private static final int LIST_BYTES_MAX = 16 * 1024 * 1024;
  private static final int LIST_ROW_BYTES = 512;

  /** A waiting fetch holds its connection and thread, its body, and a watch for each entry. */
  private static final int WAIT_BYTES = 16 * 1024;

  private static final int WAIT_ENTRY_BYTES = 512;

  private final WriterCalls calls;
  private final Maintenance maintenance;
  private final PayloadCipher cipher;
  private final ChangedPartitions changed;

  private final TenantShares waits;
  private final LongAdder requests;
  private final LongAdder records;
  private final LongAdder waiting = new LongAdder();

  public FetchRoutes(
      WriterCalls calls, Maintenance maintenance, PayloadCipher cipher, Meters meters) {
    this.calls = calls;
    this.maintenance = maintenance;
    this.cipher = cipher;
    this.changed = new ChangedPartitions(new LogCalls(calls));
    waits = new TenantShares(calls.shares().budget(Part.FETCH_WAITS), "too many waiting fetches");
    requests = meters.adder("queencell.fetch.requests", "Fetches served");
    records = meters.adder("queencell.fetch.records", "Records fetched");
    meters.gauge("queencell.fetch.waiting", "Fetches waiting in a long poll", waiting::sum);
    meters.budget("fetch_wait_bytes", waits::use);
  }

  @Override
  public void register(ApiRoutes routes) {
    routes.post("/api/v1/fetch", this::fetch);
    routes.post("/api/v1/partitions/changed", this::changed);
  }

  private JsonOut fetch(ApiRequest request) {
    var tenant = request.tenant();
    var fetch = request.body(body -> FetchRequest.read(body, request.exchange.ignored));
    var views = awaitViews(request, tenant, fetch);
    return views.stream().allMatch(LogView::isAtEnd)
        ? write(request, fetch, views)
        : request.withListingPermit(() -> write(request, fetch, views));
  }

  /**
   * One record may be far larger than the reserved bytes. So records are read under a permit, and
   * their size counts against the tenant's budget before its next fetch reserves any.
   */
  private JsonOut write(ApiRequest request, FetchRequest fetch, List<LogView> views) {
    int bytesMin = Math.min(RESPONSE_BYTES_MIN, fetch.bytesMax());
    var share = request.reserve(bytesMin, fetch.bytesMax());
    var response = new FetchResponse(calls, cipher, request.tenant(), share.bytes());
    var json = response.write(views);
    share.resize(json.buffer().length);

    requests.increment();
    records.add(response.records());
    return json;
  }

  private List<LogView> awaitViews(ApiRequest request, UUID tenant, FetchRequest fetch) {
    long waitBytes =
        WAIT_BYTES + 2L * fetch.bodyBytes() + (long) WAIT_ENTRY_BYTES * fetch.entries().size();
    // The proxy forbids the wait of a fetch beyond its tenant's limit on long polls.
    long waitMs = "false".equals(request.query().text("wait")) ? 0 : fetch.waitMs();
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
    while (true) {
      refuseWhilePaused();
      boolean mayWait = deadlineNanos - System.nanoTime() > 0;
      var woken = new CompletableFuture<Void>();
      try {
        var views =
            new LogCalls(calls)
                .views(tenant, fetch.entries(), fetch.bytesMax(), mayWait ? woken : null);
        if (!mayWait || !views.stream().allMatch(LogView::isAtEnd)) {
          return views;
        }
        try (var _ = waits.take(tenant, waitBytes, waitBytes)) {
          if (!sleep(request, woken, deadlineNanos)) {
            return views;
          }
        }
      } finally {
        woken.complete(null);
      }
    }
  }

  /** True when the writer woke the fetch. */
  private boolean sleep(ApiRequest request, CompletableFuture<Void> woken, long deadlineNanos) {
    waiting.increment();
    try {
      return LongPoll.sleep(request.exchange, woken, deadlineNanos - System.nanoTime())
          && woken.isDone();
    } finally {
      waiting.decrement();
    }
  }

  private void refuseWhilePaused() {
    maintenance.refuseIfPaused(Switches.Kind.FETCH, "reading by offset");
  }

  private ObjectNode changed(ApiRequest request) {
    refuseWhilePaused();
    var tenant = request.tenant();
    var _ = request.body();
    var share = request.reserve(RESPONSE_BYTES_MIN, LIST_BYTES_MAX);
    return changed.response(tenant, request.fields(), (int) (share.bytes() / LIST_ROW_BYTES));
  }
}
