package dev.queencell.state.control;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * Manages users' roles on clusters (tenants' sets of queues). {@link #setRole} refuses to remove a
 * cluster's last admin, unless its tenant is closed; {@link Provisioning} stores any role, since
 * the external system that calls it manages the roles.
 *
 * <p>{@link #store} maintains an invariant: anyone who saw the invitation or reset link of an
 * unverified account is an admin of every cluster on which that account has a role, and so gains
 * nothing by taking the account over.
 */
public final class Members {

  public static final List<String> ROLES = List.of("admin", "producer", "consumer", "viewer");

  private Members() {}

  /**
   * Grants or changes a role; null removes the role.
   *
   * @throws HttpProblem 404 {@code not_found} alike for an unknown email and another tenant's, and
   *     if there is no role to remove; 400 when the cluster would have no admin who can sign in;
   *     409 when an unverified account may not join the cluster, and for a former member
   */
  public static AdminRemoval setRole(Mutation tx, UUID clusterId, String email, String role)
      throws SQLException {
    var cluster = Clusters.lock(tx, clusterId);
    tx.change("links/lock");
    var account = Accounts.inTenant(tx, cluster.tenantId(), email).orElseThrow(() -> nobody(email));
    var user = account.id();
    var was = lockRole(tx, cluster, user);
    if (was == null && role == null) {
      throw Refusal.notFound("email: '%s' has no role on this cluster".formatted(email))
          .about("email");
    }
    if (Objects.equals(was, role)) {
      return AdminRemoval.NONE;
    }
    if (needsInvitation(tx, cluster, account)) {
      throw Refusal.conflict(
              "email: '%s' is no longer a member; send an invitation".formatted(email))
          .about("email");
    }
    var managed = managedClusters(tx, cluster);
    var removal = store(tx, cluster, account, was, role);
    if ("admin".equals(was) && Closings.of(tx, cluster.tenantId()).isEmpty()) {
      requireAdminLeft(tx, cluster, managed, role == null ? "remove" : "demote");
    }
    return removal;
  }

  /**
   * Checks the outcome of an admin's removal, which may have revoked other admins' passwords. The
   * refusal rolls all of it back. The control plane may leave only admins without a password: the
   * operator must be able to lock out a stolen account at once, and can issue reset links.
   *
   * @param managed the {@link #managedClusters} before the removal
   */
  private static void requireAdminLeft(
      Mutation tx, ClusterRow cluster, List<UUID> managed, String verb) throws SQLException {
    if (!tx.holds("members/has_admin", cluster.id())) {
      throw new HttpProblem(
          400, "cannot %s the last admin of this cluster".formatted(verb), "invalid_request");
    }
    if (tx.isAtConsole() && !managedClusters(tx, cluster).containsAll(managed)) {
      throw new HttpProblem(
          400,
          "cannot %s this admin, because no other admin could sign in afterwards; another admin must first set a password with a reset link that is emailed or comes from %s"
              .formatted(verb, SignUp.rules(tx).describeOperator()),
          "invalid_request");
    }
  }

  /** The clusters of this cluster's tenant that have an admin who can sign in. */
  private static List<UUID> managedClusters(Tx tx, ClusterRow cluster) throws SQLException {
    return tx.list("members/managed_clusters", UUID.class, cluster.tenantId());
  }

  /** Locks a user's role and reads it; null for none. */
  static String lockRole(Tx tx, ClusterRow cluster, UUID user) throws SQLException {
    return tx.one("members/role_for_update", String.class, user, cluster.id()).orElse(null);
  }

  /**
   * Stores a changed role with its audit row, and notifies the proxies; null stands for no role.
   */
  static AdminRemoval store(
      Mutation tx, ClusterRow cluster, Account account, String was, String role)
      throws SQLException {
    var target = AuditSubject.in(cluster, account.id());
    if (role == null) {
      tx.change("members/remove", account.id(), cluster.id());
      tx.change("members/note_lost_role", account.id());
      tx.audit(target, "member_revoked", Json.object().put("role", was));
    } else {
      if (was == null) {
        requireMayJoin(tx, cluster, account);
      }
      tx.change("tenants/grant_role", account.id(), cluster.id(), role);
      var meta = Json.object().put("role", role);
      tx.audit(target, "member_granted", was == null ? meta : meta.put("former_role", was));
    }
    // A pending invitation would undo this decision.
    tx.change(
        "links/withdraw",
        cluster.tenantId(),
        cluster.id(),
        EmailAddress.spellings(account.email()));
    tx.clusterChanged(cluster);
    return "admin".equals(was) ? AdminRemoval.run(tx, cluster, account) : AdminRemoval.NONE;
  }

  /** A tenant's admins can't bring back a former member without that person's consent. */
  static boolean needsInvitation(Mutation tx, ClusterRow cluster, Account account)
      throws SQLException {
    return tx.isAtConsole()
        && tx.holds("members/was_removed", account.id())
        && Accounts.roles(tx, account).stream()
            .noneMatch(role -> role.tenantId().equals(cluster.tenantId()));
  }

  static boolean mayJoin(Tx tx, ClusterRow cluster, Account account) throws SQLException {
    return account.verified() || tx.holds("accounts/may_gain_role", account.id(), cluster.id());
  }

  static void requireMayJoin(Tx tx, ClusterRow cluster, Account account) throws SQLException {
    if (!mayJoin(tx, cluster, account)) {
      throw unverified(account, "somebody who is not an admin of this cluster");
    }
  }

  private static HttpProblem unverified(Account account, String holder) {
    return Refusal.conflict(
            "email: '%s' is not verified, and %s may control the account; to verify the email address, use a reset link that is emailed or comes from the operator"
                .formatted(account.email(), holder))
        .about("email");
  }

  /**
   * Makes somebody an operator of the whole cell, or an ordinary user again; see {@link
   * AdminRemoval#ofOperator}.
   */
  public static AdminRemoval setOperator(
      Mutation tx, String email, boolean enabled, boolean keepPasswords) throws SQLException {
    tx.change("links/lock");
    var first = Accounts.ofAddress(tx, email).stream().findFirst().orElseThrow(() -> nobody(email));
    var user = Accounts.lock(tx, first.id());
    if (enabled && !user.verified()) {
      throw unverified(user, "a tenant's admin");
    }
    if (user.isOperator() != enabled) {
      tx.change("members/set_operator", enabled, user.id());
      var meta = Json.object().put("enabled", enabled);
      tx.audit(user.target(), "operator_set", meta);
      tx.everythingChanged();
    }
    return user.isOperator() && !enabled
        ? AdminRemoval.ofOperator(tx, user, keepPasswords)
        : AdminRemoval.NONE;
  }

  /** Another tenant's account gets the same error as an unknown one, and so stays hidden. */
  private static HttpProblem nobody(String email) {
    return Refusal.notFound(
            "email: there is no account '%s' here; create or invite it first".formatted(email))
        .about("email");
  }
}
