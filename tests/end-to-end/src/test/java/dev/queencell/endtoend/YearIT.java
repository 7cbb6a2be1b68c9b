package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.testsupport.TestDatabase;
import dev.queencell.testsupport.TestSeed;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests table growth over a simulated year. Half of the tenants are idle, and half have a busy
 * queue. Usage is written through the tenant-state service, history through the journal's
 * statement, and both services' own housekeeping ages them. {@code -Dqueencell.year.tenants=200} is
 * the full run.
 *
 * <p>A report covers a minute, an hour or six hours, whichever fills the tables that will hold it
 * at the year's end. A table counts with the largest size that it had in the year.
 */
class YearIT {
  private static final int TENANTS = Integer.getInteger("queencell.year.tenants", 4);

  /** Of a slot of minutes. Between its ends the housekeeping finds nothing but late reports. */
  private static final Duration PERIOD = Duration.ofHours(6);

  /** Between two runs of the housekeeping before the last two days. */
  private static final Duration STEP = TENANTS > 4 ? PERIOD : Duration.ofDays(11);

  /** The year ends just before a slot of the broker's hours expires. */
  private static final Instant END = Instant.EPOCH.plus(Duration.ofDays(23 * 1000 + 90));

  private static final Instant START = END.minus(Duration.ofDays(365));
  private static final Instant HISTORY_HOURS_FROM = END.minus(Duration.ofDays(114));
  private static final Instant USAGE_HOURS_FROM = END.minus(Duration.ofDays(11));
  private static final Instant EACH_MINUTE_FROM = END.minus(Duration.ofDays(2));
  private static final Duration LATE = Duration.ofDays(20);
  private static final int BATCH_ROWS = 4_000;
  private static final long MIB = 1 << 20;

  @RegisterExtension static final TestDatabase BROKER = TestDatabase.empty();
  @RegisterExtension static final TestDatabase STATE = TestDatabase.empty();

  private final long seed = TestSeed.get();
  private final Random random = new Random(seed);
  private final List<String> clusters = new ArrayList<>();
  private final TreeMap<Instant, List<ObjectNode>> lateBatches = new TreeMap<>();

  /** Messages by cluster and day, and pushed ones by queue. */
  private final Map<String, TreeMap<LocalDate, Long>> billed = new HashMap<>();

  private final Map<Long, Long> pushed = new HashMap<>();

  @Test
  @Timeout(3_600)
  void aYearOfTenantsStaysSmallAndItsInvoicesAreExact() throws SQLException {
    System.out.println("seed " + seed);
    try (var cell = new SkippingCell(BROKER, STATE, START)) {
      for (int tenant = 0; tenant < TENANTS; tenant++) {
        clusters.add(cell.addTenant("t" + tenant));
      }
      var empty = cell.bytesByTable();
      var largest = new TreeMap<>(empty);
      for (var now = START; now.isBefore(END); ) {
        var next =
            now.isBefore(EACH_MINUTE_FROM)
                ? earlier(now.plus(STEP), EACH_MINUTE_FROM)
                : now.plus(PERIOD);
        cell.skipTo(next);
        addHistory(cell, now, next);
        addUsage(cell, now, next);
        changeStoredBytes(cell);
        cell.bytesByTable().forEach((table, bytes) -> largest.merge(table, bytes, Math::max));
        if (next.isBefore(END)) {
          cell.keepHouse();
        }
        now = next;
      }
      assertSizes(cell, empty, largest);
      cell.keepHouse();
      assertEquals(pushed, cell.pushedByQueue());
      assertInvoices(cell);
    }
  }

  private static boolean isBusy(int tenant) {
    return tenant % 2 == 1;
  }

  private void addHistory(SkippingCell cell, Instant from, Instant to) throws SQLException {
    for (var time = from; time.isBefore(to); time = time.plus(spacing(time, HISTORY_HOURS_FROM))) {
      var pushes = new HashMap<Long, Long>();
      for (long busy = 1; busy < TENANTS; busy += 2) {
        pushes.put(busy, 1L + random.nextInt(1_000));
        pushed.merge(busy, pushes.get(busy), Long::sum);
      }
      cell.addHistory(time, pushes);
    }
  }

