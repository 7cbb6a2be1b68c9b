package dev.queencell.state.incident;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Target;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ObjectNode;

/**
 * Keeps each cluster's open incidents, and decides which are mailed. An incident is mailed once,
 * together with the others of the same check. Beyond the daily limit it waits for the next day.
 */
public final class Incidents {
  /**
   * A cluster's switch, and its incidents as the broker described them, each with {@code notified}.
   */
  public record Open(boolean mailEnabled, List<ObjectNode> incidents) {}

  /**
   * A cluster whose check is due.
   *
   * @param served false while the cluster is suspended, and its consumers can't work
   * @param signals as they were at the claim
   */
  public record Check(
      UUID id, String slug, UUID tenantId, UUID brokerTenantUuid, boolean served, String signals) {}

  private static final int DAILY_NOTICES_MAX = 5;

  /** A notice describes so many incidents, and counts the others. */
  private static final int DESCRIBED_MAX = 10;

  private Incidents() {}

  public static Open of(Tx tx, UUID clusterId) throws SQLException {
    return tx.one("incidents/of_cluster", Open.class, clusterId).orElse(new Open(true, List.of()));
  }

  /** Switches a cluster's mails on or off; its incidents are listed either way. */
  public static Open setMail(Mutation tx, UUID clusterId, boolean enabled) throws SQLException {
    if (of(tx, clusterId).mailEnabled() != enabled) {
      var cluster = Clusters.get(tx, clusterId);
      tx.change("incidents/set_mail", clusterId, enabled);
      tx.audit(Target.of(cluster), "incident_mail_set", Json.object().put("enabled", enabled));
    }
    return of(tx, clusterId);
  }

  /**
   * Replaces a cluster's incidents by those that its broker has found, and mails the new ones.
   *
   * @param recheckSeconds null where only a new signal can change the incidents
   */
  public static void store(Tx tx, Check check, List<ObjectNode> found, Long recheckSeconds)
      throws SQLException {
    var before = tx.one("incidents/lock", Open.class, check.id()).orElse(null);
    if (before == null) {
      return;
    }
    var notified =
        before.incidents().stream()
            .filter(one -> one.get("notified").booleanValue())
            .map(Incidents::identity)
            .collect(Collectors.toSet());
    var fresh = found.stream().filter(one -> !notified.contains(identity(one))).toList();
    boolean due = before.mailEnabled() && !fresh.isEmpty();
    boolean sends = due && tx.change("incidents/count_notice", check.id(), DAILY_NOTICES_MAX) > 0;
    if (sends) {
      tx.change("incidents/insert_notice", notice(check, fresh).toString());
    }
    var open = Json.mapper().createArrayNode();
    found.forEach(
        one -> open.add(one.deepCopy().put("notified", sends || notified.contains(identity(one)))));
    tx.change(
        "incidents/store",
        open.toString(),
        recheckSeconds,
        due && !sends,
        check.signals(),
        check.id());
  }

  private static ObjectNode identity(ObjectNode incident) {
    return incident.deepCopy().retain("kind", "queue", "name");
  }

  private static ObjectNode notice(Check check, List<ObjectNode> incidents) {
    var payload =
        Json.object()
            .put("tenant_id", check.tenantId().toString())
            .put("cluster_id", check.id().toString())
            .put("slug", check.slug())
            .put("count", incidents.size());
    incidents.stream().limit(DESCRIBED_MAX).forEach(payload.putArray("incidents")::add);
    return payload;
  }
}
