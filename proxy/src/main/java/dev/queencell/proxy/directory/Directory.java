package dev.queencell.proxy.directory;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.proxy.heap.ProxyHeapPlan;
import dev.queencell.proxy.upstream.Batcher;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * The proxy's cache of clusters (tenants' sets of queues), API keys and sessions, by the names that
 * requests carry. Clusters and keys are an in-memory copy ({@link Replica}) that the {@link
 * ChangeFollower} loads and keeps up to date, so they cost the tenant-state service nothing while
 * they don't change. Sessions are looked up at their first use, and cached for a time in {@link
 * LookupCache}.
 *
 * <p>Thread-safe. A lookup that may block on the service can throw {@link
 * StateUnavailableException}; one that may not throws {@link CacheMissException} on a cache miss,
 * and for every session.
 */
public final class Directory {
  /**
   * How long cached data of the tenant-state service may be used while its change feed is not
   * followed.
   *
   * @param ttlMs the time to live, after which an entry is looked up again
   * @param graceMs the further time for which a stale entry is used while the service is
   *     unavailable
   * @param retryMs the time between two attempts while it is unavailable
   */
  public record Times(long ttlMs, long graceMs, long retryMs) {}

  /**
   * A lookup of one name that is not cached: a cluster's slug or id, or a key's hash.
   *
   * @param kind selects which of these the name is
   */
  private record Lookup(Function<Names, Set<String>> kind, String name) {}

  /** The {@link #revision} while the change feed is not followed: callers may cache nothing. */
  public static final long NO_REVISION = -1;

  private static final long CLUSTERS_MAX = ProxyHeapPlan.OWN.clustersMax();
  private static final long KEYS_MAX = 2 * CLUSTERS_MAX;
  private static final long SESSIONS_MAX = 20_000;
  private static final long TERMS_MAX = 1_000;
  private static final int LOOKUPS_MAX = 1_000;

  final Times times;
  final Freshness freshness;
  final Replica<ClusterView> bySlug;
  final Replica<ClusterView> byId;
  final Replica<KeyView> keys;

  /** How far the feed is applied; null while that is not known. */
  volatile StateClient.Position position;

  volatile int proxies = 1;

  /** Whether all clusters and keys have been loaded once. */
  volatile boolean isLoaded;

  /** Is notified of all changes; null for a directory that is not kept on disk. */
  volatile Snapshot snapshot;

  /** The hashes of keys by their ids. Whether a key is live is decided in {@link #keys} alone. */
  private final Replica<String> keyHashes;

  private final LookupCache<SessionView> sessions;
  private final StateClient service;
  private final StateOutage outage;
  private final Batcher<Lookup, Listing> lookups;

  /** One cluster for each text of terms, whose limits, features and cell the others share. */
  private final Cache<String, ClusterView> byTerms =
      Caffeine.newBuilder().maximumSize(TERMS_MAX).executor(Runnable::run).build();

  private volatile ChangeFollower.Listener listener = (_, _) -> {};

  public Directory(StateClient service, Times times, Ticker clock) {
    this.service = service;
    this.times = times;
    freshness = new Freshness(times, clock);
    outage = new StateOutage(clock, times.retryMs());
    lookups = new Batcher<>("first-contacts", LOOKUPS_MAX, this::lookUp);
    bySlug = clusters(Names::slugs, Listing::bySlug);
    byId = clusters(Names::ids, Listing::byId);
    keys =
        replica(
            KEYS_MAX,
            KeyView::weight,
            Names::keyHashes,
            (found, hash) -> Optional.ofNullable(found.keys().get(hash)),
            before -> listener.changed("key", before.clusterId()));
    keyHashes =
        new Replica<>(
            KEYS_MAX,
            _ -> 1,
            freshness,
            outage,
            id ->
                CompletableFuture.supplyAsync(
                    () -> orRecall(() -> service.keyHash(id)), Thread::startVirtualThread),
            (_, _) -> {});
    // Its own circuit breaker: a client controls its session's lookup, and can make it fail.
    sessions =
        new LookupCache<>(times, SESSIONS_MAX, clock, new StateOutage(clock, times.retryMs()));
  }

  /** The number of live proxies with this one, as the tenant-state service last told it. */
  public int proxies() {
    return proxies;
  }

