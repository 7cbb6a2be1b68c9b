package dev.queencell.state.control;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import dev.queencell.http.sql.Tx;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

/**
 * People's roles on clusters. A cluster that has an admin keeps one: who takes the last one away is
 * refused.
 */
public final class Members {

  public static final List<String> ROLES = List.of("admin", "producer", "consumer", "viewer");

  private Members() {}

  /**
   * Gives a role, or changes it.
   *
   * @throws HttpProblem 404 {@code not_found} for an unknown or a foreign email alike, 400 when it
   *     would leave no admin
   */
  public static void grant(Mutation tx, UUID clusterId, String email, String role)
      throws SQLException {
    var cluster = Clusters.lock(tx, clusterId);
    var user = user(tx, cluster, email);
    var was = tx.one("members/role_for_update", String.class, user, clusterId);
    if (was.filter(role::equals).isPresent()) {
      return;
    }
    if (was.filter("admin"::equals).isPresent()) {
      refuseLastAdmin(tx, user, clusterId, "demote");
    }
    tx.change("tenants/grant_role", user, clusterId, role);
    tx.audit(Target.in(cluster, user), "member_granted", Json.object().put("role", role));
    tx.clusterChanged(cluster);
  }

  /**
   * Takes a role away.
   *
   * @throws HttpProblem 404 {@code not_found} where there is none, 400 when it would leave no admin
   */
  public static void remove(Mutation tx, UUID clusterId, String email) throws SQLException {
    var cluster = Clusters.lock(tx, clusterId);
    var user = user(tx, cluster, email);
    var was =
        tx.one("members/role_for_update", String.class, user, clusterId)
            .orElseThrow(() -> notFound("'%s' has no role on this cluster", email));
    if (was.equals("admin")) {
      refuseLastAdmin(tx, user, clusterId, "remove");
    }
    tx.change("members/remove", user, clusterId);
    tx.audit(Target.in(cluster, user), "member_revoked", Json.object().put("role", was));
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

  private static UUID user(Tx tx, Clusters.Cluster cluster, String email) throws SQLException {
    return tx.one("members/user_of_tenant", UUID.class, cluster.tenantId(), email)
        .orElseThrow(() -> nobody(email));
  }

  private static void refuseLastAdmin(Mutation tx, UUID user, UUID clusterId, String verb)
      throws SQLException {
    if (!tx.holds("members/has_other_admin", clusterId, user)) {
      throw new HttpProblem(
          400, "cannot %s the last admin of this cluster".formatted(verb), "invalid_request");
    }
  }

  /** The same for one that is unknown and one of another tenant, which is nobody's business. */
  private static HttpProblem nobody(String email) {
    return notFound("there is no account '%s' here; it has to be made first", email);
  }

  private static HttpProblem notFound(String text, String email) {
    return Refusal.notFound("email: " + text.formatted(email));
  }
}