  /** One row comes late, and one batch in ten comes twice. */
  private void addUsage(SkippingCell cell, Instant from, Instant to) {
    var rows = new ArrayList<ObjectNode>();
    for (var time = from; time.isBefore(to); time = time.plus(spacing(time, USAGE_HOURS_FROM))) {
      for (int tenant = 0; tenant < TENANTS; tenant++) {
        long messages = isBusy(tenant) ? 1 + random.nextInt(1_000) : 0;
        rows.add(row(tenant, time, "delivery", messages));
        if (isBusy(tenant)) {
          rows.add(row(tenant, time, "push", messages));
          rows.add(row(tenant, time, "read", 0));
        }
      }
    }
    var late = rows.remove(random.nextInt(rows.size()));
    lateBatches
        .computeIfAbsent(earlier(to.plus(LATE), END), _ -> new ArrayList<>())
        .add(batch(List.of(late)));
    for (int first = 0; first < rows.size(); first += BATCH_ROWS) {
      var batch = batch(rows.subList(first, Math.min(first + BATCH_ROWS, rows.size())));
      cell.report(batch);
      if (random.nextInt(10) == 0) {
        cell.report(batch);
      }
    }
    var due = lateBatches.headMap(to, true);
    due.values().forEach(batches -> batches.forEach(cell::report));
    due.clear();
  }

  private void changeStoredBytes(SkippingCell cell) {
    var stored = Json.object();
    for (int tenant = 1; tenant < TENANTS; tenant += 2) {
      var inventory = stored.withArray("clusters").addObject().put("id", clusters.get(tenant));
      inventory.put("retained_bytes", random.nextInt(1_000_000)).putArray("queues");
    }
    cell.reportInventories(stored);
  }

  private static Duration spacing(Instant time, Instant hoursFrom) {
    if (time.isBefore(hoursFrom)) {
      return PERIOD;
    }
    return time.isBefore(EACH_MINUTE_FROM) ? Duration.ofHours(1) : Duration.ofMinutes(1);
  }

  private static Instant earlier(Instant one, Instant other) {
    return one.isBefore(other) ? one : other;
  }

  private ObjectNode row(int tenant, Instant time, String opClass, long messages) {
    billed
        .computeIfAbsent(clusters.get(tenant), _ -> new TreeMap<>())
        .merge(LocalDate.ofInstant(time, ZoneOffset.UTC), messages, Long::sum);
    return Json.object()
        .put("cluster_id", clusters.get(tenant))
        .put("minute", time.toString())
        .put("op_class", opClass)
        .put("reqs", messages + 2)
        .put("msgs", messages)
        .put("bytes_in", 100 * messages)
        .put("bytes_out", 0);
  }

  private static ObjectNode batch(List<ObjectNode> rows) {
    var batch = Json.object().put("batch_id", UUID.randomUUID().toString());
    batch.putArray("rows").addAll(rows);
    return batch;
  }

  /** The two kinds of tenant share a table's growth by their numbers of rows. */
  private void assertSizes(SkippingCell cell, Map<String, Long> empty, Map<String, Long> largest)
      throws SQLException {
    var waiting = new ArrayList<String>();
    for (int tenant = 0; tenant < TENANTS; tenant += 2) {
      waiting.add(clusters.get(tenant));
    }
    long waitingSum = 0;
    long busySum = 0;
    System.out.printf("%d tenants, KiB of each%n%-28s %8s %8s%n", TENANTS, "", "waiting", "busy");
    for (var table : largest.keySet()) {
      long grown = largest.get(table) - empty.get(table);
      if (grown > 0) {
        double share = cell.shareOfRows(table, waiting);
        long waitingBytes = Math.round(grown * share / waiting.size());
        long busyBytes = Math.round(grown * (1 - share) / (TENANTS - waiting.size()));
        System.out.printf("%-28s %8d %8d%n", table, waitingBytes >> 10, busyBytes >> 10);
        waitingSum += waitingBytes;
        busySum += busyBytes;
      }
    }
    System.out.printf("%-28s %8d %8d%n", "together", waitingSum >> 10, busySum >> 10);
    assertTrue(waitingSum <= MIB, waitingSum + " bytes of a tenant that waits");
    assertTrue(busySum <= 5 * MIB, busySum + " bytes of a busy tenant");
  }

  private void assertInvoices(SkippingCell cell) {
    var months = billed.get(clusters.getFirst()).keySet().stream().map(YearMonth::from).distinct();
    for (var month : months.toList()) {
      var exported = cell.exportedMessages(month);
      for (var cluster : clusters) {
        var days = billed.get(cluster).subMap(month.atDay(1), true, month.atEndOfMonth(), true);
        long messages = days.values().stream().mapToLong(Long::longValue).sum();
        var invoice = cell.invoice(cluster, month);
        var invoiced = new TreeMap<LocalDate, Long>();
        for (var day : invoice.get("days")) {
          invoiced.put(LocalDate.parse(day.get("day").stringValue()), day.get("msgs").longValue());
        }
        assertEquals(days, invoiced);
        assertEquals(messages, invoice.get("msgs").longValue());
        assertEquals(messages, exported.get(cluster));
      }
    }
    System.out.printf("the invoices and exports of %d tenants are exact%n", TENANTS);
  }
}
