package dev.queencell.proxy.directory;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * The proxy's in-memory copy of one table of the tenant-state service, such as API keys by hash.
 * The thread that follows that service's feed of changes fills it and keeps it up to date. If
 * {@link Freshness} finds a value stale, the reader still gets it, and it is reloaded in the
 * background. Only a cache miss, or a value past its grace period, blocks. Names that don't exist
 * are cached separately, so that a flood of wrong keys evicts no valid one.
 *
 * <p>{@link #put} and {@link #forget} supersede a lookup in flight: its result reaches only the
 * callers that already wait, and is not cached.
 *
 * <p>Thread-safe. Reading a fresh value takes no lock.
 */
final class Replica<V> {
  private record Entry<V>(V value, Freshness.Stamp stamp) {}

  private static final int MISSING_MAX = 10_000;

  /** A lookup may first wait for the calls before it. */
  private static final long RESPONSE_WAIT_MS = StateClient.PATIENT_MS + 2_000;

  private final Freshness freshness;
  private final StateOutage outage;
  private final Function<String, CompletableFuture<Optional<V>>> source;
  private final BiConsumer<String, V> listener;
  private final Cache<String, Entry<V>> entries;
  private final Cache<String, Freshness.Stamp> missing =
      Caffeine.newBuilder().maximumSize(MISSING_MAX).executor(Runnable::run).build();
  private final Map<String, CompletableFuture<Optional<V>>> running = new HashMap<>();

  /**
   * @param weight for how many entries a value counts
   * @param source looks a name up at the tenant state, without blocking
   * @param listener receives the name and the former value of each change, under the replica's
   *     lock, and must not wait; the value is null when the name was not cached, or is only evicted
   *     for capacity
   */
  Replica(
      long entriesMax,
      ToIntFunction<V> weight,
      Freshness freshness,
      StateOutage outage,
      Function<String, CompletableFuture<Optional<V>>> source,
      BiConsumer<String, V> listener) {
    this.freshness = freshness;
    this.outage = outage;
    this.source = source;
    this.listener =
        (name, before) -> {
          freshness.revise();
          listener.accept(name, before);
        };
    this.entries =
        Caffeine.newBuilder()
            .maximumWeight(entriesMax)
            .<String, Entry<V>>weigher((_, entry) -> weight.applyAsInt(entry.value()))
            .executor(Runnable::run)
            .<String, Entry<V>>evictionListener((name, _, _) -> this.listener.accept(name, null))
            .build();
  }

  /**
   * The value of a name, or empty if there is none.
   *
   * @throws CacheMissException when the caller would have to wait and may not
   * @throws StateUnavailableException when the tenant state does not respond and nothing usable is
   *     cached
   */
  Optional<V> get(String name, boolean mayBlock) {
    var entry = entries.getIfPresent(name);
    if (entry != null && freshness.isFresh(entry.stamp())) {
      return Optional.of(entry.value());
    }
    if (entry != null && freshness.isUsable(entry.stamp())) {
      freshness.revise();
      if (!outage.leaveAlone()) {
        var _ = ask(name);
      }
      return Optional.of(entry.value());
    }
    var none = missing.getIfPresent(name);
    boolean noneStandsIn = none != null && freshness.isUsable(none);
    if ((none != null && freshness.isFresh(none)) || (noneStandsIn && outage.isLeftAlone())) {
      return Optional.empty();
    }
    if (!mayBlock) {
      throw CacheMissException.INSTANCE;
    }
    try {
      return await(ask(name));
    } catch (StateUnavailableException e) {
      // The failure may have caused the snapshot to be read.
      entry = entries.getIfPresent(name);
      if (entry != null && freshness.isUsable(entry.stamp())) {
        return Optional.of(entry.value());
      }
      if (noneStandsIn) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Stores the tenant state's value of a name; null records that the name does not exist. */
  synchronized void put(String name, V value, Freshness.Stamp stamp) {
    running.remove(name);
    Entry<V> before;
    if (value == null) {
      missing.put(name, stamp);
      before = entries.asMap().remove(name);
    } else {
      before = entries.asMap().put(name, new Entry<>(value, stamp));
      missing.invalidate(name);
    }
    var old = before == null ? null : before.value();
    if (!Objects.equals(old, value)) {
      listener.accept(name, old);
    }
  }

  /** Stores a value from an earlier process, unless this one has newer information. */
  synchronized void restore(String name, V value, Freshness.Stamp stamp, Set<String> changed) {
    if (!changed.contains(name) && missing.getIfPresent(name) == null) {
      entries.asMap().putIfAbsent(name, new Entry<>(value, stamp));
    }
  }

  /** Evicts a name, so that its next reader looks it up. */
  synchronized void forget(String name) {
    running.remove(name);
    missing.invalidate(name);
    var before = entries.asMap().remove(name);
    if (before != null) {
      listener.accept(name, before.value());
    } else {
      // A connection may still cache an entry that was evicted.
      freshness.revise();
    }
  }

  /** Drops the entries from before the last gap: a complete load has not brought them again. */
  synchronized void forgetOutdated() {
    entries
        .asMap()
        .forEach((name, entry) -> {
          if (!freshness.isCurrent(entry.stamp())) {
            forget(name);
          }
        });
  }

  /** The cached value of a name, fresh or not; null for none. */
  V held(String name) {
    var entry = entries.policy().getIfPresentQuietly(name);
    return entry == null ? null : entry.value();
  }

  /** The cached names; a live view. */
  Set<String> names() {
    return entries.asMap().keySet();
  }

  Stream<V> values() {
    return entries.asMap().values().stream().map(Entry::value);
  }

  long size() {
    return entries.estimatedSize();
  }

  /** Starts a lookup of a name, or joins the one in flight. */
  synchronized CompletableFuture<Optional<V>> ask(String name) {
    var others = running.get(name);
    if (others != null) {
      return others;
    }
    var stamp = freshness.stamp(0);
    var lookup = source.apply(name);
    var kept = new CompletableFuture<Optional<V>>();
    running.put(name, kept);
    var _ = lookup.whenComplete((value, failure) -> responded(name, stamp, kept, value, failure));
    return kept;
  }

  private synchronized void responded(
      String name,
      Freshness.Stamp stamp,
      CompletableFuture<Optional<V>> lookup,
      Optional<V> value,
      Throwable failure) {
    boolean isLatest = running.remove(name, lookup);
    if (failure != null) {
      outage.began();
      lookup.completeExceptionally(failure);
      return;
    }
    outage.ended();
    if (isLatest) {
      put(name, value.orElse(null), stamp);
    }
    lookup.complete(value);
  }

  private Optional<V> await(CompletableFuture<Optional<V>> lookup) {
    try {
      return lookup.get(RESPONSE_WAIT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new StateUnavailableException(
          "the tenant-state service is unavailable: a lookup got no response", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StateUnavailableException("a look-up was interrupted", e);
    }
  }
}
