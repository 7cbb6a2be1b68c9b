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
 * What a person's session may do, or why it may not.
 *
 * @param encodedName the person's email, URL-encoded as brokers are told it
 * @param scopes of the person's role on {@code cluster}
 * @param refusal null when there is none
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
