package dev.queencell.state.features.watch;

import dev.queencell.platform.sql.Tx;
import dev.queencell.state.features.watch.Backlogs.Sample;
import dev.queencell.state.features.watch.Backlogs.Sum;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads one page of the operator's overview of all clusters (tenants' sets of queues). One SQL
 * statement searches, sorts and pages it, at a cost for each tenant that it reads. Most stored
 * tenants are idle, so the views that the console polls first select the few tenants that can be on
 * the page. The result is the same as from all tenants. An instance serves one transaction.
 */
public final class Standings {
  /**
   * What the operator asks for.
   *
   * @param search null for none
   * @param ofAddress the tenants of the email address in {@code search}
   * @param sort one of {@link #sorts}
   * @param status of the tenant or of the cluster; null for any
   * @param idleDays 0 for any
   */
  public record Query(
      String search,
      List<UUID> ofAddress,
      String sort,
      boolean descends,
      boolean troubled,
      String status,
      long idleDays,
      int rows,
      long offset) {}

  /** The rows of a page, and the number of rows on all pages; 0 beyond the last page. */
  public record Page(List<ObjectNode> rows, long total) {}

  /** A request costs about as much CPU as 4 KiB. */
  private static final int REQUEST_BYTES = 4096;

  private static final String LOAD = "bytes_per_sec + " + REQUEST_BYTES + " * reqs_per_sec";

  /** The SQL of each order; nothing of a request gets into the statement's text. */
  private static final Map<String, List<String>> ORDERS =
      Map.ofEntries(
          Map.entry(
              "trouble",
              List.of("push_block IS NOT NULL", "troubled_groups", "refusals", "dead_letters")),
          Map.entry("load", List.of(LOAD, "wait_ms", "backlog", "retained_bytes")),
          Map.entry("tenant", List.of("tenant")),
          Map.entry("cluster", List.of("cluster")),
          Map.entry("idle_days", List.of("idle_days")),
          Map.entry("plan_code", List.of("plan_code")),
          Map.entry("backlog", List.of("backlog")),
          Map.entry("msgs_per_sec", List.of("msgs_per_sec")),
          Map.entry("reqs_per_sec", List.of("reqs_per_sec")),
          Map.entry("bytes_per_sec", List.of("bytes_per_sec")),
          Map.entry("wait_ms", List.of("wait_ms")),
          Map.entry("dead_letters", List.of("dead_letters")),
          Map.entry("refusals", List.of("refusals")),
          Map.entry("retained_bytes", List.of("retained_bytes")));

  /** A page that ends further down is read from all tenants. */
  private static final long SELECTED_ROWS_MAX = 2_000;

  private final Tx tx;
  private final Query query;
  private final List<String> sampledCells;

  /** One sum for each namespace; during a move two cells have the same one. */
  private final Map<UUID, Sum> sums = new HashMap<>();

  public Standings(Tx tx, Query query, List<Sample> samples) {
    this.tx = tx;
    this.query = query;
    sampledCells = samples.stream().map(Sample::cell).toList();
    samples.forEach(sample -> sample.sums().forEach(sum -> sums.put(sum.tenant(), sum)));
  }

  /** The names of the orders. */
  public static List<String> sorts() {
    return ORDERS.keySet().stream().sorted().toList();
  }

  public Page read() throws SQLException {
    tx.change("standings/plan_anew");
    if (query.troubled()) {
      return pageOf(troubledTenants());
    }
    var rows = topRows();
    return rows.isPresent()
        ? new Page(rows.get(), tx.number("standings/count"))
        : page(null, List.copyOf(sums.values()));
  }

  /** A full page that is known without reading all tenants. */
  private Optional<List<ObjectNode>> topRows() throws SQLException {
    long end = query.offset() + query.rows();
    boolean isFiltered = query.search() != null || query.status() != null || query.idleDays() > 0;
    if (isFiltered || !query.descends() || end > SELECTED_ROWS_MAX) {
      return Optional.empty();
    }
    return switch (query.sort()) {
      case "trouble" -> {
        // Rows without trouble go by name, those with a broker's sums before the others.
        var tenants = new ArrayList<>(troubledTenants());
        tenants.addAll(tx.list("standings/first_tenants", UUID.class, sampledCells, end));
        yield fullPageOf(tenants);
      }
      // A row without load may belong behind an idle tenant that stores more.
      case "load" ->
          fullPageOf(tx.list("standings/busy_tenants", UUID.class, end, REQUEST_BYTES))
              .filter(rows -> hasLoad(rows.getLast()));
      default -> Optional.empty();
    };
  }

  private static boolean hasLoad(ObjectNode row) {
    return row.get("bytes_per_sec").doubleValue() > 0 || row.get("reqs_per_sec").doubleValue() > 0;
  }

  private List<UUID> troubledTenants() throws SQLException {
    var atBrokers =
        sums.values().stream().filter(sum -> sum.troubledGroups() > 0 || sum.deadLetters() > 0);
    return tx.list("standings/troubled_tenants", UUID.class, atBrokers.map(Sum::tenant).toList());
  }

  private Optional<List<ObjectNode>> fullPageOf(List<UUID> tenants) throws SQLException {
    return Optional.of(pageOf(tenants).rows()).filter(rows -> rows.size() == query.rows());
  }

  private Page pageOf(List<UUID> tenants) throws SQLException {
    var namespaces = tx.list("standings/namespaces", UUID.class, tenants);
    return page(tenants, namespaces.stream().filter(sums::containsKey).map(sums::get).toList());
  }

  /**
   * @param tenants null for all
   */
  private Page page(List<UUID> tenants, List<Sum> theirSums) throws SQLException {
    var rows =
        tx.onTables(order())
            .list(
                "standings/page",
                ObjectNode.class,
                theirSums.stream().map(Sum::tenant).toList(),
                theirSums.stream().map(Sum::backlog).toList(),
                theirSums.stream().map(Sum::deadLetters).toList(),
                theirSums.stream().map(Sum::troubledGroups).toList(),
                sampledCells,
                query.search(),
                query.troubled(),
                query.rows(),
                query.offset(),
                query.idleDays(),
                query.ofAddress(),
                tenants,
                query.status());
    long total = rows.isEmpty() ? 0 : rows.getFirst().get("total").longValue();
    rows.forEach(row -> row.remove("total"));
    return new Page(rows, total);
  }

  /** Unknown values come last in both directions. */
  private String order() {
    var direction = query.descends() ? " DESC" : " ASC";
    return ORDERS.get(query.sort()).stream()
        .map(column -> column + direction + " NULLS LAST")
        .collect(Collectors.joining(", "));
  }
}
