package dev.queencell.proxy.directory;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A loading cache for the tenant-state service's results about sessions. A result, also a refusal,
 * is valid for its time to live. After that one caller reloads it, and the others wait for that
 * caller. While the service is unavailable the stale result is used for a grace period, and {@link
 * StateOutage} limits the retries.
 *
 * <p>{@link #forget} evicts a result at once, and supersedes a lookup in flight: that lookup's
 * result reaches only the callers that already wait, and is not cached. {@link #markAllStale} marks
 * all results as stale, but keeps them for the grace period.
 *
 * <p>Thread-safe.
 */
final class LookupCache<V> {
  private record Entry<V>(V value, long loadedAtNs) {}

  private final Directory.Times times;
  private final Ticker clock;
  private final StateOutage outage;
  private final Cache<String, Entry<V>> entries;
  private final ConcurrentMap<String, CompletableFuture<V>> running = new ConcurrentHashMap<>();

  /** Entries from before this time are stale. */
  private volatile long trustedSinceNs;

  LookupCache(Directory.Times times, long entriesMax, Ticker clock, StateOutage outage) {
    this.times = times;
    this.clock = clock;
    this.outage = outage;
    this.trustedSinceNs = clock.read();
    this.entries =
        Caffeine.newBuilder()
            .maximumSize(entriesMax)
            .ticker(clock)
            .executor(Runnable::run)
            .expireAfterWrite(times.ttlMs() + times.graceMs(), TimeUnit.MILLISECONDS)
            .build();
  }

  /**
   * The value of a key.
   *
   * @param source looks the key up at the service
   * @throws StateUnavailableException when the service is unavailable and nothing usable is cached
   */
  V get(String key, Function<String, V> source) {
    var entry = entries.getIfPresent(key);
    if (entry != null && (isFresh(entry) || (isInGrace(ageMs(entry)) && outage.leaveAlone()))) {
      return entry.value;
    }
    return ask(key, source);
  }

  /** Evicts a key. */
  void forget(String key) {
    running.remove(key);
    entries.invalidate(key);
  }

  /**
   * Evicts the values that meet a condition, and supersedes all lookups in flight: any may return
   * one.
   */
  void forgetWhere(Predicate<V> condition) {
    running.keySet().forEach(this::forget);
    entries.asMap().values().removeIf(entry -> condition.test(entry.value));
  }

  /** Marks all entries as stale, so that each is reloaded before its next use. */
  void markAllStale() {
    trustedSinceNs = clock.read();
  }

  long size() {
    return entries.estimatedSize();
  }

  private boolean isFresh(Entry<V> entry) {
    return entry.loadedAtNs - trustedSinceNs >= 0 && ageMs(entry) < times.ttlMs();
  }

  private boolean isInGrace(long ageMs) {
    return ageMs < times.ttlMs() + times.graceMs();
  }

  private long ageMs(Entry<V> entry) {
    return TimeUnit.NANOSECONDS.toMillis(clock.read() - entry.loadedAtNs);
  }

  @SuppressWarnings("ReferenceEquality") // Lookups are compared by identity.
  private V ask(String key, Function<String, V> source) {
    var mine = new CompletableFuture<V>();
    var others = running.putIfAbsent(key, mine);
    if (others != null) {
      return await(others);
    }
    try {
      var value = load(key, source, () -> running.get(key) == mine);
      mine.complete(value);
      return value;
    } catch (RuntimeException e) {
      mine.completeExceptionally(e);
      throw e;
    } finally {
      running.remove(key, mine);
    }
  }

  private V load(String key, Function<String, V> source, BooleanSupplier isCurrent) {
    var known = entries.getIfPresent(key);
    if (known != null && isFresh(known)) {
      return known.value;
    }
    long startedAtNs = clock.read();
    try {
      var value = source.apply(key);
      outage.ended();
      var loaded = new Entry<>(value, startedAtNs);
      // Atomic, so that no reader sees the result of a superseded lookup.
      entries.asMap().compute(key, (_, old) -> isCurrent.getAsBoolean() ? loaded : old);
      return value;
    } catch (StateUnavailableException e) {
      outage.began();
      // Falls back to the stale result, unless it was evicted meanwhile.
      var old = entries.getIfPresent(key);
      if (old == null || !isInGrace(ageMs(old))) {
        throw e;
      }
      return old.value;
    }
  }

  private V await(CompletableFuture<V> others) {
    try {
      return others.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof StateUnavailableException unavailable ? unavailable : e;
    }
  }
}