  /**
   * Clusters and keys that were looked up after this call stay valid while it returns the same
   * number.
   */
  public long revision() {
    return freshness.revision();
  }

  public Optional<ClusterView> clusterBySlug(String slug, boolean mayBlock) {
    return bySlug.get(slug, mayBlock);
  }

  public Optional<ClusterView> clusterById(String id, boolean mayBlock) {
    return byId.get(id, mayBlock);
  }

  /** A live key, by the lower-case hex SHA-256 of the whole key. */
  public Optional<KeyView> keyByHash(String hash, boolean mayBlock) {
    return keys.get(hash, mayBlock);
  }

  /** The hash of the key with an id. The key may be revoked: {@link #keyByHash} shows that. */
  public Optional<String> keyHashById(String id, boolean mayBlock) {
    return keyHashes.get(id, mayBlock);
  }

  /** A session's permissions, or its refusal. No cached result outlives the session's expiry. */
  public SessionView session(SessionLookup lookup, boolean mayBlock) {
    if (!mayBlock) {
      throw CacheMissException.INSTANCE;
    }
    var hash = lookup.hash();
    var session = sessions.get(hash, _ -> service.session(lookup));
    if (session.hasEnded()) {
      sessions.forget(hash);
      session = sessions.get(hash, _ -> service.session(lookup));
      if (session.hasEnded()) {
        throw new StateUnavailableException("the session has ended", null);
      }
    }
    return session;
  }

  /**
   * The newest view of a cluster that is available without waiting. On a cache miss the lookup runs
   * in the background, and the caller keeps its view for now.
   */
  public ClusterView newest(ClusterView known) {
    try {
      return bySlug
          .get(known.slug(), false)
          .filter(view -> view.id().equals(known.id()))
          .orElse(known);
    } catch (CacheMissException e) {
      var _ = bySlug.ask(known.slug());
      return known;
    }
  }

  /**
   * Loads the clusters of at most 1,000 tenants of brokers, for a caller that has no other name for
   * them. Blocks.
   */
  public void loadBrokerTenants(Set<UUID> tenants) {
    var loads = new ArrayList<CompletableFuture<?>>();
    // Only a replica's own lookup is superseded by a change that the feed brings meanwhile.
    for (var cluster : service.lookUpBrokerTenants(tenants).byId().values()) {
      loads.add(byId.ask(cluster.id()));
      loads.add(bySlug.ask(cluster.slug()));
    }
    loads.forEach(CompletableFuture::join);
  }

  /** Every cached cluster. */
  public Stream<ClusterView> allClusters() {
    return byId.values();
  }

  /** The number of cached clusters. */
  public long clusters() {
    return Math.max(bySlug.size(), byId.size());
  }

  /** A full directory evicts clusters that are in use, and has to look them up again. */
  public BudgetUse clusterUse() {
    return new BudgetUse(clusters(), CLUSTERS_MAX);
  }

  public boolean isFull() {
    return clusters() >= CLUSTERS_MAX;
  }

  public BudgetUse keyUse() {
    return new BudgetUse(keys(), KEYS_MAX);
  }

  /** The number of cached keys. */
  public long keys() {
    return keys.size();
  }

  /** Stores clusters and keys that were read at the time of a stamp. */
  void take(Listing listing, Freshness.Stamp stamp) {
    for (var listed : listing.byId().values()) {
      var cluster = shared(listed);
      bySlug.put(cluster.slug(), cluster, stamp);
      byId.put(cluster.id(), cluster, stamp);
    }
    for (var key : listing.keys().entrySet()) {
      keys.put(key.getKey(), key.getValue(), stamp);
      keyHashes.put(key.getValue().id(), key.getKey(), stamp);
    }
  }

  /**
   * Rereads some changed clusters and keys. A changed key has usually been revoked, so it is
   * evicted before the lookup; a cluster stays in use until the response arrives.
   *
   * @throws StateUnavailableException after the entries are evicted
   */
  void renew(Names changed) {
    changed.keyHashes().forEach(keys::forget);
    var stamp = freshness.stamp(0);
    try {
      var found = service.lookUp(changed);
      take(found, stamp);
      noteMissing(bySlug, changed.slugs(), found.bySlug(), stamp);
      noteMissing(byId, changed.ids(), found.byId(), stamp);
      noteMissing(keys, changed.keyHashes(), found.keys(), stamp);
    } catch (StateUnavailableException e) {
      changed.slugs().forEach(bySlug::forget);
      changed.ids().forEach(byId::forget);
      changed.keyHashes().forEach(keys::forget);
      throw e;
    } finally {
      if (snapshot != null) {
        snapshot.note(changed);
      }
    }
  }

