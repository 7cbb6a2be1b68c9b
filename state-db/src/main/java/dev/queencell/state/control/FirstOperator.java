package dev.queencell.state.control;

import dev.queencell.http.Json;
import java.util.UUID;

/**
 * The account with which the owner of a cell first signs in. The account lives in a tenant of its
 * own, whose cluster shows the queues that clients make at the broker without naming a tenant.
 * Thread-safe.
 */
public final class FirstOperator {
  private record Login(UUID id, String passwordHash) {}

  private static final String TENANT = "cell-operators";
  private static final String TENANT_NAME = "Operators";
  private static final String CLUSTER = "broker-default";

  /** The plan without limits: nothing limits those clients at the broker either. */
  private static final String PLAN = "bench";

  private final Ledger ledger;

  public FirstOperator(Ledger ledger) {
    this.ledger = ledger;
  }

  /**
   * Makes the account, or gives the known one this password. An account that has lost the
   * operator's rights does not get them back.
   *
   * @param cell slug or id; null means the only cell
   * @throws dev.queencell.http.HttpProblem 409 when another tenant has the address or the cluster's
   *     slug
   */
  public Made<UUID> ensure(String email, String password, String cell) {
    boolean unchanged =
        ledger
            .read(tx -> tx.one("sessions/login", Login.class, email))
            .filter(known -> Users.matches(password, known.passwordHash()))
            .isPresent();
    var hash = unchanged ? null : Users.hash(password);
    return ledger.write(
        mutation -> {
          var tx = mutation.tx();
          var made =
              Clusters.ensure(
                  mutation, new Clusters.Creation(TENANT, TENANT_NAME, CLUSTER, PLAN, cell));
          var cluster = made.cluster();
          if (made.created()
              && !tx.one("clusters/namespace_is_taken", Boolean.class, Clusters.DEFAULT_NAMESPACE)
                  .orElseThrow()) {
            tx.change("clusters/set_namespace", Clusters.DEFAULT_NAMESPACE, cluster.id());
          }
          var known = tx.one("members/user_of_tenant", UUID.class, cluster.tenantId(), email);
          var id = known.orElseGet(UUID::randomUUID);
          if (known.isEmpty()) {
            if (tx.one("tenants/insert_user", UUID.class, id, cluster.tenantId(), email, hash)
                .isEmpty()) {
              throw Refusal.conflict("email: that address belongs to another tenant");
            }
            tx.change("members/set_operator", true, id);
            mutation.audit(
                cluster.tenantId(),
                null,
                "operator_set",
                id.toString(),
                Json.object().put("enabled", true));
          } else if (hash != null) {
            tx.change("tenants/set_password", hash, id);
            mutation.audit(cluster.tenantId(), null, "password_set", id.toString(), Json.object());
          }
          return new Made<>(id, known.isEmpty());
        });
  }
}
