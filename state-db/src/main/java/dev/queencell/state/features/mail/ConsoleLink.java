package dev.queencell.state.features.mail;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import tools.jackson.databind.JsonNode;

/**
 * Builds the link from a notification mail to the relevant console page. The link names the cluster
 * (a tenant's set of queues), since a user can belong to several.
 */
final class ConsoleLink {
  private ConsoleLink() {}

  /** The path and query below {@code /console/}, for a payload with its {@code cluster_slug}. */
  static String of(String kind, JsonNode payload) {
    if (payload.path("to_operator").asBoolean(false)) {
      return "tenant?tenant=" + encoded(payload.path("slug"));
    }
    if (!payload.hasNonNull("cluster_slug")) {
      return "";
    }
    var cluster = "?cluster=" + encoded(payload.get("cluster_slug"));
    if (!kind.equals(IncidentMails.KIND)) {
      return (kind.contains("_quota_") ? "usage" : "overview") + cluster;
    }
    var incidents = payload.get("incidents");
    return incidents.size() == 1 ? ofIncident(incidents.get(0), cluster) : "incidents" + cluster;
  }

  private static String ofIncident(JsonNode incident, String cluster) {
    var query = cluster + "&queue=" + encoded(incident.get("queue"));
    return switch (incident.get("kind").asString()) {
      case "stalled_group" -> "group" + query + "&group=" + encoded(incident.get("name"));
      case "dead_letters" -> "dead-letters" + query;
      default -> "timers" + query;
    };
  }

  private static String encoded(JsonNode text) {
    return URLEncoder.encode(text.asString(""), StandardCharsets.UTF_8);
  }
}
