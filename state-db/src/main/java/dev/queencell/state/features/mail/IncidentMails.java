package dev.queencell.state.features.mail;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import tools.jackson.databind.JsonNode;

/**
 * Composes the mail about incidents in a tenant's queues, such as stalled consumer groups. The
 * names of queues, groups and schedules are kept out of its subject.
 */
final class IncidentMails {
  static final String KIND = "incidents";

  private IncidentMails() {}

  static Mail of(String tenant, JsonNode payload) {
    var incidents = payload.get("incidents");
    int count = payload.get("count").intValue();
    var text = new StringBuilder("Incidents of %s:\n\n".formatted(tenant));
    incidents.forEach(incident -> text.append(describe(incident)).append("\n\n"));
    if (count > incidents.size()) {
      text.append("The console lists %d more.\n\n".formatted(count - incidents.size()));
    }
    text.append(
        "You get a daily reminder of open incidents. An admin can mute a queue or turn these"
            + " emails off in the console, under Incidents.");
    var more = count > 1 ? ", and %d more".formatted(count - 1) : "";
    var prefix = incidents.get(0).path("notified").asBoolean(false) ? ": reminder: " : ": ";
    return new Mail(tenant + prefix + headline(incidents.get(0)) + more, text.toString());
  }

  private static String headline(JsonNode incident) {
    return switch (incident.get("kind").asString()) {
      case "stalled_group" ->
          (isOfTarget(incident) ? "a queue's target " : "a consumer group ") + state(incident);
      case "dead_letters" -> "a queue has new dead letters";
      default -> "a schedule keeps skipping runs";
    };
  }

  private static String describe(JsonNode incident) {
    var queue = Notices.quoted(incident.get("queue").asString());
    var name = incident.path("name").asString("");
    var reason = incident.path("reason").asString("");
    long count = incident.get("count").longValue();
    var since = Instant.parse(incident.get("since").asString()).truncatedTo(ChronoUnit.SECONDS);
    if (isOfTarget(incident)) {
      return ("The target (webhook) of the queue %s %s: %s."
              + " The queue's page in the console shows the last error.\n"
              + "Waiting messages: %d, since %s.")
          .formatted(queue, state(incident), whyTargetFails(incident), count, since);
    }
    return switch (incident.get("kind").asString()) {
      case "stalled_group" ->
          "%s of the queue %s %s: %s.\nWaiting messages: %d, since %s."
              .formatted(groupName(name), queue, state(incident), whyStalled(reason), count, since);
      case "dead_letters" ->
          "The queue %s has new dead letters.\nDead letters: %d, the newest from %s."
              .formatted(queue, count, since);
      default ->
          "The schedule %s of the queue %s has skipped %d runs in a row, since %s.\nThe latest cause: %s."
              .formatted(Notices.quoted(name), queue, count, since, Notices.quoted(reason));
    };
  }

  private static String state(JsonNode group) {
    return switch (group.path("reason").asString("")) {
      case "behind" -> "is lagging";
      case "target_failing" -> "is failing";
      case "target_stopped" -> "is stopped";
      default -> "has stalled";
    };
  }

  private static boolean isOfTarget(JsonNode incident) {
    return incident.get("kind").asString().equals("stalled_group")
        && incident.path("reason").asString("").startsWith("target_");
  }

  /** The endpoint's own words are a stranger's text, so a mail has only their kind. */
  private static String whyTargetFails(JsonNode incident) {
    return switch (incident.path("cause").asString("")) {
      case "unsent" -> "the cell can't connect to it";
      case "no_consent" -> "it does not pass the verification challenge";
      case "busy" -> "it keeps throttling the calls";
      case "gone" -> "it has responded with 410";
      case "gateway" -> "it responds with 502, 503 or 504";
      case "unreadable" -> "the cell can't decrypt its secrets, so you must set the target again";
      case "restored" -> "its cluster was restored from a backup";
      default -> "calls to it do not succeed";
    };
  }

  private static String groupName(String name) {
    return name.equals("__QUEUE_MODE__")
        ? "The default consumer group"
        : "The consumer group " + Notices.quoted(name);
  }

  private static String whyStalled(String alarm) {
    return switch (alarm) {
      case "no_consumer" -> "no consumer is polling";
      case "failing" -> "a message keeps failing, or its lease keeps expiring";
      case "paused" -> "the queue's pops are paused";
      default -> "its consumers are too slow, or hold a message without acknowledging it";
    };
  }
}
