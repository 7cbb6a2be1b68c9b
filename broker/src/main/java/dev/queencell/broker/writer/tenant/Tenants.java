package dev.queencell.broker.writer.tenant;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.engine.TenantTotals;
import dev.queencell.broker.storage.Rows.LimitsRow;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.storage.journal.Snapshot;
import dev.queencell.broker.writer.tenant.Tenant.Move;
import dev.queencell.broker.writer.tenant.Tenant.State;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The registry of {@link Tenant} records by id, for one term. A tenant without queues and limits
 * needs no record. Limits are <em>named</em> when the proxy sends them with a request; those hold
 * at once, and a later commit <em>stores</em> them. Only the writer's thread changes states, stores
 * limits, or calls {@link #markUsed} and {@link #leastRecentlyUsedFirst()}; the rest is
 * thread-safe.
 */
public final class Tenants {
  private static final int SHARED_LIMITS_MAX = 256;

  /** Most tenants have the limits of one of a few plans, and share one object. */
  private final Map<TenantLimits, TenantLimits> sharedLimits = new ConcurrentHashMap<>();

  private final Map<UUID, Tenant> byId = new ConcurrentHashMap<>();
  private final SequencedSet<Tenant> loaded = new LinkedHashSet<>();

  /** Reads limits, sums and moves, before the term serves. */
  public void load(Snapshot snapshot) throws SQLException {
    snapshot.traceSums().forEach(sum -> addTraceBytes(sum.tenant(), sum.bytes()));
    snapshot.movingTenants().forEach(row -> shut(row.tenant(), row.gone()));

    var parsed = new HashMap<String, TenantLimits>();
    for (var row : snapshot.limits()) {
      replaceLimits(row.tenant(), parsed.computeIfAbsent(row.json(), TenantLimits::parse));
    }
  }

  /** Null for a tenant of which nothing is known. */
  public Tenant find(UUID id) {
    return byId.get(id);
  }

  public Collection<Tenant> all() {
    return Collections.unmodifiableCollection(byId.values());
  }

  /** Changes a record atomically. Creates it if needed, and drops it if only defaults are left. */
  private void change(UUID id, Consumer<Tenant> change) {
    byId.compute(
        id,
        (_, known) -> {
          var tenant = known == null ? new Tenant(id) : known;
          change.accept(tenant);
          return tenant.isBlank() ? null : tenant;
        });
  }

  // State.

  public State state(UUID id) {
    var tenant = find(id);
    return tenant == null ? State.EMPTY : tenant.state();
  }

  public void become(UUID id, State next, TenantSummary summary) {
    change(
        id,
        tenant -> {
          tenant.become(next, summary);
          if (next == State.LOADED) {
            loaded.add(tenant);
          } else {
            loaded.remove(tenant);
            tenant.staysUntilMicros = 0;
          }
        });
  }

  /** The figures of a tenant's queues that are not in memory; null while there are none. */
  public TenantSummary summary(UUID id) {
    var tenant = find(id);
    return tenant == null ? null : tenant.summary();
  }

  /** Whether some of a tenant's queues are not in memory. */
  public boolean isUnloaded(UUID id) {
    return summary(id) != null;
  }

  /** Whether a tenant is unloaded with only a placeholder for a summary, as after a crash. */
  public boolean lacksFigures(UUID id) {
    var summary = summary(id);
    return summary != null && !summary.isKnown();
  }

  public Stream<TenantSummary> summaries() {
    return all().stream().map(Tenant::summary).filter(Objects::nonNull);
  }

  /** The same by tenant; a copy. */
  public Map<UUID, TenantSummary> summariesById() {
    var summaries = new HashMap<UUID, TenantSummary>();
    byId.forEach((id, tenant) -> summaries.compute(id, (_, _) -> tenant.summary())); // skips a null
    return summaries;
  }

  /** Only the loaded tenants. */
  public SequencedSet<Tenant> leastRecentlyUsedFirst() {
    return Collections.unmodifiableSequencedSet(loaded);
  }

  /** Makes a tenant the most recently used, and returns it; null unless its state is LOADED. */
  public Tenant markUsed(UUID id, long nowMicros) {
    var tenant = find(id);
    if (tenant == null || tenant.state() != State.LOADED) {
      return null;
    }
    loaded.addLast(tenant);
    tenant.usedMicros = nowMicros;
    tenant.isUnasked = false;
    return tenant;
  }

  // Moves.

  /** Refuses a tenant's requests: it moves, or is {@code gone} for good. */
  public void shut(UUID id, boolean gone) {
    change(id, tenant -> tenant.move = gone ? Move.GONE : Move.UNDER_WAY);
  }

  public void open(UUID id) {
    change(id, tenant -> tenant.move = Move.NONE);
  }

  /** Whether a tenant moves to or from another broker, or has left for good. */
  public boolean isMoving(UUID id) {
    return moveRefusal(id) != null;
  }

  /** The refusal of a tenant's requests during or after its move; else null. */
  public EngineUnavailableException moveRefusal(UUID id) {
    var tenant = find(id);
    var move = tenant == null ? Move.NONE : tenant.move;
    return move == Move.NONE ? null : EngineUnavailableException.moving(move == Move.GONE);
  }

  // Sums, for quotas: consumer groups, and bytes of dead letters and of clients' trace events.

  public TenantTotals sums(UUID id) {
    var tenant = find(id);
    return tenant == null ? TenantTotals.NONE : tenant.sums;
  }

  public TenantTotals total() {
    return all().stream().map(one -> one.sums).reduce(TenantTotals.NONE, TenantTotals::plus);
  }

  /** The tenants with sums or a summary, as a new set. */
  public Set<UUID> withFigures() {
    return all().stream()
        .filter(tenant -> tenant.summary() != null || !tenant.sums.equals(TenantTotals.NONE))
        .map(tenant -> tenant.id)
        .collect(Collectors.toCollection(HashSet::new));
  }

  public void addGroups(UUID id, long more) {
    add(id, new TenantTotals(more, 0, 0));
  }

  public void addDeadLetterBytes(UUID id, long more) {
    add(id, new TenantTotals(0, more, 0));
  }

  public void addTraceBytes(UUID id, long more) {
    add(id, new TenantTotals(0, 0, more));
  }

  private void add(UUID id, TenantTotals more) {
    change(id, tenant -> tenant.sums = tenant.sums.plus(more));
  }

  /** The last verdict on its storage quota, for ephemeral pushes and those during an outage. */
  public boolean wasFull(UUID id) {
    var tenant = find(id);
    return tenant != null && tenant.wasFull;
  }

  public void noteFull(UUID id, boolean isFull) {
    change(id, tenant -> tenant.wasFull = isFull);
  }

  // Limits.

  public TenantLimits limits(UUID id) {
    var tenant = find(id);
    return tenant == null ? TenantLimits.UNKNOWN : tenant.limits();
  }

  public void nameLimits(UUID id, TenantLimits limits) {
    change(id, tenant -> tenant.namedLimits = shared(limits));
  }

  private TenantLimits shared(TenantLimits limits) {
    if (sharedLimits.size() >= SHARED_LIMITS_MAX) {
      sharedLimits.clear(); // Tenants keep their objects; this only bounds the map.
    }
    return sharedLimits.computeIfAbsent(limits, same -> same);
  }

  /** Records the code of a tenant's plan, which a proxy also sends for tenants without requests. */
  public void namePlan(UUID id, String code) {
    change(
        id,
        tenant -> {
          if (!tenant.limits().plan().equals(code)) {
            tenant.namedLimits = shared(tenant.limits().withPlan(code));
          }
        });
  }

  /** Takes earlier named limits, which may not be stored yet; others only where it has none. */
  public void inheritLimits(Tenants earlier) {
    for (var tenant : earlier.all()) {
      boolean takesEarlier =
          tenant.namedLimits != null || limits(tenant.id).equals(TenantLimits.UNKNOWN);
      if (takesEarlier && !tenant.limits().equals(TenantLimits.UNKNOWN)) {
        nameLimits(tenant.id, tenant.limits());
      }
    }
  }

  /**
   * Keeps limits on a standby, as stored rather than named. The database's owner may store newer
   * ones, so {@link #inheritLimits} takes these only for tenants without limits.
   */
  public void rememberLimits(Tenants earlier) {
    earlier.all().forEach(tenant -> replaceLimits(tenant.id, tenant.limits()));
  }

  public void storeChangedLimits(UUID id, Commit rows) {
    var tenant = find(id);
    var named = tenant == null ? null : tenant.namedLimits;
    if (named != null && !named.equals(tenant.storedLimits)) {
      tenant.storedLimits = named;
      rows.limits.add(new LimitsRow(id, named.toJson()));
    }
  }

  /** Forgets the limits that requests named, in favour of those that are stored now. */
  public void replaceLimits(UUID id, TenantLimits stored) {
    change(
        id,
        tenant -> {
          tenant.namedLimits = null;
          tenant.storedLimits = stored;
        });
  }
}