  /** Fills in from the snapshot what is not loaded yet. Takes seconds in a large cell. */
  public void recall() {
    if (snapshot != null) {
      snapshot.recall();
    }
  }

  /** Restores the entries of an earlier process, except those that have changed since. */
  synchronized void restore(Listing kept, Freshness.Stamp stamp, Names changed) {
    if (!isLoaded) {
      kept.bySlug().forEach((slug, one) -> bySlug.restore(slug, one, stamp, changed.slugs()));
      kept.byId().forEach((id, one) -> byId.restore(id, one, stamp, changed.ids()));
      kept.keys().forEach((hash, key) -> keys.restore(hash, key, stamp, changed.keyHashes()));
      kept.keys().forEach((hash, key) -> keyHashes.restore(key.id(), hash, stamp, Set.of()));
    }
  }

  /** Drops the sessions on some clusters, the refused ones with them, and some ended sessions. */
  void forgetSessions(Set<String> clusterIds, Set<String> jtis) {
    if (!clusterIds.isEmpty() || !jtis.isEmpty()) {
      sessions.forgetWhere(view ->
          view.cluster() == null
              ? !clusterIds.isEmpty()
              : clusterIds.contains(view.cluster().id()) || jtis.contains(view.jti()));
    }
  }

  /**
   * Marks everything as stale until {@link #renewed}: the feed has a gap, or a change affects all
   * entries.
   */
  void markAllStale() {
    outage.ended();
    freshness.gap();
    sessions.markAllStale();
  }

  /** All clusters and keys have been reloaded since the last {@link #markAllStale}. */
  synchronized void renewed() {
    isLoaded = true;
    List.of(bySlug, byId, keys, keyHashes).forEach(Replica::forgetOutdated);
    freshness.renewed();
  }

  /** Sets the listener that is notified when a cached cluster or key changes or is removed. */
  void listen(ChangeFollower.Listener changes) {
    listener = changes;
  }

  private <T> T orRecall(Supplier<T> lookup) {
    try {
      return lookup.get();
    } catch (StateUnavailableException e) {
      recall();
      throw e;
    }
  }

  private Replica<ClusterView> clusters(
      Function<Names, Set<String>> kind, Function<Listing, Map<String, ClusterView>> index) {
    return replica(
        CLUSTERS_MAX,
        _ -> 1,
        kind,
        (found, name) -> Optional.ofNullable(index.apply(found).get(name)).map(this::shared),
        before -> listener.changed("cluster", before.id()));
  }

  private <V> Replica<V> replica(
      long entriesMax,
      ToIntFunction<V> weight,
      Function<Names, Set<String>> kind,
      BiFunction<Listing, String, Optional<V>> pick,
      Consumer<V> replaced) {
    return new Replica<>(
        entriesMax,
        weight,
        freshness,
        outage,
        name -> lookups.ask(new Lookup(kind, name)).thenApply(found -> pick.apply(found, name)),
        (name, before) -> {
          if (snapshot != null) {
            snapshot.note(kind, name);
          }
          if (before != null) {
            replaced.accept(before);
          }
        });
  }

  private Function<Lookup, Listing> lookUp(List<Lookup> batch) {
    var names = new Names();
    batch.forEach(lookup -> lookup.kind().apply(names).add(lookup.name()));
    var found = orRecall(() -> service.lookUp(names));
    return _ -> found;
  }

  ClusterView shared(ClusterView cluster) {
    return byTerms
        .get(cluster.terms(), _ -> cluster)
        .named(cluster.id(), cluster.slug(), cluster.brokerTenantUuid());
  }

  private static void noteMissing(
      Replica<?> replica, Set<String> asked, Map<String, ?> found, Freshness.Stamp stamp) {
    asked.stream()
        .filter(name -> !found.containsKey(name))
        .forEach(name -> replica.put(name, null, stamp));
  }

  /** Whether lookups fail at present. They also do while the feed responds without a database. */
  public boolean isStateFailing() {
    return outage.isRecent();
  }
}
