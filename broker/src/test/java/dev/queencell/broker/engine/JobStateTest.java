package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.EngineFixture.Got;
import dev.queencell.broker.features.browse.SimulatedJobs;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.Json;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the states of jobs that leave memory or outlive their segments, in a simulation. */
class JobStateTest {
  private static final int HOUR_MS = 3_600_000;

  private final EngineFixture cell = EngineFixture.simulated(1 << 20);
  private SimulatedJobs jobs = new SimulatedJobs(cell.simulation);

  @BeforeEach
  void configure() {
    var options =
        Json.object()
            .put("delivery", "shared")
            .put("leaseTime", 7_200)
            .put("retentionEnabled", true)
            .put("completedRetentionSeconds", 1);
    cell.engine.configure(TENANT, "jobs", null, null, options, false);
  }

  @AfterEach
  void close() {
    cell.close();
  }

  @Test
  void jobsKeepTheirStatesWhenRetentionHasDeletedTheirSegments() throws Exception {
    var ids = List.of("done", "held", "failed", "postponed", "dead");
    ids.forEach(id -> cell.pushWithId("jobs", "p", id, id));
    var later = new PushItem("jobs", "p", null, null, Slice.utf8("\"later\""), null, 7_200, null);
    var generated = cell.engine.push(TENANT, List.of(later)).getFirst().messageId().toString();
    cell.ack(pop(), AckStatus.COMPLETED);
    var _ = pop();
    ackForAnHour(pop(), AckStatus.FAILED);
    ackForAnHour(pop(), AckStatus.POSTPONE);
    var dead = pop();
    cell.ack(dead, AckStatus.DLQ);

    cell.pass(600_000);
    cell.pass(2_000);

    long partitionId = PartitionId.parse(dead.partitionId()).partition();
    assertTrue(cell.simulation.storage.segmentsOf(partitionId).isEmpty());
    assertEquals(
        List.of("unknown", "running #1", "retrying #1", "retrying #0", "dead"),
        ids.stream().map(this::state).toList());
    assertEquals("scheduled", state(generated));
  }

  @Test
  void amongThousandsOfDelayedJobsEachIsFoundAndAMissEndsAtItsBound() throws Exception {
    cell.pushWithId("jobs", "p", "done", "done");
    var done = pop();
    cell.ack(done, AckStatus.COMPLETED);
    var delayed =
        IntStream.range(0, 5_100)
            .mapToObj(i -> Slice.utf8(Integer.toString(i)))
            .map(id -> new PushItem("jobs", "p", id, null, id, null, 7_200, null));
    cell.engine.push(TENANT, delayed.toList());
    cell.pass(600_000);
    cell.pass(2_000);

    long partitionId = PartitionId.parse(done.partitionId()).partition();
    assertTrue(cell.simulation.storage.segmentsOf(partitionId).isEmpty());
    assertEquals("scheduled", state("5099"));
    assertEquals("unknown, incomplete", state("absent"));
  }

  @Test
  void aJobThatDiesWhileItIsLookedUpIsDeadAndNotFinished() throws Exception {
    cell.pushWithId("jobs", "p", "a", "a");
    var job = pop();
    ackForAnHour(job, AckStatus.FAILED);
    cell.pass(60_000);

    jobs = new SimulatedJobs(cell.simulation, () -> cell.ack(job, AckStatus.DLQ, ""));

    assertEquals("dead", state("a"));
  }

  @Test
  void aJobIsNotFinishedWhileTheStartOfANewGroupIsRead() {
    cell.pushWithId("jobs", "p", "a", "a");
    cell.simulation.holdReads(true);
    var _ =
        cell.engine.pop(
            PopRequests.plain(
                TENANT,
                "jobs",
                null,
                null,
                null,
                "g",
                1,
                1,
                false,
                9_000,
                0,
                false,
                Instant.EPOCH));

    assertEquals("waiting", state("a"));
    cell.simulation.holdReads(false);
    assertEquals("running #1", state("a"));
  }

  private Got pop() throws Exception {
    return cell.pop("jobs", 1).getFirst();
  }

  private void ackForAnHour(Got job, AckStatus status) {
    var id = Slice.utf8(job.transactionId());
    var item =
        new AckItem(
            id, job.partitionId(), status, job.leaseId(), null, true, job.offset(), HOUR_MS, null);
    var acked = cell.engine.startAck(TENANT, Grants.ALL, PopRequest.QUEUE_MODE, List.of(item));
    assertTrue(EngineResults.await(acked).getFirst().success());
  }

  private String state(String id) {
    return jobs.state(TENANT, "jobs", "p", id, null);
  }
}
