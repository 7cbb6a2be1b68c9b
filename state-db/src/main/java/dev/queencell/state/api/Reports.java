package dev.queencell.state.api;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.EmailAddress;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import dev.queencell.state.usage.Metering;
import dev.queencell.state.usage.Tallies;
import io.javalin.http.Context;
import java.sql.SQLException;
import java.time.YearMonth;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/** Builds the usage and audit-trail responses that the control plane and the console share. */
public final class Reports {
  private static final int HOURS_MAX = 168;
  private static final int MINUTES_MAX = HOURS_MAX * 60 * Metering.OP_CLASSES.size();
  private static final int AUDIT_ROWS_DEFAULT = 50;
  private static final int AUDIT_ROWS_MAX = 200;

  /** The usage classes whose responses return stored data. */
  private static final Set<String> READING = Set.of("delivery", "read");

  private Reports() {}

  /** The minutes of the last {@code hours} in which a cluster had any use; old ones by the hour. */
  public static ObjectNode minutes(
      TransactionRunner transactions, Context ctx, UUID clusterId, int hoursDefault) {
    int hours = Field.query(ctx, "hours").count(hoursDefault, HOURS_MAX);
    return JsonResponses.of(
            "rows", transactions.rows("usage/minutes_of_cluster", clusterId, hours, MINUTES_MAX))
        .putPOJO(
            "refusals",
            transactions.rows("tallies/refusals_of_cluster", clusterId, hours, MINUTES_MAX));
  }

  /**
   * A calendar month (UTC) of a cluster, for an invoice: its messages, and all counts by class and
   * by day. Reads sums of days, never minutes.
   */
  public static ObjectNode month(Tx tx, UUID clusterId, YearMonth month) throws SQLException {
    var first = month.atDay(1).toString();
    var classes = new ArrayList<ObjectNode>();
    var days = new ArrayList<ObjectNode>();
    for (var sums : tx.list("usage/month", ObjectNode.class, clusterId, first)) {
      boolean isDay = sums.hasNonNull("day");
      sums.remove(isDay ? "op_class" : "day");
      (isDay ? days : classes).add(sums);
    }
    long responseBytes =
        classes.stream()
            .filter(row -> READING.contains(row.get("op_class").stringValue()))
            .mapToLong(row -> row.get("bytes_out").longValue())
            .sum();
    var invoice = Json.object().put("msgs", tx.number("usage/month_msgs", clusterId, first));
    invoice.putArray("classes").addAll(classes);
    return invoice
        .putPOJO("days", days)
        .setAll(Tallies.ofMonth(tx, clusterId, month, responseBytes));
  }

  /**
   * The page of the audit trail that {@code tenant_id}, {@code rows} and {@code before} select:
   * newest first, with names beside ids. Without a cluster the page covers all clusters and cells.
   */
  public static ObjectNode audit(TransactionRunner transactions, Context ctx, UUID clusterId) {
    var tenantId = Field.query(ctx, "tenant_id").uuid();
    var before = Field.query(ctx, "before").uuid();
    int rows = Field.query(ctx, "rows").count(AUDIT_ROWS_DEFAULT, AUDIT_ROWS_MAX);
    var found = transactions.rows("ledger/trail", tenantId, clusterId, before, rows + 1);
    boolean more = found.size() > rows;
    return JsonResponses.of("operations", more ? found.subList(0, rows) : found)
        .set("next_before", more ? found.get(rows - 1).get("id") : null);
  }

  /** The tenants in which a searched text is the address of an account; none for null. */
  public static List<UUID> tenantsOfAddress(TransactionRunner transactions, String search) {
    return search == null || !search.contains("@")
        ? List.of()
        : transactions.list(
            "contacts/tenants_of_address",
            UUID.class,
            EmailAddress.spellings(Field.lowerCase(search)));
  }
}
