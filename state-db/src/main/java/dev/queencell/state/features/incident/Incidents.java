package dev.queencell.state.features.incident;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Mutation;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * Stores each cluster's open incidents (such as stalled consumer groups), and decides which are
 * mailed. A cluster is a tenant's set of queues. An incident is mailed when it opens or becomes
 * worse, together with the others of the same check. Beyond the daily limit it waits for the next
 * day. One reminder a day repeats all that are still open.
 */
public final class Incidents {
  /**
   * A cluster's open incidents as the broker described them, each with whether it was mailed
   * ({@code notified}), and the cluster's settings for those mails.
   */
  public record Open(boolean mailEnabled, List<String> mutedQueues, List<ObjectNode> incidents) {}

  private record Watch(
      boolean mailEnabled,
      List<String> mutedQueues,
      List<ObjectNode> incidents,
      boolean reminderDue) {
    boolean mails(Incident incident) {
      return mailEnabled && incident.isOpen() && !mutedQueues.contains(incident.queue());
    }
  }

  /**
   * A cluster that is due to be checked for incidents.
   *
   * @param served false while the cluster is suspended, and its consumers can't work
   * @param signals the cluster's backlog totals when the check was claimed
   */
  public record Check(
      UUID id, String slug, UUID tenantId, UUID brokerTenantUuid, boolean served, String signals) {}

  /** Notices of a lower severity do not count, nor does the reminder. */
  private static final int DAILY_NOTICES_MAX = 5;

  private static final int MUTED_QUEUES_MAX = 100;

  /** A notice describes at most this many incidents, and counts the others. */
  private static final int DESCRIBED_MAX = 10;

  private Incidents() {}

  public static Open of(Tx tx, UUID clusterId) throws SQLException {
    var stored =
        tx.one("incidents/of_cluster", Open.class, clusterId)
            .orElse(new Open(true, List.of(), List.of()));
    var open = stored.incidents.stream().map(Incident::new).filter(Incident::isOpen);
    return new Open(stored.mailEnabled, stored.mutedQueues, open.map(Incident::shown).toList());
  }

  /** Switches a cluster's mails on or off; its incidents are listed either way. */
  public static void setMail(Mutation tx, UUID clusterId, boolean enabled) throws SQLException {
    var target = AuditSubject.of(Clusters.get(tx, clusterId));
    var watch = lockOrAdd(tx, clusterId);
    if (watch.mailEnabled != enabled) {
      tx.change("incidents/set_mail", enabled, json(watch.mutedQueues), clusterId);
      tx.audit(target, "incident_mail_set", Json.object().put("enabled", enabled));
    }
  }

  /** Stops or resumes the mails about one queue, which need not exist. */
  public static void setMuted(Mutation tx, UUID clusterId, String queue, boolean muted)
      throws SQLException {
    var target = AuditSubject.of(Clusters.get(tx, clusterId));
    var watch = lockOrAdd(tx, clusterId);
    var queues = new TreeSet<>(watch.mutedQueues);
    boolean changed = muted ? queues.add(queue) : queues.remove(queue);
    if (queues.size() > MUTED_QUEUES_MAX) {
      throw HttpProblem.badRequest(
          "at most %d queues can be muted; unmute one, or turn all emails off"
              .formatted(MUTED_QUEUES_MAX));
    }
    if (changed) {
      tx.change("incidents/set_mail", watch.mailEnabled, json(queues), clusterId);
      tx.audit(target, muted ? "queue_muted" : "queue_unmuted", Json.object().put("queue", queue));
    }
  }

  private static Watch lockOrAdd(Tx tx, UUID clusterId) throws SQLException {
    tx.change("incidents/add", clusterId);
    return tx.one("incidents/lock", Watch.class, clusterId).orElseThrow();
  }

  /**
   * Replaces a cluster's incidents by those that its broker has found, and mails those that are
   * due.
   *
   * @param recheckSeconds null where only a new signal can change the incidents
   */
  public static void store(Tx tx, Check check, List<ObjectNode> found, Long recheckSeconds)
      throws SQLException {
    var watch = tx.one("incidents/lock", Watch.class, check.id()).orElse(null);
    if (watch == null) {
      return;
    }
    var former = new HashMap<ObjectNode, Incident>();
    watch.incidents.stream().map(Incident::new).forEach(one -> former.put(one.identity(), one));
    var all =
        found.stream()
            .map(one -> Incident.following(former.get(new Incident(one).identity()), one))
            .sorted(Comparator.comparingInt(Incident::severity).reversed())
            .toList();
    boolean isHeldBack =
        !mail(tx, check, all.stream().filter(watch::mails).toList(), watch.reminderDue);
    var stored = json(all.stream().map(Incident::json).toList());
    tx.change("incidents/store", stored, recheckSeconds, isHeldBack, check.signals(), check.id());
  }

  /**
   * Mails the incidents that are not notified, or all for a reminder, and plans the next reminder.
   *
   * @param open the most severe first
   * @return false if the daily limit holds the notice back
   */
  private static boolean mail(Tx tx, Check check, List<Incident> open, boolean reminds)
      throws SQLException {
    var due = open.stream().filter(one -> reminds || !one.isNotified()).toList();
    tx.change("incidents/set_reminder", !open.isEmpty(), due.size() < open.size(), check.id());
    if (due.isEmpty()) {
      return true;
    }
    int severity = due.getFirst().severity();
    if (!reminds
        && tx.change("incidents/count_notice", check.id(), severity, DAILY_NOTICES_MAX) == 0) {
      return false;
    }
    tx.change("incidents/insert_notice", notice(check, due).toString());
    due.forEach(Incident::noteMailed);
    return true;
  }

  private static String json(Collection<?> values) {
    return Json.mapper().writeValueAsString(values);
  }

  private static ObjectNode notice(Check check, List<Incident> incidents) {
    var payload =
        Json.object()
            .put("tenant_id", check.tenantId().toString())
            .put("cluster_id", check.id().toString())
            .put("slug", check.slug())
            .put("count", incidents.size());
    incidents.stream()
        .limit(DESCRIBED_MAX)
        .map(Incident::shown)
        .forEach(payload.putArray("incidents")::add);
    return payload;
  }
}
