package dev.queencell.broker.traces;

import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.http.ApiRequest;
import dev.queencell.broker.http.ApiRoutes;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.Page;
import dev.queencell.broker.http.StoredPage;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.json.JsonOut;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.writer.HistoryCalls;
import dev.queencell.platform.HttpProblem;
import java.util.Optional;

/** {@code /api/v1/traces}: clients' notes on their messages. */
public record TraceRoutes(Traces traces, Tenancy tenancy) {
  private static final int BY_NAME_DEFAULT = 100;
  private static final int NAMES_DEFAULT = 50;

  public void register(ApiRoutes routes) {
    routes.post("/api/v1/traces", this::record);
    // Routes are tried in order: the static ones win over the address.
    routes.get("/api/v1/traces/names", this::names);
    routes.get("/api/v1/traces/by-name/{traceName}", this::byName);
    routes.get("/api/v1/traces/{partitionId}/{transactionId}", this::ofMessage);
  }

  private Document record(ApiRequest request) {
    var tenant = request.tenant();
    var trace = TraceBody.parse(request.body());
    boolean isUuid = PartitionId.parse(trace.partitionId()) != null;
    if (!isUuid && !tenancy.isEnabled()) {
      throw new HttpProblem(500, "trace failed: " + AckOutcome.noUuid(trace.partitionId()), null);
    }
    // A partition of another tenant is told like a missing one.
    return Optional.of(trace)
        .filter(_ -> isUuid)
        .flatMap(_ -> new HistoryCalls(traces.calls()).record(tenant, trace, tenancy.isEnabled()))
        .map(id -> Document.success().put("traceId", id).withStatus(201))
        .orElse(Document.failure(404).put("error", "Message not found"));
  }

  private StoredPage ofMessage(ApiRequest request) {
    var transactionId = Slice.utf8(request.path("transactionId"));
    int offset = Math.max(0, request.query().integer("offset", 0));
    return traces.ofMessage(request.tenant(), request.path("partitionId"), transactionId, offset);
  }

  private StoredPage byName(ApiRequest request) {
    var tenant = request.tenant();
    var page = Page.of(request.query(), BY_NAME_DEFAULT);
    return traces.byName(tenant, request.path("traceName"), page);
  }

  private JsonOut names(ApiRequest request) {
    return traces.names(request.tenant(), Page.of(request.query(), NAMES_DEFAULT)).withPayloads();
  }
}
