package dev.queencell.broker.auth;

import dev.queencell.platform.BlockingClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.security.PublicKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.SimpleJwkFilter;
import org.jose4j.jwk.Use;
import org.jose4j.lang.JoseException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cached JSON Web Key Set (RFC 7517). The set is fetched at its first use and again when it is
 * old, by one caller while the others use the cached keys. An unknown key id causes another fetch,
 * but at most one in a few seconds, so that no client can make this broker flood the publisher. A
 * failed fetch keeps the cached keys. Thread-safe.
 */
final class Jwks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Jwks.class);

  private static final long REFETCH_INTERVAL_NANOS = 5_000_000_000L;
  private static final int DOCUMENT_BYTES_MAX = 1024 * 1024;
  private static final int KEYS_MAX = 1_000;

  private final URI url;
  private final Duration timeout;
  private final long refreshNanos;
  private final LongSupplier nanoTime;
  private final BlockingClient client;
  private final ReentrantLock fetching = new ReentrantLock();
  private volatile Fetched fetched = new Fetched(List.of(), false, 0);
  private volatile boolean tried;
  private volatile long triedAtNanos;

  private record Fetched(List<JsonWebKey> keys, boolean there, long atNanos) {}

  Jwks(String url, Duration timeout, Duration refresh, LongSupplier nanoTime) {
    this.url = URI.create(url);
    this.timeout = timeout;
    this.refreshNanos = refresh.toNanos();
    this.nanoTime = nanoTime;
    this.client = new BlockingClient(timeout);
  }

  /**
   * The key for a token.
   *
   * @param keyId null or empty takes the first key that fits the algorithm
   * @return null when there is none
   */
  PublicKey find(String keyId, String algorithm) {
    if (!fetched.there()) {
      fetch(true);
    } else if (nanoTime.getAsLong() - fetched.atNanos() >= refreshNanos) {
      fetch(false);
    }
    var key = lookUp(keyId, algorithm);
    if (key == null) {
      fetch(true);
      key = lookUp(keyId, algorithm);
    }
    return key;
  }

  /** Like {@link #find} without blocking; null also when that would fetch the keys first. */
  PublicKey findCached(String keyId, String algorithm) {
    long now = nanoTime.getAsLong();
    boolean isFetchDue = now - fetched.atNanos() >= refreshNanos && !wasJustTried(now);
    return isFetchDue ? null : lookUp(keyId, algorithm);
  }

  private boolean wasJustTried(long now) {
    return tried && now - triedAtNanos < REFETCH_INTERVAL_NANOS;
  }

  private PublicKey lookUp(String keyId, String algorithm) {
    var filter = new SimpleJwkFilter();
    filter.setKty(Algorithms.isRsa(algorithm) ? "RSA" : "OKP");
    filter.setAlg(algorithm, SimpleJwkFilter.OMITTED_OKAY);
    filter.setUse(Use.SIGNATURE, SimpleJwkFilter.OMITTED_OKAY);
    if (keyId != null && !keyId.isEmpty()) {
      filter.setKid(keyId, SimpleJwkFilter.VALUE_REQUIRED);
    }
    var fitting = filter.filter(fetched.keys());
    return fitting.isEmpty() ? null : (PublicKey) fitting.getFirst().getKey();
  }

  /**
   * Fetches the keys, unless that was just tried. With {@code waits}, also waits for another
   * caller's fetch.
   */
  private void fetch(boolean waits) {
    if (waits) {
      fetching.lock();
    } else if (!fetching.tryLock()) {
      return;
    }
    try {
      long now = nanoTime.getAsLong();
      if (wasJustTried(now)) {
        return;
      }
      triedAtNanos = now;
      tried = true;
      fetched = new Fetched(read(), true, now);
    } catch (IOException | JoseException | ClassCastException e) {
      LOG.warn("can't read the JWKS at {}: {}", url, e.toString());
    } finally {
      fetching.unlock();
    }
  }

  private List<JsonWebKey> read() throws IOException, JoseException {
    var response = client.fetch(HttpRequest.newBuilder(url).timeout(timeout), DOCUMENT_BYTES_MAX);
    if (response.statusCode() != 200) {
      throw new IOException("status " + response.statusCode());
    }
    var set = new JsonWebKeySet(new String(response.body(), StandardCharsets.UTF_8));
    return set.getJsonWebKeys().stream().limit(KEYS_MAX).toList();
  }

  @Override
  public void close() {
    client.close();
  }
}
