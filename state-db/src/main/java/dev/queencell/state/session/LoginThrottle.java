package dev.queencell.state.session;

import dev.queencell.platform.share.ClientNetwork;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Limits sign-in attempts per client address, in a fixed window that begins with the first attempt.
 * A {@code Throttle} (a token bucket) would allow twice as many guesses in that window. An IPv6 /64
 * network counts as one address. Tracks a bounded number of addresses, and evicts the one with the
 * oldest window first.
 *
 * <p>Thread-safe.
 */
final class LoginThrottle {
  private record AttemptWindow(Instant began, int attempts) {}

  static final int ATTEMPTS_MAX = 10;
  static final Duration WINDOW = Duration.ofSeconds(60);

  private static final int CLIENTS_MAX = 10_000;

  private final SequencedMap<String, AttemptWindow> windows = new LinkedHashMap<>();

  /** Counts an attempt; returns whether it is allowed. */
  synchronized boolean admit(String address, Instant now) {
    var client = counted(address);
    var window = windows.get(client);
    if (window == null || !now.isBefore(window.began().plus(WINDOW))) {
      windows.putLast(client, new AttemptWindow(now, 1));
      if (windows.size() > CLIENTS_MAX) {
        windows.pollFirstEntry();
      }
      return true;
    }
    if (window.attempts() >= ATTEMPTS_MAX) {
      return false;
    }
    windows.put(client, new AttemptWindow(window.began(), window.attempts() + 1));
    return true;
  }

  static String counted(String address) {
    try {
      return ClientNetwork.of(InetAddress.ofLiteral(address));
    } catch (IllegalArgumentException e) {
      return address;
    }
  }
}
