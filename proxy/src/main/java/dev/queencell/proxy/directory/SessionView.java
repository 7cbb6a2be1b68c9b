package dev.queencell.proxy.directory;

import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.route.Scope;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * The result of verifying a user's session: its permissions on a cluster (a tenant's set of
 * queues), or the refusal.
 *
 * @param encodedName the user's email, URL-encoded for the header to the broker
 * @param scopes the scopes of the user's role on {@code cluster}
 * @param refusal null for a valid session
 */
public record SessionView(
    String jti,
    String encodedName,
    Set<Scope> scopes,
    boolean operator,
    Instant expiresAt,
    ClusterView cluster,
    HttpProblem refusal) {

  static SessionView of(JsonNode view) {
    return new SessionView(
        view.path("jti").asString(""),
        URLEncoder.encode(view.path("email").asString(""), StandardCharsets.UTF_8),
        Scope.ofRole(view.path("role").asString("")),
        view.path("operator").asBoolean(false),
        instant(view.path("expires_at").asString("")),
        ClusterView.of(view.get("cluster")),
        null);
  }

  static SessionView refused(int status, JsonNode response) {
    var problem =
        new HttpProblem(
            status,
            response.path("error").asString("refused"),
            response.path("code").asString(null));
    return new SessionView("", "", Set.of(), false, Instant.MAX, null, problem);
  }

  boolean hasEnded() {
    return !Instant.now().isBefore(expiresAt);
  }

  private static Instant instant(String text) {
    try {
      return Instant.parse(text);
    } catch (DateTimeParseException e) {
      return Instant.EPOCH;
    }
  }
}
