package dev.queencell.state.features.mail;

import dev.queencell.state.control.Closings;
import dev.queencell.state.control.Links;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * Composes the subject and text of each kind of notification mail. A notice about a tenant goes to
 * the admins of the cluster (a tenant's set of queues) in its payload's {@code cluster_id}, or else
 * to the admins of all clusters of its {@code tenant_id}.
 */
final class Notices {
  static final String DORMANT = "tenant_dormant";

  private static final int QUOTED_CHARS_MAX = 100;

  private Notices() {}

  /** Whether the operators get a copy of this kind of notice. */
  static boolean concernsOperators(String kind) {
    return kind.equals(Closings.CLOSED) || kind.equals(Closings.REOPENED);
  }

  /**
   * A user's text in quotes, shortened and on one line, so that it can't pass for the mail's own
   * words.
   */
  static String quoted(String text) {
    var line = text.replaceAll("[\\p{C}\\p{Z}\"]+", " ");
    return '"' + line.replaceFirst("^(.{%d}).+".formatted(QUOTED_CHARS_MAX), "$1…") + '"';
  }

  /**
   * What a notice calls its tenant or cluster: the tenant's name, with the slug of any further
   * cluster. Operators get the slug, because names are not unique.
   */
  static String nameOf(JsonNode payload) {
    var slug = payload.path("slug").asString("");
    var tenantSlug = payload.path("tenant_slug").asString("");
    var name = payload.path("tenant_name").asString("");
    if (name.equals(tenantSlug) || payload.path("to_operator").asBoolean(false)) {
      return slug;
    }
    // In a subject, "=?" would begin an encoded word (RFC 2047), which can hold any character.
    var shown = quoted(name).replace("=?", "= ?");
    return slug.equals(tenantSlug) ? shown : "%s (%s)".formatted(shown, slug);
  }

  /** The mail of an outbox row; nothing for a kind that only the operator reads. */
  static Optional<Mail> of(String kind, JsonNode payload) {
    var name = nameOf(payload);
    return Optional.ofNullable(
        switch (kind) {
          case "cluster_monthly_quota_warning" ->
              new Mail(
                  name + " is near its monthly quota",
                  monthUsed(payload) + "At the quota, pushes are refused until the month ends.");
          case "cluster_monthly_quota_blocked" ->
              new Mail(
                  name + " has used up its monthly quota",
                  monthUsed(payload)
                      + "Pushes are refused until the month ends or the quota is raised.");
          case "cluster_storage_quota_warning" ->
              new Mail(
                  name + " is near its storage quota",
                  stored(payload) + "At the quota, pushes are refused.");
          case "cluster_storage_quota_blocked" ->
              new Mail(
                  name + " has used up its storage quota",
                  stored(payload)
                      + "Pushes are refused until the cluster stores less or the quota is raised.");
          case "status_set" -> ofStatus(name, payload);
          case IncidentMails.KIND -> IncidentMails.of(name, payload);
          case DORMANT -> ofDormancy(name, payload);
          case Closings.CLOSED -> ofClosing(name, payload);
          case Closings.REOPENED ->
              new Mail(
                  name + " will not be deleted",
                  "The tenant %s was reopened by %s."
                      .formatted(name, payload.path("by").asString("")));
          case "password_changed" -> ofAccountChange("Your password was changed");
          case "second_factor_added" ->
              ofAccountChange("A second factor was added to your account");
          case "second_factor_removed" ->
              ofAccountChange("The second factor was removed from your account");
          case "password_revoked" ->
              new Mail(
                  "Your account needs a new password",
                  "An admin or operator who may have seen your password, invitation or reset link has"
                      + " lost that role.\n"
                      + "Your password no longer works. Ask for a reset link on the sign-in page.");
          default -> null;
        });
  }

  /** The mail that carries a one-time link. */
  static Mail ofLink(Links.Link link, String address) {
    var text =
        "%s\n\n%s\n\nThe link can be used once, and is valid for %s. If you did not expect this email, ignore it.";
    if (link.signsUp()) {
      return new Mail(
          "Confirm your email address",
          text.formatted("Finish your sign-up here:", address, "24 hours"));
    }
    return link.invites()
        ? new Mail(
            "You are invited to join a team",
            text.formatted("Open this link to join as " + link.role() + ":", address, "seven days")
                + "\nTeam name, as entered by the team: "
                + quoted(link.tenantName()))
        : new Mail(
            "Reset your password",
            text.formatted("Choose a new password here:", address, "24 hours"));
  }

  private static Mail ofAccountChange(String subject) {
    return new Mail(
        subject,
        subject
            + ", and your other sessions have ended.\n"
            + "If you did not expect this, reset your password on the sign-in page and contact the operator.\n"
            + "An operator resets their own password with tools/tenant.sh link.");
  }

  private static Mail ofStatus(String name, JsonNode payload) {
    var subject = (payload.hasNonNull("cluster_id") ? "the cluster " : "the tenant ") + name;
    var reason =
        payload.hasNonNull("reason") ? "\nReason: " + payload.get("reason").asString() : "";
    return switch (payload.path("status").asString("")) {
      case "active" ->
          new Mail(
              name + " is active again",
              "The operator has reactivated %s.%s".formatted(subject, reason));
      case "suspended" ->
          new Mail(
              name + " is suspended",
              "The operator has suspended %s. Its requests are refused.%s"
                  .formatted(subject, reason));
      default ->
          new Mail(
              name + " is blocked from pushing",
              "The operator has blocked pushes for %s. Consumers still work.%s"
                  .formatted(subject, reason));
    };
  }

  private static Mail ofDormancy(String name, JsonNode payload) {
    var idle =
        "The tenant %s has not been used for %s days.\n".formatted(name, payload.path("idle_days"));
    if (!payload.hasNonNull("removal_at")) {
      return new Mail(
          name + " is dormant", idle + "If you no longer need it, close it in the console.");
    }
    var day = day(payload.get("removal_at"));
    return new Mail(
        "%s will be closed on %s".formatted(name, day),
        idle
            + "On %s (UTC) it will be suspended. After %d more days it will be deleted with its queues, messages and API keys.\n"
                .formatted(day, Closings.DAYS)
            + "To keep it, use one of its keys before that day, or open its queues in the"
            + " console.");
  }

  private static Mail ofClosing(String name, JsonNode payload) {
    var day = day(payload.get("deletion_at"));
    boolean dormant = !payload.hasNonNull("closed_by");
    var cause = dormant ? "for inactivity" : "by " + payload.get("closed_by").asString();
    var remedy =
        payload.path("to_operator").asBoolean(false)
            ? "run: tools/tenant.sh reopen " + payload.path("slug").asString("")
            : "an admin must sign in to the console and choose \"Reopen the tenant\". The operator can"
                + " do that too."
                + (dormant ? " Any request with one of its API keys also reopens it." : "");
    return new Mail(
        "%s is closed, and will be deleted on %s".formatted(name, day),
        """
        The tenant %s was closed %s. Its requests are refused.
        On %s (UTC) it will be deleted with its queues, messages and API keys.
        To keep it, %s\
        """
            .formatted(name, cause, day, remedy));
  }

  private static LocalDate day(JsonNode instant) {
    return LocalDate.ofInstant(Instant.parse(instant.asString()), ZoneOffset.UTC);
  }

  private static String stored(JsonNode payload) {
    return "The cluster %s stores %d of its %d bytes.\n"
        .formatted(
            nameOf(payload),
            payload.path("retained_bytes").asLong(0),
            payload.path("max_retained_bytes").asLong(0));
  }

  private static String monthUsed(JsonNode payload) {
    return "The cluster %s has used %s of its %s messages for this month (UTC).\n"
        .formatted(nameOf(payload), payload.path("msgs"), payload.path("monthly_msgs_quota"));
  }
}
