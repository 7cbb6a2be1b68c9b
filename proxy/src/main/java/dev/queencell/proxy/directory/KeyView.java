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
 * scopes or grants. Does not contain the key itself.
 *
 * @param grants encoded for the broker, which checks them; null for a key with scopes
 * @param encodedName the key's name, URL-encoded for the header to the broker; empty when unknown
 * @param sqsSecret the secret of the key's SQS credentials; null when those are disabled
 */
public record KeyView(
    String id,
    String clusterId,
    Set<Scope> scopes,
    String grants,
    String encodedName,
    String sqsSecret) {
  /** About the heap of a key without grants. */
  private static final int PLAIN_BYTES = 512;

  /** For how many keys this one counts in the directory. */
  int weight() {
    return grants == null ? 1 : 1 + grants.length() / PLAIN_BYTES;
  }

  static KeyView of(JsonNode view) {
    var scopes = EnumSet.allOf(Scope.class);
    var names = view.get("scopes").valueStream().map(JsonNode::stringValue).toList();
    scopes.removeIf(scope -> !names.contains(scope.wireName()));
    return new KeyView(
        view.get("id").stringValue(),
        view.get("cluster_id").stringValue(),
        scopes,
        view.path("grants").stringValue(null),
        URLEncoder.encode(view.path("name").asString(""), StandardCharsets.UTF_8),
        view.path("sqs_secret").stringValue(null));
  }

  /** This key in the tenant state's JSON format. */
  ObjectNode json() {
    var view = Json.object().put("id", id).put("cluster_id", clusterId);
    view.put("name", URLDecoder.decode(encodedName, StandardCharsets.UTF_8));
    var names = view.putArray("scopes");
    scopes.forEach(scope -> names.add(scope.wireName()));
    if (grants != null) {
      view.put("grants", grants);
    }
    return sqsSecret == null ? view : view.put("sqs_secret", sqsSecret);
  }

  @Override
  public String toString() {
    return "KeyView[" + id + "]";
  }
}
