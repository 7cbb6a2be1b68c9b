package dev.queencell.proxy.limit;

import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.directory.StateUnavailableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client for the token buckets that several proxies share, which the tenant-state service
 * stores. Each proxy reserves tokens in small batches, so most requests need no round trip. A
 * reserve that was unused for a second is returned, and the tokens used by deliveries are reported
 * every second.
 *
 * <p>Thread-safe.
 */
public final class SharedLimits implements AutoCloseable {
  /**
   * A request to the tenant-state service to reserve, return or debit tokens of one shared bucket.
   *
   * @param need the minimum to grant, or else none
   * @param want the maximum to grant
   * @param debit tokens to take even if the bucket goes below zero
   */
  record TokenRequest(
      String clusterId, String bucket, long need, long want, long giveBack, long debit) {}

  /**
   * The tenant-state service's response to a request for tokens: how many it granted, or when to
   * retry.
   *
   * @param granted -1 when the bucket has no limit
   */
  record Grant(long granted, long retryAfterMs) {
    static final long NO_LIMIT = -1;
  }

  static final String REQUESTS = "requests";
  static final String MESSAGES = "messages";

  private static final Logger LOG = LoggerFactory.getLogger(SharedLimits.class);
  private static final long SETTLE_MS = 1_000;
  private static final int BATCH_MAX = 500;

  /** The timeout of a reservation; after it the proxy decides by its own share. */
  private static final long RESPONSE_MS = 500;

  private final StateClient client;
  private final IntSupplier proxies;
  private final Set<SharedLimit> limits = ConcurrentHashMap.newKeySet();
  private final AtomicLong fallbacks = new AtomicLong();
  private final AtomicLong roundTrips = new AtomicLong();
  private final Housekeeping settling = new Housekeeping("shared-limits");
  private volatile boolean unavailable;

  /**
   * @param proxies the number of proxies; while the tenant state is unavailable, each allows an
   *     equal share of a limit
   */
  public SharedLimits(StateClient client, IntSupplier proxies) {
    this.client = client;
    this.proxies = proxies;
    settling.every("settle shared limits", SETTLE_MS, SETTLE_MS, () -> settle(false));
  }

  /** The number of decisions that were made locally because the tenant state was unavailable. */
  public long fallbacks() {
    return fallbacks.get();
  }

  /** Calls to the tenant state. */
  public long roundTrips() {
    return roundTrips.get();
  }

  /** Returns all reserves to the tenant state. */
  @Override
  public void close() {
    settling.close(SETTLE_MS);
    // A tenant state that hangs must not hold up the stop.
    var last = Thread.startVirtualThread(() -> settle(true));
    Interrupts.await(() -> last.join(Duration.ofSeconds(2)));
  }

  int proxies() {
    return proxies.getAsInt();
  }

  /** This proxy's share of a limit; at least one token. */
  Limit.Rate share(Limit.Rate rate) {
    return new Limit.Rate(share(rate.perSecond()), share(rate.burst()));
  }

  /** True while the tenant state is unreachable; only the periodic settlement tries it again. */
  boolean isUnavailable() {
    return unavailable;
  }

  void noteFallback() {
    fallbacks.incrementAndGet();
  }

  /** Registers a bucket that has a reserve or a debt to settle. */
  void inUse(SharedLimit limit) {
    limits.add(limit);
  }

  /**
   * Sends requests for tokens.
   *
   * @throws StateUnavailableException when the tenant state is unavailable
   */
  List<Grant> request(Collection<TokenRequest> requests) {
    var body = Json.object().set("asks", Json.snakeCase().valueToTree(requests));
    roundTrips.incrementAndGet();
    try {
      var response = client.require("POST", "/api/edge/reservations", body, RESPONSE_MS);
      var grants = grants(response, requests.size());
      unavailable = false;
      return grants;
    } catch (StateUnavailableException e) {
      unavailable = true;
      throw e;
    }
  }

  private static List<Grant> grants(StateClient.Response response, int expected) {
    var grants = new ArrayList<Grant>();
    for (var grant : response.json().path("grants")) {
      long granted = grant.path("granted").longValue(Grant.NO_LIMIT);
      grants.add(new Grant(granted, grant.path("retry_after_ms").asLong(0)));
    }
    if (grants.size() != expected) {
      throw new StateUnavailableException(
          "the number of grants differs from the number of reservations", null);
    }
    return grants;
  }

  private long share(long whole) {
    return whole <= 0 ? 0 : Math.max(1, whole / proxies());
  }

  private void settle(boolean everything) {
    var requests = new LinkedHashMap<SharedLimit, TokenRequest>();
    for (var limit : limits) {
      var request = limit.settlement(everything);
      if (request != null) {
        requests.put(limit, request);
      }
      if (requests.size() == BATCH_MAX) {
        send(requests);
        requests.clear();
      }
    }
    if (requests.isEmpty()) {
      // With nothing to settle, the next reservation probes the tenant state.
      unavailable = false;
    } else {
      send(requests);
    }
    limits.forEach(this::forgetIfAtRest);
  }

  private void forgetIfAtRest(SharedLimit limit) {
    // A delivery between the first check and the removal found the limit still listed.
    if (limit.isAtRest() && limits.remove(limit) && !limit.isAtRest()) {
      limits.add(limit);
    }
  }

  private void send(Map<SharedLimit, TokenRequest> requests) {
    try {
      request(requests.values());
    } catch (StateUnavailableException e) {
      LOG.debug("can't settle the reservations of shared rate limits: {}", e.getMessage());
      // A debit is retried, returned tokens are not: both err on the strict side.
      requests.forEach((limit, request) -> limit.takeRegardless(request.debit()));
    }
  }
}
