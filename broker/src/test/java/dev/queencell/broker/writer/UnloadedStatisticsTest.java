package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.HistoryCalls;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the in-memory statistics of unloaded tenants are bounded. */
class UnloadedStatisticsTest {
  private static final UUID LARGE = new UUID(1, 1);
  private static final UUID SMALL = new UUID(1, 2);
  private static final int MANY_QUEUES = 5_001;

  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);

  @BeforeEach
  void start() {
    simulation.skipInvariants();
    simulation.restartWithLedger(256 << 20);
  }

  @AfterEach
  void stop() {
    simulation.close();
  }

  @Test
  void aMinuteCountsFiveThousandUnloadedQueues() {
    pushAndUnload(LARGE, MANY_QUEUES);
    simulation.pass(Duration.ofMinutes(1));

    assertEquals(5_000, simulation.engine().metering().lastMinute().queues().size());
  }

  @Test
  void aChartBeyondItsBoundStartsOverAndLeavesTheNeighboursChartWhole() {
    pushAndUnload(LARGE, MANY_QUEUES);
    pushAndUnload(SMALL, 2);
    sampleMinutes(3);

    assertEquals(List.of(), chart(LARGE));
    assertEquals(List.of(2L, 2L, 2L), chart(SMALL));
  }

  @Test
  void theGapsOfAChartAreDroppedWithTheirSamples() {
    pushAndUnload(SMALL, 1);
    sampleMinutes(1);
    assertEquals(List.of(1L), chart(SMALL));
    simulation.pass(Duration.ofHours(1));
    sampleMinutes(1);

    var chart = new HistoryCalls(simulation.engine().calls()).backlogChart(Scope.of(SMALL));
    assertEquals(List.of(), chart.gaps().stream().filter(gap -> gap.firstSample() == 0).toList());
  }

  private void pushAndUnload(UUID tenant, int queues) {
    var items =
        IntStream.range(0, queues)
            .mapToObj(n -> new PushItem("q" + n, "p", null, null, Slice.utf8("1")));
    simulation.engine().push(tenant, items.toList());
    simulation.unload(tenant);
    simulation.pass(Duration.ofSeconds(1));
    assertFalse(simulation.isResident(tenant));
  }

  private void sampleMinutes(int minutes) {
    for (int i = 0; i < minutes; i++) {
      simulation.pass(Duration.ofMinutes(1));
      HistoryCalls.sampleBacklogs(simulation.engine().calls().term());
    }
  }

  private List<Long> chart(UUID tenant) {
    var chart = new HistoryCalls(simulation.engine().calls()).backlogChart(Scope.of(tenant));
    return List.copyOf(chart.byMinute().values());
  }
}
