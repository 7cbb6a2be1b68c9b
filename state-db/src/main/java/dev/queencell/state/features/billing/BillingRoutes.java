package dev.queencell.state.features.billing;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.platform.sql.Tx;
import dev.queencell.state.api.Reports;
import dev.queencell.state.control.EmailAddress;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.sql.SQLException;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The billing routes. {@code /api/cp/usage} exports one month's usage of all clusters (tenants'
 * sets of queues), deleted ones too, as pages of one CSV file, with the numbers of each cluster's
 * invoice. {@code /api/cp/records} returns the tenants' billing contacts, and the terms of service
 * that they accepted.
 */
public record BillingRoutes(TransactionRunner transactions) {
  private static final int PAGE_ROWS = 200;
  private static final UUID BEFORE_ALL = new UUID(0, 0);
  private static final List<String> SUMS = List.of("reqs", "bytes_in", "bytes_out");
  private static final List<String> COLUMNS =
      List.of(
          "month",
          "tenant",
          "tenant_name",
          "cluster",
          "cluster_id",
          "plan",
          "deleted_at",
          "msgs",
          "reqs",
          "bytes_in",
          "bytes_out",
          "bytes_read",
          "refusals",
          "stored_byte_hours",
          "stored_bytes_peak",
          "billing_contacts",
          "plan_days");

  /**
   * The start of what a spreadsheet runs as a formula. Where the list separator is a semicolon, a
   * cell also begins behind each semicolon.
   */
  private static final Pattern FORMULA =
      Pattern.compile("(?U)((?:^|[;\\t\\r\\n])[\\s\"]*)([=+\\-@＝＋－＠])");

  public void addTo(RoutesConfig routes) {
    routes.get("/api/cp/usage", json(this::page));
    routes.get("/api/cp/records", json(this::records));
  }

  private Object page(Context ctx) {
    var month = Field.query(ctx, "month").or(YearMonth.now(ZoneOffset.UTC).toString()).month();
    var after = Field.query(ctx, "after").uuid();
    int rows = Field.query(ctx, "rows").count(PAGE_ROWS, PAGE_ROWS);
    var clusters =
        transactions.rows(
            "billing/clusters_of_month",
            month.atDay(1).toString(),
            after == null ? BEFORE_ALL : after,
            rows);
    var csv = new StringBuilder(after == null ? line(COLUMNS.stream()) : "");
    for (var cluster : clusters) {
      var row = transactions.read(tx -> withUsage(tx, cluster, month));
      csv.append(
          line(COLUMNS.stream().map(name -> row.hasNonNull(name) ? row.get(name).asString() : "")));
    }
    return JsonResponses.of("csv", csv.toString())
        .set("next_after", clusters.size() == rows ? clusters.getLast().get("cluster_id") : null);
  }

  private static ObjectNode withUsage(Tx tx, ObjectNode cluster, YearMonth month)
      throws SQLException {
    var id = UUID.fromString(cluster.get("cluster_id").stringValue());
    var row = Reports.month(tx, id, month).put("month", month.toString());
    var classes = row.get("classes");
    for (var name : SUMS) {
      row.put(name, classes.valueStream().mapToLong(counts -> counts.get(name).longValue()).sum());
    }
    return row.setAll(cluster).put("billing_contacts", String.join(" ", contacts(tx, cluster)));
  }

  private Object records(Context ctx) {
    var wanted = Field.query(ctx, "of").require("an email address or a tenant's slug");
    var names =
        wanted.anyText().contains("@")
            ? EmailAddress.spellings(wanted.email())
            : List.of(wanted.slug());
    var records =
        transactions.rows(
            "billing/records",
            names,
            Reports.tenantsOfAddress(transactions, names.getFirst()),
            PAGE_ROWS);
    records.forEach(
        row -> row.putPOJO("billing_contacts", transactions.read(tx -> contacts(tx, row))));
    return JsonResponses.of("records", records);
  }

  /** The present admins of a row's tenant, or those at its deletion. */
  private static List<String> contacts(Tx tx, ObjectNode row) throws SQLException {
    return row.hasNonNull("tenant_id")
        ? tx.list("contacts/of_tenant", String.class, row.get("tenant_id").stringValue(), null)
        : row.get("billing_contacts").valueStream().map(JsonNode::stringValue).toList();
  }

  private static String line(Stream<String> cells) {
    return cells.map(BillingRoutes::cell).collect(Collectors.joining(",", "", "\r\n"));
  }

  /** A leading apostrophe makes a spreadsheet treat a formula as text. */
  private static String cell(String value) {
    var text = FORMULA.matcher(value).replaceAll("$1'$2");
    return text.matches("[\\w:-]*") ? text : '"' + text.replace("\"", "\"\"") + '"';
  }
}
