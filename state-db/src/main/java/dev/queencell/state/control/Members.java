package dev.queencell.state.control;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * People's roles on clusters. {@link #setRole} refuses to take a cluster's last admin away; {@link
 * Provisioning} stores any role, since the calling system keeps the roles.
 */
public final class Members {

  public static final List<String> ROLES = List.of("admin", "producer", "consumer", "viewer");

  private Members() {}

  /**
   * Gives or changes a role; null takes the role away.
   *
   * @throws HttpProblem 404 {@code not_found} for an unknown or a foreign email alike, and where no
   *     role is there to take away; 400 when the cluster would have no admin
   */
  public static void setRole(Mutation tx, UUID clusterId, String email, String role)
      throws SQLException {
    var cluster = Clusters.lock(tx, clusterId);
    var user =
        tx.one("members/user_of_tenant", UUID.class, cluster.tenantId(), email)
            .orElseThrow(() -> nobody(email));
    var was = lockRole(tx, cluster, user);
    if (was == null && role == null) {
      throw Refusal.notFound("email: '%s' has no role on this cluster".formatted(email));
    }
    if (Objects.equals(was, role)) {
      return;
    }
    if ("admin".equals(was) && !tx.holds("members/has_other_admin", clusterId, user)) {
      var verb = role == null ? "remove" : "demote";
      throw new HttpProblem(
          400, "cannot %s the last admin of this cluster".formatted(verb), "invalid_request");
    }
    if (role == null) {
      tx.change("members/remove", user, clusterId);
      tx.change("members/note_lost_role", user);
      tx.audit(Target.in(cluster, user), "member_revoked", Json.object().put("role", was));
      tx.clusterChanged(cluster);
    } else {
      store(tx, cluster, user, role);
    }
  }

  /** Holds a user's role and reads it; null for none. */
  static String lockRole(Tx tx, ClusterRow cluster, UUID user) throws SQLException {
    return tx.one("members/role_for_update", String.class, user, cluster.id()).orElse(null);
  }

  /** Stores a changed role with its audit row, and tells the edge. */
  static void store(Mutation tx, ClusterRow cluster, UUID user, String role) throws SQLException {
    tx.change("tenants/grant_role", user, cluster.id(), role);
    tx.audit(Target.in(cluster, user), "member_granted", Json.object().put("role", role));
    tx.clusterChanged(cluster);
  }

  /** Makes somebody an operator of the whole cell, or an ordinary user again. */
  public static void setOperator(Mutation tx, String email, boolean enabled) throws SQLException {
    var user =
        tx.one("tenants/user_by_email", Users.Account.class, email)
            .orElseThrow(() -> nobody(email));
    if (user.isOperator() != enabled) {
      tx.change("members/set_operator", enabled, user.id());
      var meta = Json.object().put("enabled", enabled);
      tx.audit(user.target(), "operator_set", meta);
      tx.everythingChanged();
    }
  }

  /** An account of another tenant gets the refusal of an unknown one, and so stays hidden. */
  private static HttpProblem nobody(String email) {
    return Refusal.notFound(
        "email: there is no account '%s' here; it has to be made first".formatted(email));
  }
}
