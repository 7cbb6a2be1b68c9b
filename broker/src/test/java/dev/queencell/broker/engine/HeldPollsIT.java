package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.testsupport.TestDatabase;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Pops without a wait in a group that is polled far more often than messages come. */
@Timeout(120)
class HeldPollsIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  @Test
  void theFirstHeldPollWhoseClientStaysGetsTheNextMessage() throws Exception {
    var polls = new ArrayList<PopTicket>();
    try (var fixture = new EngineFixture(DATABASE, 1 << 20)) {
      fixture.pace = new PaceConfig(1, 0, 600_000);
      fixture.restart();
      fixture.push("q", "a", "first");
      assertEquals(1, fixture.pop("q", 1).size());
      while (polls.size() < 3) {
        for (int i = 0; i < 1_000; i++) {
          polls.add(fixture.engine.pop(EngineFixture.request("q", null, PopRequest.QUEUE_MODE, 1)));
          polls.getLast().allowHold(true);
        }
        // The second call is decided in a pass after that of the last poll.
        fixture.engine.queues(EngineFixture.TENANT);
        fixture.engine.queues(EngineFixture.TENANT);
        polls.removeIf(poll -> poll.result().isDone());
      }

      var left = polls.removeFirst();
      left.allowHold(false);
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
    try (var fixture = new EngineFixture(DATABASE, 1 << 20)) {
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
}
