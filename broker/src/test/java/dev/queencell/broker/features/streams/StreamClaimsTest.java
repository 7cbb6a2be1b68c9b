package dev.queencell.broker.features.streams;

import static dev.queencell.broker.features.streams.SimulatedStream.GROUP;
import static dev.queencell.broker.features.streams.SimulatedStream.LEASE_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.writer.Simulation;
import dev.queencell.platform.HttpProblem;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the rules of stream claims, the leases without messages. */
class StreamClaimsTest {
  private final Simulation simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config);

  /** Under these options, an expiry that counted would use up the only retry. */
  private final SimulatedStream stream =
      new SimulatedStream(simulation, UUID.randomUUID(), QueueCaps.NONE)
          .register("'retryLimit':1,'retryLimitCounts':'deliveries'");

  private final UUID partition = withOpenWindow("p");

  @AfterEach
  void close() {
    simulation.close();
  }

  private UUID withOpenWindow(String name) {
    stream.push("events", name, "1");
    var handle = pop().getFirst().handle();
    assertTrue(stream.add(handle.partitionId(), handle.leaseId().toString(), "1").join());
    return handle.partitionId();
  }

  private List<Received> pop() {
    return stream.pop("events", GROUP, 9).join();
  }

  private List<String> statuses(String group, UUID... partitions) {
    return stream.claim(group, List.of(partitions)).join().findValuesAsString("status");
  }

  private String claimed() {
    var claim = stream.claim(GROUP, List.of(partition)).join();
    assertEquals(List.of("claimed"), claim.findValuesAsString("status"));
    return claim.get("lease_id").asString();
  }

  @Test
  void aClaimHoldsOffOtherClaimsAndPopsUntilItsCycle() {
    var leaseId = claimed();
    stream.push("events", "p", "2");
    assertEquals(List.of("busy"), statuses(GROUP, partition));
    assertEquals(List.of(), pop());

    assertTrue(stream.close(partition, leaseId, "1").join());
    assertFalse(stream.close(partition, leaseId, "1").join());

    assertEquals(List.of("backlog"), statuses(GROUP, partition));
    assertEquals("2", pop().getFirst().payload().text());
    assertEquals(List.of("busy"), statuses(GROUP, partition));
  }

  @Test
  void anExpiredClaimCommitsNothingAndCostsTheNextMessageNothing() {
    var leaseId = claimed();
    stream.push("events", "p", "2");
    simulation.passBeyond(LEASE_SECONDS);

    assertFalse(stream.close(partition, leaseId, "1").join());
    var next = pop();
    assertEquals(List.of("2"), next.stream().map(one -> one.payload().text()).toList());
    assertEquals(1, next.getFirst().deliveries());
    simulation.passBeyond(LEASE_SECONDS);
    assertEquals(List.of(2), pop().stream().map(Received::deliveries).toList());
  }

  @Test
  void aClaimFixesNoStartOfAGroupAndReachesNoOtherQueue() {
    stream.push("other", "p", "1");
    var foreign = stream.pop("other", "late", 1).join().getFirst().handle().partitionId();

    assertEquals(
        List.of("backlog", "missing", "missing"),
        statuses("late", partition, foreign, UUID.randomUUID()));
    assertEquals(1, stream.pop("events", "late", 9).join().size());
  }

  @Test
  void aClaimSurvivesUnloadingAndACleanStopButNotACrash() {
    var leaseId = claimed();
    simulation.unload(stream.tenant());
    assertFalse(simulation.isResident(stream.tenant()));
    simulation.restart();
    assertTrue(stream.close(partition, leaseId, "1").join());

    leaseId = claimed();
    simulation.kill();
    assertFalse(stream.close(partition, leaseId, "").join());
    claimed();
  }

  @Test
  void aClaimKeepsItsPartitionInMemoryOnlyWhileItLasts() {
    simulation.restartPagingOutAtOnce(true);
    var leaseId = claimed();
    simulation.pass(Duration.ofSeconds(LEASE_SECONDS - 1));
    assertEquals(0, simulation.pagedOutPartitions());
    assertTrue(stream.add(partition, leaseId, "1").join());
    simulation.passBeyond(LEASE_SECONDS);
    assertEquals(1, simulation.pagedOutPartitions());

    claimed();
    simulation.passBeyond(2 * LEASE_SECONDS);
    assertEquals(1, simulation.pagedOutPartitions());
  }

  @Test
  void aFullTenantStoresTheOutputOfAnEventButNotThatOfAClaim() {
    var caps = QueueCaps.of(Map.of(PlanHeaders.RETAINED_BYTES_MAX, "1")::get);
    var full = new SimulatedStream(simulation, stream.tenant(), caps);
    var leaseId = claimed();

    var refusal = full.close(partition, leaseId, "1").exceptionNow();

    assertEquals("storage_quota_exceeded", assertInstanceOf(HttpProblem.class, refusal).code());
    assertTrue(full.add(partition, leaseId, "1").join());
    stream.push("events", "p", "2");
    assertTrue(full.close(partition, pop().getFirst().handle().leaseId().toString(), "1 2").join());
  }

  @Test
  void partitionsAreBusyOnceClaimsHaveOverdrawnTheMemory() {
    simulation.restartWith(Simulation.LARGE_SIZES);
    var many = IntStream.range(0, 450).mapToObj(i -> withOpenWindow("p" + i)).toArray(UUID[]::new);
    simulation.restartWithLedger(200_000);

    assertFalse(statuses(GROUP, many).contains("busy"));
    assertEquals(List.of("busy"), statuses(GROUP, partition));
    simulation.passBeyond(LEASE_SECONDS);
    claimed();
  }
}
