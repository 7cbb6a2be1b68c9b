package dev.queencell.proxy.directory;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Answers of the tenant-state service about sessions, kept for a while. An answer, also "there is
 * none", is good for its time to live. After that it is asked for again, by one caller while the
 * others wait for that one. When the service is away the old answer stands in for a grace time, and
 * the service is left alone as {@link StateOutage} says.
 *
 * <p>{@link #forget} drops an answer at once, whether yes or no, and outruns a question that is
 * under way: its answer reaches only those who asked before, and is not kept. {@link #doubtAll} has
 * everything asked again while keeping it for the grace.
 *
 * <p>Thread-safe.
 */
final class Remembered<V> {
  private record Entry<V>(Optional<V> value, long loadedAtNs) {}

  /** "There is none" is kept only briefly: the cluster or key may have been made since. */
  private static final long ABSENT_TTL_MS = 10_000;

  private final Directory.Times times;
  private final Ticker clock;
  private final StateOutage outage;
  private final Cache<String, Entry<V>> entries;
  private final ConcurrentMap<String, CompletableFuture<Optional<V>>> running =
      new ConcurrentHashMap<>();

  /** Entries from before are doubted. */
  private volatile long trustedSinceNs;

  Remembered(Directory.Times times, long entriesMax, Ticker clock, StateOutage outage) {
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
   * The value of a key, or nothing if the service says so.
   *
   * @param source asks the service
   * @throws StateAwayException when the service is away and nothing usable is remembered
   */
  Optional<V> get(String key, Function<String, Optional<V>> source) {
    var entry = entries.getIfPresent(key);
    if (entry != null && (isFresh(entry) || (isInGrace(ageMs(entry)) && outage.leaveAlone()))) {
      return entry.value;
    }
    return ask(key, source);
  }

  /** Drops what is remembered of a key; true if something was. */
  boolean forget(String key) {
    running.remove(key);
    return entries.asMap().remove(key) != null;
  }

  /** Drops the values that meet a condition, and outruns all questions: any may bring one. */
  void forgetWhere(Predicate<V> condition) {
    running.keySet().forEach(this::forget);
    entries.asMap().values().removeIf(entry -> entry.value.filter(condition).isPresent());
  }

  /** Has everything asked again before its next use. */
  void doubtAll() {
    trustedSinceNs = clock.read();
  }

  long size() {
    return entries.estimatedSize();
  }

  private boolean isFresh(Entry<V> entry) {
    long ttlMs = entry.value.isPresent() ? times.ttlMs() : Math.min(times.ttlMs(), ABSENT_TTL_MS);
    return entry.loadedAtNs - trustedSinceNs >= 0 && ageMs(entry) < ttlMs;
  }

  private boolean isInGrace(long ageMs) {
    return ageMs < times.ttlMs() + times.graceMs();
  }

  private long ageMs(Entry<V> entry) {
    return TimeUnit.NANOSECONDS.toMillis(clock.read() - entry.loadedAtNs);
  }

  @SuppressWarnings("ReferenceEquality") // A question is known by its identity.
  private Optional<V> ask(String key, Function<String, Optional<V>> source) {
    var mine = new CompletableFuture<Optional<V>>();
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

  private Optional<V> load(
      String key, Function<String, Optional<V>> source, BooleanSupplier isCurrent) {
    var known = entries.getIfPresent(key);
    if (known != null && isFresh(known)) {
      return known.value;
    }
    long askedAtNs = clock.read();
    try {
      var value = source.apply(key);
      outage.ended();
      var loaded = new Entry<>(value, askedAtNs);
      // One step, so that nobody sees the answer of a question that was outrun.
      entries.asMap().compute(key, (_, old) -> isCurrent.getAsBoolean() ? loaded : old);
      return value;
    } catch (StateAwayException e) {
      outage.began();
      // The old answer stands in, unless it was forgotten meanwhile.
      var old = entries.getIfPresent(key);
      if (old == null || !isInGrace(ageMs(old))) {
        throw e;
      }
      return old.value;
    }
  }

  private Optional<V> await(CompletableFuture<Optional<V>> others) {
    try {
      return others.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof StateAwayException away ? away : e;
    }
  }
}
