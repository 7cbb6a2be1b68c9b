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
 * A live API key: what it is bound to and good for. The key itself is nowhere in it.
 *
 * @param encodedName the key's name, URL-encoded as brokers are told it; empty when unknown
 * @param sqsSecret the secret of the key's SQS pair; null when the tenant state has no pairs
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

  /** The same view as the tenant state words it. */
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
