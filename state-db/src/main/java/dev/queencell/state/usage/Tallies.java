package dev.queencell.state.usage;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.usage.Metering.Sample;
import java.sql.SQLException;
import java.time.YearMonth;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Usage figures other than requests and messages: refusals, waiting time, bytes that searches
 * scanned, and stored bytes over time. The first three come as rows of the proxy's usage batches,
 * and are stored apart from the other rows, so that a refusal is not billed as a request.
 */
public final class Tallies {
  private static final String SCANNED = "scanned";
  private static final String WAITED_MS = "waited_ms";
  private static final String REFUSED = "refused_";

  /**
   * The classes of rows that are tallies. Scans are counted in bytes out, the others in requests.
   */
  public static final List<String> CLASSES =
      List.of(
          SCANNED,
          WAITED_MS,
          REFUSED + "requests",
          REFUSED + "messages",
          REFUSED + "bytes",
          REFUSED + "parked_pops",
          REFUSED + "queues",
          REFUSED + "partitions",
          REFUSED + "message_groups",
          REFUSED + "open_messages",
          REFUSED + "retention",
          REFUSED + "storage",
          REFUSED + "size",
          REFUSED + "monthly",
          REFUSED + "share");

  private record Sum(String name, long amount) {}

  private record StorageDay(String day, long byteHours, long peakBytes) {}

  private Tallies() {}

  static void add(Tx tx, List<Sample> tallies) throws SQLException {
    Object[] columns = {
      tallies.stream().map(Sample::clusterId).toList(),
      tallies.stream().map(Sample::minute).toList(),
      tallies.stream().map(Sample::opClass).toList(),
      tallies.stream()
          .map(row -> row.opClass().equals(SCANNED) ? row.bytesOut() : row.reqs())
          .toList()
    };
    tx.change("tallies/add_days", columns);
    tx.change("tallies/add_refusal_minutes", columns);
  }

  /** A cluster's refusals of the last whole minute and the running one, by limit. */
  public static JsonNode recentRefusals(Tx tx, UUID clusterId) throws SQLException {
    return tx.one("tallies/recent_refusals", JsonNode.class, clusterId).orElseThrow();
  }

  /**
   * The tallies of a calendar month (UTC), as fields of an invoice.
   *
   * @param responseBytes of the month's deliveries and reads
   */
  public static ObjectNode ofMonth(Tx tx, UUID clusterId, YearMonth month, long responseBytes)
      throws SQLException {
    var first = month.atDay(1).toString();
    var byLimit = Json.object();
    long refusals = 0;
    long scannedBytes = 0;
    for (var sum : tx.list("tallies/of_month", Sum.class, clusterId, first)) {
      if (sum.name.equals(SCANNED)) {
        scannedBytes = sum.amount;
      } else if (sum.name.startsWith(REFUSED)) {
        refusals += sum.amount;
        byLimit.put(sum.name.substring(REFUSED.length()), sum.amount);
      }
    }
    var days = tx.list("tallies/storage_of_month", StorageDay.class, clusterId, first);
    var fields =
        Json.object().put("bytes_read", responseBytes + scannedBytes).put("refusals", refusals);
    fields.set("refusals_by_limit", byLimit);
    return fields
        .put("stored_byte_hours", days.stream().mapToLong(StorageDay::byteHours).sum())
        .put("stored_bytes_peak", days.stream().mapToLong(StorageDay::peakBytes).max().orElse(0))
        .set("storage_days", Json.snakeCase().valueToTree(days));
  }
}
