package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.broker.writer.Simulation;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests pops whose response the broker delays: polls that come far more often than messages, and
 * pops that wait for a fuller batch.
 */
@Timeout(120)
class HeldPopsTest {
  @Test
  void theFirstHeldPollWhoseClientStaysGetsTheNextMessage() throws Exception {
    var polls = new ArrayList<PopTicket>();
    var pace = new PaceConfig(1, 0, 600_000, 0);
    var simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config.with(pace));
    try (var fixture = EngineFixture.on(simulation)) {
      fixture.push("q", "a", "first");
      assertEquals(1, fixture.pop("q", 1).size());
      while (polls.size() < 3) {
        simulation.hold();
        for (int i = 0; i < 1_000; i++) {
          polls.add(fixture.engine.pop(EngineFixture.request("q", null, PopRequest.QUEUE_MODE, 1)));
          polls.getLast().allowHold();
        }
        simulation.release();
        polls.removeIf(poll -> poll.result().isDone());
      }

      var left = polls.removeFirst();
      left.endWait();
      assertEquals(List.of(), left.result().get().claims());
      fixture.push("q", "b", "second");

      assertEquals(
          List.of("second"),
          EngineFixture.texts(EngineFixture.got(polls.removeFirst().result().get())));
    }
    for (var poll : polls) {
      assertEquals(List.of(), poll.result().get().claims());
    }
  }

  @Test
  void aPopWhoseWaitIsOverOnArrivalStillGetsTheBacklog() throws Exception {
    try (var fixture = EngineFixture.simulated(1 << 20)) {
      fixture.push("brief", "a", "there");
      var request =
          PopRequests.plain(
              EngineFixture.TENANT,
              "brief",
              null,
              null,
              null,
              PopRequest.QUEUE_MODE,
              1,
              1,
              false,
              1,
              1,
              false,
              null);

      assertEquals(List.of("there"), EngineFixture.texts(fixture.pop(request)));
    }
  }

  @Test
  void aHoldThatASlowCommitOutlastsEndsWithWhatIsThere() throws Exception {
    try (var cell = EngineFixture.simulated(1 << 20)) {
      var options = Json.object().put("minPopWaitTime", 60_000);
      cell.engine.configure(EngineFixture.TENANT, "held", "", "", options, false);
      cell.push("held", "p", "1");
      var request =
          PopRequests.plain(
              EngineFixture.TENANT,
              "held",
              null,
              null,
              null,
              "g",
              3,
              1,
              false,
              1_000,
              0,
              false,
              null);
      var pop = cell.engine.pop(request).result();
      assertFalse(pop.isDone());

      // The writer sees neither the end of the hold nor that of the wait in time.
      cell.simulation.clock().advance(2_000_000_000L);
      cell.pass(10);

      assertEquals(List.of("1"), EngineFixture.texts(EngineFixture.got(pop.get())));
    }
  }
}
