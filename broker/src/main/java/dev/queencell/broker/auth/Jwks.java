package dev.queencell.broker.auth;

import dev.queencell.http.BlockingClient;
import dev.queencell.platform.Json;
import dev.queencell.platform.token.Jwk;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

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

  private record Key(String id, String algorithm, PublicKey key) {
    boolean fits(String wanted) {
      return key instanceof RSAPublicKey == Algorithms.isRsa(wanted)
          && (algorithm == null || algorithm.equals(wanted));
    }
  }

  private record Fetched(List<Key> keys, boolean there, long atNanos) {}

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
    for (var key : fetched.keys()) {
      boolean wanted = keyId == null || keyId.isEmpty() || keyId.equals(key.id());
      if (wanted && key.fits(algorithm)) {
        return key.key();
      }
    }
    return null;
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
    } catch (IOException | JacksonException e) {
      LOG.warn("can't read the JWKS at {}: {}", url, e.toString());
    } finally {
      fetching.unlock();
    }
  }

  private List<Key> read() throws IOException {
    var response = client.fetch(HttpRequest.newBuilder(url).timeout(timeout), DOCUMENT_BYTES_MAX);
    if (response.statusCode() != 200) {
      throw new IOException("status " + response.statusCode());
    }
    var array = Json.mapper().readTree(response.body()).get("keys");
    if (array == null || !array.isArray()) {
      throw new IOException("the document has no array named keys");
    }
    return array.valueStream().map(Jwks::key).filter(Objects::nonNull).limit(KEYS_MAX).toList();
  }

  /** A key that can verify, or null: sets hold keys of other kinds and for other purposes too. */
  private static Key key(JsonNode node) {
    var use = node.path("use").stringValue(null);
    if (use != null && !use.equals("sig")) {
      return null;
    }
    try {
      return Jwk.read(node)
          .map(
              key ->
                  new Key(
                      node.path("kid").stringValue(null), node.path("alg").stringValue(null), key))
          .orElse(null);
    } catch (GeneralSecurityException e) {
      LOG.warn("ignoring a key of the JWKS: {}", e.getMessage());
      return null;
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
