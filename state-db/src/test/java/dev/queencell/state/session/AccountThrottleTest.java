package dev.queencell.state.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AccountThrottleTest {
  private final AccountThrottle throttle = new AccountThrottle();
  private final UUID account = UUID.randomUUID();

  @Test
  void aFewNetworksNeverKeepOutAnOwnerOnANewNetwork() {
    assertTrue(guessesOfAnHour(5) <= 70);
    assertTrue(
        throttle.admit(
            new AccountThrottle.Attempt(account, "hotel", false), Duration.ofHours(1).toNanos()));
  }

  @Test
  void manyNetworksGetEightyGuessesAnHourAndLeaveAFamiliarNetworkAlone() {
    assertEquals(80, guessesOfAnHour(3_600), 1);
    var owner = new AccountThrottle.Attempt(account, "office", true);
    long now = Duration.ofHours(1).toNanos();
    for (int i = 0; i < 100; i++) {
      assertTrue(throttle.admit(owner, now));
      throttle.refund(owner, now);
    }
  }

  private int guessesOfAnHour(int networks) {
    int admitted = 0;
    for (int second = 0; second <= 3_600; second++) {
      var guess = new AccountThrottle.Attempt(account, "network " + second % networks, false);
      admitted += throttle.admit(guess, Duration.ofSeconds(second).toNanos()) ? 1 : 0;
    }
    return admitted;
  }
}
