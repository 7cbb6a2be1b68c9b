package dev.queencell.state.session;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the rules of sessions that need no database. */
class SessionsTest {
  @Test
  void strangersFromTwoNetworksDontShareTheirDailyLinks() {
    var tokens = new SessionTokens(SigningKey.ofSecret("s".repeat(32)), Optional.empty());
    var rules = new Sessions.Rules(Optional.of(tokens), Duration.ofHours(1), false);
    var sessions = new Sessions(null, rules, InstantSource.system());

    assertNotEquals(sessions.admitForLink("192.0.2.1"), sessions.admitForLink("198.51.100.1"));
  }
}
