package dev.queencell.proxy.limit;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.queencell.platform.share.ClientNetwork;
import dev.queencell.platform.share.Throttle;
import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Throttles the requests that no plan's limits cover: console calls, by session and IP address;
 * sign-ins and requests with unknown keys or hosts, by IP address. Each of them costs the
 * tenant-state service or the proxy CPU, which all tenants share. The caller applies the returned
 * delay. The maximum, {@link #PAUSE_MS_MAX}, means that delays no longer slow the client down.
 *
 * <p>Thread-safe. Bounded: the least used addresses and sessions are evicted.
 */
public final class Visitors {
  public static final long PAUSE_MS_MAX = 2_000;

  private static final int KNOWN_MAX = 10_000;
  private static final Duration FORGOTTEN_AFTER = Duration.ofMinutes(1);

  private static final long SESSION_CALLS_PER_SECOND = 25;
  private static final long SESSION_CALLS_BURST = 200;
  private static final long ADDRESS_CALLS_PER_SECOND = 100;
  private static final long ADDRESS_CALLS_BURST = 1_000;
  private static final long REFUSALS_PER_SECOND = 50;
  private static final long REFUSALS_BURST = 200;

  /** Checking a password takes a CPU for some 50 ms. */
  private static final long SIGN_INS_PER_SECOND = 2;

  private static final long SIGN_INS_BURST = 3;

  private record Address(
      Throttle calls, Throttle refusals, Throttle signIns, ReentrantLock lookUps) {}

  private final LongSupplier clock;
  private final Cache<String, Address> addresses = cache();
  private final Cache<String, Throttle> sessions = cache();

  public Visitors(LongSupplier clock) {
    this.clock = clock;
  }

  /**
   * Counts a console call, and returns its delay in milliseconds.
   *
   * @param sessionHash null without a session
   */
  public long callPauseMs(InetAddress client, String sessionHash) {
    long ofSession = sessionHash == null ? 0 : pauseMs(session(sessionHash), 1, clock.getAsLong());
    // A call that is refused for its session takes nothing from the address's other sessions.
    return ofSession == PAUSE_MS_MAX
        ? ofSession
        : Math.max(ofSession, pauseMs(address(client).calls, 1, clock.getAsLong()));
  }

  /** Counts a call of a session if it needs no pause; false, and nothing counted, otherwise. */
  public boolean tryCall(InetAddress client, String sessionHash) {
    long now = clock.getAsLong();
    if (session(sessionHash).waitNanos(now) > 0 || address(client).calls.waitNanos(now) > 0) {
      return false;
    }
    session(sessionHash).take(1, now);
    address(client).calls.take(1, now);
    return true;
  }

  /** Counts a sign-in attempt, and returns its delay in milliseconds. */
  public long signInPauseMs(InetAddress client) {
    return pauseMs(address(client).signIns, 1, clock.getAsLong());
  }

  /** Counts a refusal with its weight, and returns the milliseconds by which to delay it. */
  public long refusalPauseMs(InetAddress client, long weight) {
    return pauseMs(address(client).refusals, weight, clock.getAsLong());
  }

  /**
   * Runs a lookup at the tenant state for a key, host or session that is not cached. An address
   * whose refusals are being delayed runs one lookup at a time.
   */
  public <T> T lookUp(InetAddress client, Supplier<T> lookup) {
    var address = addresses.getIfPresent(ClientNetwork.of(client));
    if (address == null || address.refusals.waitNanos(clock.getAsLong()) == 0) {
      return lookup.get();
    }
    address.lookUps.lock();
    try {
      return lookup.get();
    } finally {
      address.lookUps.unlock();
    }
  }

  /**
   * Takes units and returns their pause. A pause that has reached its bound takes nothing more, so
   * that a flood is forgiven soon after its end.
   */
  static long pauseMs(Throttle pace, long units, long nanoTime) {
    if (pace.waitNanos(nanoTime) < TimeUnit.MILLISECONDS.toNanos(PAUSE_MS_MAX)) {
      pace.take(units, nanoTime);
    }
    return Math.min(TimeUnit.NANOSECONDS.toMillis(pace.waitNanos(nanoTime)), PAUSE_MS_MAX);
  }

  private Throttle session(String hash) {
    return sessions.get(
        hash, _ -> new Throttle(SESSION_CALLS_PER_SECOND, SESSION_CALLS_BURST, clock.getAsLong()));
  }

  private Address address(InetAddress client) {
    return addresses.get(
        ClientNetwork.of(client),
        _ ->
            new Address(
                new Throttle(ADDRESS_CALLS_PER_SECOND, ADDRESS_CALLS_BURST, clock.getAsLong()),
                new Throttle(REFUSALS_PER_SECOND, REFUSALS_BURST, clock.getAsLong()),
                new Throttle(SIGN_INS_PER_SECOND, SIGN_INS_BURST, clock.getAsLong()),
                new ReentrantLock(true)));
  }

  private static <V> Cache<String, V> cache() {
    return Caffeine.newBuilder()
        .maximumSize(KNOWN_MAX)
        .expireAfterAccess(FORGOTTEN_AFTER)
        .executor(Runnable::run)
        .build();
  }
}
