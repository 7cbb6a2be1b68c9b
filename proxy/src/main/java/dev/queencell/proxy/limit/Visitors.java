package dev.queencell.proxy.limit;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.github.bucket4j.TimeMeter;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Paces the requests that no plan covers: those of people, by session and by address, and those
 * with unknown keys or hosts, by address. Each of them costs the tenant state or the proxy some
 * CPU, which all tenants share. A pause is at most {@link #PAUSE_MS_MAX}; a caller that is told
 * that much has more requests under way than pauses can slow down.
 *
 * <p>Thread-safe. Bounded: the addresses and sessions that are used least are forgotten.
 */
public final class Visitors {
  public static final long PAUSE_MS_MAX = 2_000;

  private static final int KNOWN_MAX = 10_000;
  private static final Duration FORGOTTEN_AFTER = Duration.ofMinutes(1);

  /** Whoever has an IPv6 address has a network of 2^64, which counts as one. */
  private static final int NETWORK_BYTES = 8;

  private static final long SESSION_CALLS_PER_SECOND = 25;
  private static final long SESSION_CALLS_BURST = 200;
  private static final long ADDRESS_CALLS_PER_SECOND = 100;
  private static final long ADDRESS_CALLS_BURST = 1_000;
  private static final long REFUSALS_PER_SECOND = 50;
  private static final long REFUSALS_BURST = 200;

  /** Checking a password takes a CPU for some 50 ms. */
  private static final long SIGN_INS_PER_SECOND = 2;

  private static final long SIGN_INS_BURST = 3;

  private record Address(Pace calls, Pace refusals, Pace signIns, ReentrantLock lookUps) {}

  private final TimeMeter clock;
  private final Cache<String, Address> addresses = cache();
  private final Cache<String, Pace> sessions = cache();

  public Visitors(TimeMeter clock) {
    this.clock = clock;
  }

  /**
   * Counts a call of the console, and answers its pause in milliseconds.
   *
   * @param sessionHash null without a session
   */
  public long callPauseMs(InetAddress client, String sessionHash) {
    long ofSession = sessionHash == null ? 0 : session(sessionHash).take(1, PAUSE_MS_MAX);
    // A call that is refused for its session takes nothing from the address's other sessions.
    return ofSession == PAUSE_MS_MAX
        ? ofSession
        : Math.max(ofSession, address(client).calls.take(1, PAUSE_MS_MAX));
  }

  /** Counts a call of a session if it needs no pause; false, and nothing counted, otherwise. */
  public boolean tryCall(InetAddress client, String sessionHash) {
    if (session(sessionHash).pauseMs() > 0 || address(client).calls.pauseMs() > 0) {
      return false;
    }
    session(sessionHash).book(1);
    address(client).calls.book(1);
    return true;
  }

  /** Counts an attempt to sign in, and answers its pause in milliseconds. */
  public long signInPauseMs(InetAddress client) {
    return address(client).signIns.take(1, PAUSE_MS_MAX);
  }

  /** Counts a refusal with its weight, and answers for how many milliseconds to hold it back. */
  public long refusalPauseMs(InetAddress client, long weight) {
    return address(client).refusals.take(weight, PAUSE_MS_MAX);
  }

  /**
   * Runs a question to the tenant state about a key, host or session that is not remembered. An
   * address whose refusals are being held back asks one question at a time.
   */
  public <T> T lookUp(InetAddress client, Supplier<T> question) {
    var address = addresses.getIfPresent(name(client));
    if (address == null || address.refusals.pauseMs() == 0) {
      return question.get();
    }
    address.lookUps.lock();
    try {
      return question.get();
    } finally {
      address.lookUps.unlock();
    }
  }

  private Pace session(String hash) {
    return sessions.get(hash, _ -> new Pace(SESSION_CALLS_PER_SECOND, SESSION_CALLS_BURST, clock));
  }

  private Address address(InetAddress client) {
    return addresses.get(
        name(client),
        _ ->
            new Address(
                new Pace(ADDRESS_CALLS_PER_SECOND, ADDRESS_CALLS_BURST, clock),
                new Pace(REFUSALS_PER_SECOND, REFUSALS_BURST, clock),
                new Pace(SIGN_INS_PER_SECOND, SIGN_INS_BURST, clock),
                new ReentrantLock(true)));
  }

  private static String name(InetAddress client) {
    return client instanceof Inet6Address
        ? HexFormat.of().formatHex(client.getAddress(), 0, NETWORK_BYTES)
        : client.getHostAddress();
  }

  private static <V> Cache<String, V> cache() {
    return Caffeine.newBuilder()
        .maximumSize(KNOWN_MAX)
        .expireAfterAccess(FORGOTTEN_AFTER)
        .executor(Runnable::run)
        .build();
  }
}
