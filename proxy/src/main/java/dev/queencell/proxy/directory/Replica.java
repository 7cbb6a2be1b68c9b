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
import java.util.stream.Stream;

/**
 * The proxy's copy of one table of the tenant state, by name. The feed's thread fills it and keeps
 * it true. A reader never waits for a name that is held: where {@link Freshness} doubts the value,
 * the reader gets it all the same and the tenant state is asked in the background. Only a name that
 * is not held makes its reader wait. Names that don't exist are kept apart, so that a flood of
 * wrong keys displaces no live one.
 *
 * <p>{@link #put} and {@link #forget} outrun a question that is under way: its answer reaches only
 * those who asked before, and is not kept.
 *
 * <p>Thread-safe. Reading a fresh value takes no lock.
 */
final class Replica<V> {
  private record Entry<V>(V value, Freshness.Stamp stamp) {}

  private static final int ABSENT_MAX = 10_000;

  /** A question may first wait for the calls before it. */
  private static final long RESPONSE_WAIT_MS = StateClient.PATIENT_MS + 2_000;

  private final Freshness freshness;
  private final StateOutage outage;
  private final Function<String, CompletableFuture<Optional<V>>> source;
  private final BiConsumer<String, V> listener;
  private final Cache<String, Entry<V>> entries;
  private final Cache<String, Freshness.Stamp> absent =
      Caffeine.newBuilder().maximumSize(ABSENT_MAX).executor(Runnable::run).build();
  private final Map<String, CompletableFuture<Optional<V>>> running = new HashMap<>();

  /**
   * @param source asks the tenant state for a name, without blocking
   * @param listener hears the name and the former value of each change, under the replica's lock,
   *     and must not wait; the value is null when the name was not held, or is only dropped for
   *     lack of room
   */
  Replica(
      long entriesMax,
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
            .maximumSize(entriesMax)
            .executor(Runnable::run)
            .<String, Entry<V>>evictionListener((name, _, _) -> this.listener.accept(name, null))
            .build();
  }

  /**
   * The value of a name, or nothing if there is none.
   *
   * @throws NotRememberedException when the caller would have to wait and may not
   * @throws StateAwayException when the tenant state does not answer and nothing can stand in
   */
  Optional<V> get(String name, boolean mayAsk) {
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
    var none = absent.getIfPresent(name);
    boolean noneStandsIn = none != null && freshness.isUsable(none);
    if ((none != null && freshness.isFresh(none)) || (noneStandsIn && outage.isLeftAlone())) {
      return Optional.empty();
    }
    if (!mayAsk) {
      throw NotRememberedException.INSTANCE;
    }
    try {
      return await(ask(name));
    } catch (StateAwayException e) {
      // The failure may have had the snapshot read.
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

  /** Takes in what the tenant state said of a name; a null value says that there is none. */
  synchronized void put(String name, V value, Freshness.Stamp stamp) {
    running.remove(name);
    Entry<V> before;
    if (value == null) {
      absent.put(name, stamp);
      before = entries.asMap().remove(name);
    } else {
      before = entries.asMap().put(name, new Entry<>(value, stamp));
      absent.invalidate(name);
    }
    var old = before == null ? null : before.value();
    if (!Objects.equals(old, value)) {
      listener.accept(name, old);
    }
  }

  /** Takes in the value that an earlier process knew, unless this one knows better. */
  synchronized void restore(String name, V value, Freshness.Stamp stamp, Set<String> changed) {
    if (!changed.contains(name) && absent.getIfPresent(name) == null) {
      entries.asMap().putIfAbsent(name, new Entry<>(value, stamp));
    }
  }

  /** Drops what is held of a name, so that its next reader asks. */
  synchronized void forget(String name) {
    running.remove(name);
    absent.invalidate(name);
    var before = entries.asMap().remove(name);
    if (before != null) {
      listener.accept(name, before.value());
    } else {
      // A connection may remember an entry that was evicted.
      freshness.revise();
    }
  }

  /** Drops the entries from before the last gap: a complete load has not brought them again. */
  synchronized void forgetOutdated() {
    entries
        .asMap()
        .forEach(
            (name, entry) -> {
              if (!freshness.isCurrent(entry.stamp())) {
                forget(name);
              }
            });
  }

  /** The value that is held of a name, fresh or not; null for none. */
  V held(String name) {
    var entry = entries.policy().getIfPresentQuietly(name);
    return entry == null ? null : entry.value();
  }

  /** The names that are held; a live view. */
  Set<String> names() {
    return entries.asMap().keySet();
  }

  Stream<V> values() {
    return entries.asMap().values().stream().map(Entry::value);
  }

  long size() {
    return entries.estimatedSize();
  }

  /** Asks for a name, or joins the question that is under way. */
  synchronized CompletableFuture<Optional<V>> ask(String name) {
    var others = running.get(name);
    if (others != null) {
      return others;
    }
    var stamp = freshness.stamp(0);
    var question = source.apply(name);
    var kept = new CompletableFuture<Optional<V>>();
    running.put(name, kept);
    var _ = question.whenComplete((value, failure) -> responded(name, stamp, kept, value, failure));
    return kept;
  }

  private synchronized void responded(
      String name,
      Freshness.Stamp stamp,
      CompletableFuture<Optional<V>> question,
      Optional<V> value,
      Throwable failure) {
    boolean isLatest = running.remove(name, question);
    if (failure != null) {
      outage.began();
      question.completeExceptionally(failure);
      return;
    }
    outage.ended();
    if (isLatest) {
      put(name, value.orElse(null), stamp);
    }
    question.complete(value);
  }

  private Optional<V> await(CompletableFuture<Optional<V>> question) {
    try {
      return question.get(RESPONSE_WAIT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new StateAwayException(
          "the tenant-state service is unavailable: a lookup got no response", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StateAwayException("a look-up was interrupted", e);
    }
  }
}
