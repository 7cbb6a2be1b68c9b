package dev.queencell.proxy.directory;

import dev.queencell.platform.Json;
import dev.queencell.proxy.route.Scope;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The proxy's copy of a valid API key's attributes: its cluster (a tenant's set of queues) and its
 * scopes. Does not contain the key itself.
 *
 * @param encodedName the key's name, URL-encoded for the header to the broker; empty when unknown
 * @param sqsSecret the secret of the key's SQS credentials; null when those are disabled
 */
public record KeyView(
    String id, String clusterId, Set<Scope> scopes, String encodedName, String sqsSecret) {
  static KeyView of(JsonNode view) {
    var scopes = EnumSet.allOf(Scope.class);
    var names = view.get("scopes").valueStream().map(JsonNode::stringValue).toList();
    scopes.removeIf(scope -> !names.contains(scope.wireName()));
    return new KeyView(
        view.get("id").stringValue(),
        view.get("cluster_id").stringValue(),
        scopes,
        URLEncoder.encode(view.path("name").asString(""), StandardCharsets.UTF_8),
        view.path("sqs_secret").stringValue(null));
  }

  /** This key in the tenant state's JSON format. */
  ObjectNode json() {
    var view = Json.object().put("id", id).put("cluster_id", clusterId);
    view.put("name", URLDecoder.decode(encodedName, StandardCharsets.UTF_8));
    var names = view.putArray("scopes");
    scopes.forEach(scope -> names.add(scope.wireName()));
    return sqsSecret == null ? view : view.put("sqs_secret", sqsSecret);
  }

  @Override
  public String toString() {
    return "KeyView[" + id + "]";
  }
}
