package dev.queencell.broker.writer.state;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.engine.PlanTerms;
import dev.queencell.broker.journal.Snapshot;
import dev.queencell.platform.sql.Statements;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * What the tenants' plans say about new queues and partitions. Requests name the terms, and the
 * last one counts. The default retention is also stored with the tenant's next queue or timer,
 * since a timer may make its queue after a restart and before any request.
 */
public final class TenantPlans {
  private static final Statements SQL = Statements.beside(TenantPlans.class);

  private final Map<UUID, PlanTerms> named;
  private final Map<UUID, Integer> storedSeconds = new HashMap<>();

  /** The codes that came with a proxy's inventories, which also cover tenants without requests. */
  private final Map<UUID, String> codes = new HashMap<>();

  /**
   * @param named is filled by the threads of requests
   */
  public TenantPlans(Map<UUID, PlanTerms> named) {
    this.named = named;
  }

  public void load(Snapshot snapshot) throws SQLException {
    snapshot.defaultRetentions().forEach(row -> storedSeconds.put(row.tenant(), row.seconds()));
  }

  /** The default retention of a tenant's new queues; 0 for none. A commit stores a changed one. */
  int retentionSeconds(UUID tenant, OpenCommit commit) {
    int stored = storedSeconds.getOrDefault(tenant, 0);
    var plan = named.get(tenant);
    if (plan == null || plan.retentionSeconds() == stored) {
      return stored;
    }
    int seconds = plan.retentionSeconds();
    storedSeconds.put(tenant, seconds);
    commit.change(SQL, "plans/put", tenant, seconds);
    return seconds;
  }

  /** The cap on the partitions of a tenant's queues; 0 while no request has named the plan. */
  int partitionsMax(UUID tenant) {
    var plan = named.get(tenant);
    return plan == null ? 0 : plan.partitionsMax();
  }

  /** Whether a tenant's plan is known to cap its partitions. */
  public boolean capsPartitions(UUID tenant) {
    int cap = partitionsMax(tenant);
    return cap != 0 && cap != PlanHeaders.NO_LIMIT;
  }

  /** A tenant's terms; without limits while no request has named its plan. */
  PlanTerms of(UUID tenant) {
    return named.getOrDefault(tenant, PlanTerms.UNLIMITED);
  }

  /** The code of a tenant's plan; empty while no proxy has told it. */
  public String code(UUID tenant) {
    var plan = named.get(tenant);
    return plan == null || plan.code().isEmpty() ? codes.getOrDefault(tenant, "") : plan.code();
  }

  public void noteCode(UUID tenant, String code) {
    codes.put(tenant, code.intern());
    named.computeIfPresent(tenant, (_, plan) -> plan.withCode(code));
  }

  /** Forgets the terms of a tenant that has come or gone, but for its stored default or null. */
  public void replace(UUID tenant, Integer seconds) {
    named.remove(tenant);
    codes.remove(tenant);
    storedSeconds.compute(tenant, (_, _) -> seconds);
  }

  /** Removes the terms of a tenant that is deleted. */
  public void forget(UUID tenant, OpenCommit commit) {
    named.remove(tenant);
    codes.remove(tenant);
    if (storedSeconds.remove(tenant) != null) {
      commit.change(SQL, "plans/forget", tenant);
    }
  }
}
