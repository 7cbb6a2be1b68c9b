package dev.queencell.proxy.features.targets;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.api.targets.DueTarget;
import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.proxy.egress.EgressPolicy;
import dev.queencell.proxy.egress.Endpoints;
import dev.queencell.proxy.egress.TestEndpoint;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ConsentTest {
  private final TestEndpoint endpoint = new TestEndpoint(null);
  private final Endpoints endpoints =
      new Endpoints(new EgressPolicy(EgressPolicy.Mode.TRUSTED, null, null), 8);
  private final Consent consent = new Consent(endpoints, () -> this.now);
  private Instant now = Instant.EPOCH;

  @AfterEach
  void close() throws IOException {
    endpoints.close();
    endpoint.close();
  }

  private Outcome ask(int tenant) {
    var secrets = List.of("whsec_" + "A".repeat(32));
    var target =
        new DueTarget(
            new UUID(0, tenant), "q", 1, 1, endpoint.url("/"), secrets, Map.of(), 60, false);
    return consent.ask(target).map(CallVerdict::outcome).orElse(Outcome.NONE);
  }

  @Test
  void aTenantHasTenUnansweredChallengesInAMinute() {
    for (int i = 0; i < 10; i++) {
      assertEquals(Outcome.NO_CONSENT, ask(1));
    }
    now = now.plusSeconds(59);
    assertEquals(Outcome.NONE, ask(1));
    assertEquals(10, endpoint.calls().size());
    assertEquals(Outcome.NO_CONSENT, ask(2));
    now = now.plusSeconds(2);
    assertEquals(Outcome.NO_CONSENT, ask(1));
  }

  @Test
  void answeredChallengesDoNotCount() {
    respond(204);
    for (int i = 0; i < 12; i++) {
      assertEquals(Outcome.CONSENTED, ask(1));
    }
  }

  @Test
  void anEchoWithAnErrorIsNoConsent() {
    respond(404);
    assertEquals(Outcome.NO_CONSENT, ask(1));
    respond(410);
    assertEquals(Outcome.GONE, ask(1));
  }

  private void respond(int status) {
    endpoint.handle((call, out) ->
        out.write(
            TestEndpoint.response(
                status, "", "queen-challenge: " + call.header("queen-challenge"))));
  }
}
