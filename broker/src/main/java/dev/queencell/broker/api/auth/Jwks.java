package dev.queencell.broker.api.auth;

import dev.queencell.platform.BlockingClient;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.security.PublicKey;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.SimpleJwkFilter;
import org.jose4j.jwk.Use;
import org.jose4j.lang.JoseException;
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
  private static final List<String> MEMBERS =
      List.of("kty", "kid", "use", "alg", "n", "e", "crv", "x");

  /** Valid kinds of keys, for algorithms that the broker does not accept from a key set. */
  private static final Set<String> OTHER_KINDS = Set.of("EC", "oct");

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
    } catch (IOException | JacksonException e) {
      LOG.warn("can't read the JWKS at {}: {}", url, e.toString());
    } finally {
      fetching.unlock();
    }
  }

  private List<JsonWebKey> read() throws IOException {
    var response = client.fetch(HttpRequest.newBuilder(url).timeout(timeout), DOCUMENT_BYTES_MAX);
    if (response.statusCode() != 200) {
      throw new IOException("status " + response.statusCode());
    }
    var published = Json.mapper().readTree(response.body()).path("keys");
    if (!published.isArray() || published.size() > KEYS_MAX) {
      throw new IOException("it has no array \"keys\" of at most %d keys".formatted(KEYS_MAX));
    }
    return published.valueStream().flatMap(key -> parsed(key).stream()).toList();
  }

  /** Other members are not parsed, so they can't spoil a key. */
  private Optional<JsonWebKey> parsed(JsonNode key) {
    if (OTHER_KINDS.contains(key.path("kty").asString(""))) {
      return Optional.empty();
    }
    var members = Json.object();
    MEMBERS.stream().filter(key::hasNonNull).forEach(name -> members.set(name, key.get(name)));
    try {
      return Optional.of(JsonWebKey.Factory.newJwk(members.toString()));
    } catch (JoseException | RuntimeException e) {
      LOG.warn("ignoring the key {} of the JWKS at {}: {}", key.path("kid"), url, e.toString());
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
