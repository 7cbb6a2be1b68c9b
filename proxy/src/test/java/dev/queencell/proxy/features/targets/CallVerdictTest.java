package dev.queencell.proxy.features.targets;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.api.targets.DueTarget;
import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.proxy.egress.EgressPolicy;
import dev.queencell.proxy.egress.Endpoints;
import dev.queencell.proxy.egress.TestEndpoint;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CallVerdictTest {
  private final TestEndpoint endpoint = new TestEndpoint(null);
  private final Endpoints endpoints =
      new Endpoints(new EgressPolicy(EgressPolicy.Mode.TRUSTED, null, null), 8);
  private final DueTarget target =
      new DueTarget(
          new UUID(0, 1),
          "q",
          1,
          1,
          endpoint.url("/?code=ab%2Fcd+ef%3D%3D"),
          List.of("whsec_" + "A/".repeat(16)),
          Map.of("Authorization", "Bearer 100%/mine"),
          60,
          true);

  @AfterEach
  void close() throws IOException {
    endpoints.close();
    endpoint.close();
  }

  private CallVerdict call() {
    var url = URI.create(target.url());
    var result =
        endpoints.post(new Endpoints.Request("a", url, Map.of(), Endpoints.Body.of(""), 60_000));
    return CallVerdict.of(result, target, Instant.EPOCH);
  }

  @Test
  void aConnectionThatEndsWithoutAResponseCountsAsABadGateway() {
    endpoint.handle((_, out) -> out.close());
    var verdict = call();
    assertEquals(Outcome.GATEWAY, verdict.outcome());
    assertEquals(CallVerdict.Fate.FAILED, verdict.fate());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ab%2Fcd+ef%3D%3D", "ab/cd+ef==", "ab/cd ef==", "ab\\/cd ef==", "100%\\/mine"})
  void anEchoedSecretIsHiddenAlsoWhenItIsDecodedOrEscaped(String echo) {
    endpoint.handle((_, out) -> out.write(TestEndpoint.response(401, "not " + echo)));
    assertEquals("HTTP 401: not [hidden]", call().error());
  }

  @ParameterizedTest
  @CsvSource({"504, GATEWAY", "519, FAILED", "520, GATEWAY", "530, GATEWAY", "531, FAILED"})
  void cloudflaresErrorsAreAGatewaysWhateverTheirRetryAfter(int status, Outcome outcome) {
    endpoint.handle((_, out) -> out.write(TestEndpoint.response(status, "", "Retry-After: 120")));
    assertEquals(outcome, call().outcome());
  }

  @ParameterizedTest
  @CsvSource({"30, 30000", "30.0, 30000", "1.2, 2000", "0.0, 0", "-1.5, -1", "soon, -1"})
  void aPostponementIsRoundedUp(String seconds, int millis) {
    endpoint.handle(
        (_, out) -> out.write(TestEndpoint.response(500, "", "queen-postpone: " + seconds)));
    var verdict = call();
    assertEquals(millis < 0 ? Outcome.FAILED : Outcome.POSTPONED, verdict.outcome());
    assertEquals(millis, verdict.retryDelayMs());
  }

  @ParameterizedTest
  @CsvSource({"30.0, 30", "1.2, 2", "0, 1", "0.5, 0", "-2.0, 0"})
  void aRetryAfterOfASecondOrMoreIsRoundedUp(String header, int seconds) {
    endpoint.handle(
        (_, out) -> out.write(TestEndpoint.response(429, "", "Retry-After: " + header)));
    assertEquals(seconds, call().restSeconds());
  }

  @ParameterizedTest
  @CsvSource({
    "/jobs/?code=short, /jobs/",
    "https://me:pw@localhost/login#token=1, https://localhost/login",
    "/next/ab%2Fcd+ef%3D%3D, /next/[hidden]"
  })
  void aRedirectsErrorHasItsLocationWithoutSecrets(String location, String shown) {
    endpoint.handle((_, out) ->
        out.write(TestEndpoint.response(308, "See " + location, "Location: " + location)));
    assertEquals("HTTP 308: redirects to " + shown, call().error());
  }

  @Test
  void theCellsCongestionCountsAgainstNeitherTheJobNorTheTarget() {
    var verdict = CallVerdict.of(new Endpoints.Untried(), target, Instant.EPOCH);
    assertEquals(Outcome.NONE, verdict.outcome());
    assertEquals(CallVerdict.Fate.GIVEN_BACK, verdict.fate());
  }
}
