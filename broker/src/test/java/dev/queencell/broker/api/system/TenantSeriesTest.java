package dev.queencell.broker.api.system;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.broker.engine.Metering.QueueMinute;
import dev.queencell.broker.engine.Metering.TenantCounts;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.storage.QueueCounts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TenantSeriesTest {
  private static final int TENANTS = 2_000;

  private final TenantSeries series = new TenantSeries();
  private final Map<String, TenantCounts> tenants = new HashMap<>();
  private final List<QueueMinute> minute = new ArrayList<>();

  @BeforeEach
  void everyTenantPushesTen() {
    for (int i = 0; i < TENANTS; i++) {
      push(new UUID(1, i), 10);
    }
  }

  @Test
  void aTenantThatBecomesBusyGetsASeriesAndOtherDoesNotFall() {
    var before = pushed();
    assertEquals(TenantSeries.BUSIEST_MAX + 1, before.size());
    assertEquals(10.0 * (TENANTS - TenantSeries.BUSIEST_MAX), before.get("other"));
    var late = new UUID(2, 0);
    push(late, 1_000);
    var after = pushed();
    assertEquals(before.size(), after.size());
    assertEquals(1_000, after.get(late.toString()));
    assertEquals(before.get("other") + 1_000, after.get("other"));
    push(late, 5);
    assertEquals(after.get("other"), pushed().get("other"));
  }

  @Test
  void aQuietTenantGetsASeriesOnlyWithItsFirstDeadLetter() {
    pushed();
    var quiet = new UUID(2, 0);
    var counts = push(quiet, 11);
    assertFalse(pushed().containsKey(quiet.toString()));
    counts.set(QueueCount.DEAD_LETTERS, 1);
    assertEquals(11, pushed().get(quiet.toString()));
  }

  private QueueCounts push(UUID tenant, long messages) {
    tenants.merge(
        tenant.toString(),
        new TenantCounts(0, messages, 0, 0, 0, 0),
        (old, _) -> new TenantCounts(0, old.pushMessages() + messages, 0, 0, 0, 0));
    var counts = new QueueCounts();
    counts.set(QueueCount.PUSH_MESSAGES, messages);
    minute.add(new QueueMinute(tenant, "q", counts));
    return counts;
  }

  private Map<String, Double> pushed() {
    var page = new StringBuilder();
    series.writeChosen(tenants, minute, page);
    return page.toString()
        .lines()
        .filter(line -> line.startsWith("queencell_tenant_push_messages_total"))
        .map(line -> line.split("\"(} )?", -1))
        .collect(Collectors.toMap(parts -> parts[1], parts -> Double.valueOf(parts[2])));
  }
}
