package dev.queencell.state.control;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * A write transaction on the tenant state. It writes audit rows, and collects the cache
 * invalidations for the proxies, which {@link TransactionRunner} appends to the change feed just
 * before the commit.
 */
public final class Mutation extends Tx {
  /**
   * Audit rows count in no quota, so this limit stops a looping session from writing them without
   * end.
   */
  private static final int ACTS_OF_PEOPLE_PER_DAY_MAX = 2_000;

  /** Actions that remove access are never refused. Each follows a grant, which was counted. */
  private static final Set<String> WITHDRAWALS =
      Set.of("api_key_revoked", "member_revoked", "invitation_withdrawn", "user_deleted");

  private final UUID operator;
  private final UUID consoleUser;
  private final List<Object[]> changes = new ArrayList<>();
  private boolean changesKnown;
  private String actorWithoutSession = "control_plane";

  /**
   * @param operator the operator who calls the control plane with a session, or null
   * @param consoleUser the user who acts at a cluster's console, or null
   */
  Mutation(Tx tx, UUID operator, UUID consoleUser) {
    super(tx);
    this.operator = operator;
    this.consoleUser = consoleUser;
  }

  /**
   * Audits the caller's action; {@code meta} never holds a secret. A change at the console gets a
   * second row that names its user.
   *
   * @throws HttpProblem 429 for a change at the console, see {@link #requireAuditCapacity}
   */
  public void audit(AuditSubject target, String action, ObjectNode meta) throws SQLException {
    note(actor(), operator, target, action, meta);
    if (consoleUser != null) {
      if (!WITHDRAWALS.contains(action)) {
        requireAuditCapacity(target);
      }
      auditUser(consoleUser, target, "console_" + action, meta);
    }
  }

  /** The account whose session makes this change; null for the admin token and the cell. */
  UUID person() {
    return consoleUser == null ? operator : consoleUser;
  }

  /**
   * Whether a person makes this change at a cluster's console, and not through the control plane.
   */
  boolean isAtConsole() {
    return consoleUser != null;
  }

  /** Attributes the following audit rows to the cell itself instead of the admin token. */
  public void actAsCell() {
    actorWithoutSession = "system";
  }

  /** Audits in one statement the same action of the control plane's caller on each cluster. */
  void auditEach(List<? extends ClusterRow> clusters, String action, ObjectNode meta)
      throws SQLException {
    change(
        "ledger/insert_operations_of_clusters",
        actor(),
        Objects.toString(operator, null),
        action,
        meta.toString(),
        clusters.stream().map(ClusterRow::tenantId).toList(),
        clusters.stream().map(ClusterRow::id).toList(),
        clusters.stream().map(ClusterRow::slug).toList());
  }

  /** Audits an action that the service took on its own. */
  public void auditSystem(AuditSubject target, String action, ObjectNode meta) throws SQLException {
    note("system", null, target, action, meta);
  }

  /** Audits a user's action. */
  public void auditUser(UUID userId, AuditSubject target, String action, ObjectNode meta)
      throws SQLException {
    note("user", userId, target, action, meta);
  }

  /**
   * Audits an action that is never refused, unless the tenant's users have used half of their daily
   * audit rows. So no viewer can use up the admins' rows.
   */
  public void auditUserIfCapacity(UUID userId, AuditSubject target, String action)
      throws SQLException {
    if (actsOfPeople(target) < ACTS_OF_PEOPLE_PER_DAY_MAX / 2) {
      auditUser(userId, target, action, Json.object());
    }
  }

  /**
   * Refuses a user's change once the users of the target's tenant have used up their daily audit
   * rows.
   *
   * @throws HttpProblem 429
   */
  public void requireAuditCapacity(AuditSubject target) throws SQLException {
    if (actsOfPeople(target) >= ACTS_OF_PEOPLE_PER_DAY_MAX) {
      throw Refusal.tooMany(
          "a tenant's users can make at most %d changes in 24 hours; requests with an API key do not count"
              .formatted(ACTS_OF_PEOPLE_PER_DAY_MAX));
    }
  }

  /** Audits an action that was made with an API key. */
  public void auditKey(UUID keyId, AuditSubject target, String action, ObjectNode meta)
      throws SQLException {
    note("api_key", keyId, target, action, meta);
  }

  /** Invalidates this cluster in the proxies' caches, also where it is cached as unknown. */
  public void clusterChanged(UUID id, String slug) {
    forget("cluster", id, slug, null, null);
  }

  public void clusterChanged(ClusterRow cluster) {
    clusterChanged(cluster.id(), cluster.slug());
  }

  /** Invalidates this key in the proxies' caches, also where it is cached as unknown. */
  public void keyChanged(UUID clusterId, String keyHash) {
    forget("key", clusterId, null, keyHash, null);
  }

  /**
   * Announces a new cluster. A proxy looks up a cluster that it has not cached, so the caller does
   * not wait for this.
   */
  void clusterCreated(ClusterRow cluster) {
    changes.add(new Object[] {"cluster", cluster.id(), cluster.slug(), null, null});
  }

  /** Announces a new key; see {@link #clusterCreated}. */
  void keyCreated(UUID clusterId, String keyHash) {
    changes.add(new Object[] {"key", clusterId, null, keyHash, null});
  }

  /** Invalidates this session in the proxies' caches. */
  public void sessionEnded(String jti) {
    forget("session", null, null, null, jti);
  }

  /** Makes the proxies reload their live settings. */
  public void settingsChanged() {
    forget("settings", null, null, null, null);
  }

  /** Invalidates everything in the proxies' caches. */
  public void everythingChanged() {
    forget("all", null, null, null, null);
  }

  /** Appends the invalidations to the change feed; returns the last one's number, or 0 for none. */
  long conclude() throws SQLException {
    if (changes.isEmpty()) {
      return 0;
    }
    change("ledger/lock_feed");
    return number("ledger/insert_changes", Json.mapper().writeValueAsString(changes));
  }

  /** Whether something changed that a proxy may have cached. */
  boolean changesKnown() {
    return changesKnown;
  }

  private long actsOfPeople(AuditSubject target) throws SQLException {
    return number("ledger/acts_of_people", target.tenantId());
  }

  private String actor() {
    return operator == null ? actorWithoutSession : "user";
  }

  private void forget(String kind, UUID clusterId, String clusterSlug, String keyHash, String jti) {
    changesKnown = true;
    changes.add(new Object[] {kind, clusterId, clusterSlug, keyHash, jti});
  }

  private void note(String actor, UUID actorId, AuditSubject target, String action, ObjectNode meta)
      throws SQLException {
    change(
        "ledger/insert_operation",
        target.tenantId(),
        target.clusterId(),
        actor,
        Objects.toString(actorId, null),
        action,
        target.name().toString(),
        meta.toString());
  }
}
