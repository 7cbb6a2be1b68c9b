package dev.queencell.state.session;

import dev.queencell.platform.share.ClientNetwork;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Counts attempts to log in per client address: so many in a window that begins with the first of
 * them. A {@code Throttle} would let twice as many guesses into that window. Whoever has an IPv6
 * address has a network of 2^64, which counts as one. Remembers a bounded number of addresses; the
 * one that began longest ago is forgotten first.
 *
 * <p>Thread-safe.
 */
final class LoginThrottle {
  private record Window(Instant began, int attempts) {}

  static final int ATTEMPTS_MAX = 10;
  static final Duration WINDOW = Duration.ofSeconds(60);

  private static final int CLIENTS_MAX = 10_000;

  private final SequencedMap<String, Window> windows = new LinkedHashMap<>();

  /** Counts an attempt; answers whether it may go on. */
  synchronized boolean admit(String address, Instant now) {
    var client = counted(address);
    var window = windows.get(client);
    if (window == null || !now.isBefore(window.began().plus(WINDOW))) {
      windows.putLast(client, new Window(now, 1));
      if (windows.size() > CLIENTS_MAX) {
        windows.pollFirstEntry();
      }
      return true;
    }
    if (window.attempts() >= ATTEMPTS_MAX) {
      return false;
    }
    windows.put(client, new Window(window.began(), window.attempts() + 1));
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
