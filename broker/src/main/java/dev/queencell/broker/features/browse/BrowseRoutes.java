package dev.queencell.broker.features.browse;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.StoredPage;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.LogCalls;
import java.util.Optional;

/**
 * The HTTP routes under {@code GET /api/v1/messages}, which list and show stored messages without
 * consuming them.
 */
public record BrowseRoutes(WriterCalls calls, PayloadCipher cipher) implements Feature {
  @Override
  public void register(ApiRoutes routes) {
    routes.get("/api/v1/messages", this::list);
    routes.get("/api/v1/messages/{partitionId}/{transactionId}", this::one);
  }

  private StoredPage list(ApiRequest request) {
    var browser =
        new MessageBrowser(calls, cipher, request.tenant(), request.query(), request.pageBytes());
    if (browser.search.readsSegments()) {
      request.hold(calls.shares().pace.beginLongSteps(request.tenant()));
    }
    var page = browser.list();
    meter(request, browser.search.readBytes());
    return page;
  }

  /** Reports the bytes that a search has read; the proxy adds them to the tenant's usage. */
  static void meter(ApiRequest request, long scannedBytes) {
    if (scannedBytes > 0) {
      request.ctx.header(InternalHeader.SCANNED_BYTES.field, Long.toString(scannedBytes));
    }
  }

  private JsonOut one(ApiRequest request) {
    var tenant = request.tenant();
    var key = TransactionKey.of(Slice.utf8(request.transactionId()));
    long lastOffset = lastOffset(request.query().text("offset"));
    return Optional.ofNullable(PartitionId.parse(request.path("partitionId")))
        .flatMap(id -> new LogCalls(calls).partition(tenant, id))
        .map(found -> new MessageLookup(calls, cipher, tenant, found.partition(), found.readers()))
        .flatMap(lookup -> lookup.find(key, lastOffset))
        .orElseThrow(() -> Refusals.notFound("Message"))
        .withPayloads();
  }

  /** Where the search begins; a known offset finds a message however old it is. */
  private static long lastOffset(String text) {
    return text != null && text.matches("[0-9]{1,18}") ? Long.parseLong(text) : Long.MAX_VALUE;
  }
}
