package dev.queencell.proxy.meter;

import dev.queencell.platform.Json;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import tools.jackson.databind.node.ObjectNode;

/**
 * Usage rows that the tenant-state service adds to its billing totals atomically.
 *
 * @param id the key by which the service recognises a batch that is sent again
 */
public record UsageBatch(UUID id, List<UsageRow> rows) {
  /** Splits this batch into one batch per row, with deterministic ids. */
  List<UsageBatch> byRow() {
    return IntStream.range(0, rows.size())
        .mapToObj(row -> new UsageBatch(idOf(row), List.of(rows.get(row))))
        .toList();
  }

  /** The body of {@code POST /api/edge/usage}. */
  ObjectNode json() {
    var body = Json.object().put("batch_id", id.toString());
    var list = body.putArray("rows");
    for (var row : rows) {
      list.addObject()
          .put("cluster_id", row.clusterId().toString())
          .put("minute", row.minute().toString())
          .put("op_class", row.usageClass().wireName())
          .put("reqs", row.requests())
          .put("msgs", row.messages())
          .put("bytes_in", row.bytesIn())
          .put("bytes_out", row.bytesOut());
    }
    return body;
  }

  private UUID idOf(int row) {
    return UUID.nameUUIDFromBytes((id + " row " + row).getBytes(StandardCharsets.UTF_8));
  }
}
