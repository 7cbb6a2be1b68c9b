package dev.queencell.state.cli;

import dev.queencell.platform.BlockingClient;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Option;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * The command line's HTTP client for the control plane (the operator's API). Throws {@link
 * CommandException} for an error response, and when the service is unreachable.
 */
final class ControlPlane {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);

  @Option(names = "--state-url", defaultValue = "http://127.0.0.1:6720")
  private String base;

  @Option(names = "--admin-token-file", required = true)
  private String tokenFile;

  // The first call initialises both fields.
  private String token;
  private BlockingClient http;

  JsonNode get(String path) {
    return call("GET", path, null);
  }

  JsonNode cluster(String slug) {
    return get("/clusters/" + part(slug));
  }

  /** The entry of a list, such as {@code cells}, that has this value in a field. */
  Optional<JsonNode> findIn(String list, String field, String value) {
    var entries = get("/" + list).get(list).valueStream();
    return entries.filter(one -> one.get(field).asString().equals(value)).findFirst();
  }

  /** The cluster of a slug, if there is one. */
  Optional<JsonNode> findCluster(String slug) {
    try {
      return Optional.of(cluster(slug));
    } catch (CommandException e) {
      if (e.code().equals("cluster_unknown")) {
        return Optional.empty();
      }
      throw e;
    }
  }

  JsonNode post(String path, JsonNode body) {
    return call("POST", path, body);
  }

  JsonNode put(String path, JsonNode body) {
    return call("PUT", path, body);
  }

  JsonNode delete(String path, JsonNode body) {
    return call("DELETE", path, body);
  }

  /** A path below a cluster, which it names by its id. */
  static String path(JsonNode cluster, String rest) {
    return "/clusters/" + part(cluster.get("id").asString()) + rest;
  }

  /** Encodes text as one path segment or one query value. */
  static String part(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  private JsonNode call(String method, String path, JsonNode body) {
    if (http == null) {
      token = Secrets.read(tokenFile);
      http = new BlockingClient(CONNECT_TIMEOUT);
    }
    var publisher =
        body == null ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(Json.bytes(body));
    var request =
        BlockingClient.request(base + "/api/cp" + path, RESPONSE_TIMEOUT, null)
            .header("x-queen-cp-token", token)
            .header("Content-Type", "application/json")
            .method(method, publisher);
    try {
      var response = http.fetch(request, Integer.MAX_VALUE);
      var document = Json.mapper().readTree(response.body());
      if (response.statusCode() >= 300) {
        throw new CommandException(
            document.path("error").asString(""), document.path("code").asString(""));
      }
      return document;
    } catch (IOException | JacksonException e) {
      throw new CommandException(
          "the tenant-state service at %s does not respond: %s".formatted(base, e));
    }
  }
}
