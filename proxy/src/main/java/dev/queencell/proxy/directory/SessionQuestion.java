package dev.queencell.proxy.directory;

import dev.queencell.platform.Json;
import dev.queencell.platform.token.Sha256;
import tools.jackson.databind.node.ObjectNode;

/**
 * A session and where it wants to act.
 *
 * @param clusterId what the host names, or null
 * @param actCluster what the header names, or null
 * @param shared whether the host serves every cluster
 */
public record SessionQuestion(String token, String clusterId, String actCluster, boolean shared) {
  @Override
  public String toString() {
    return "SessionQuestion[" + clusterId + "]";
  }

  /** The cache key of the answer: the token itself is kept nowhere. */
  String hash() {
    return Sha256.hex(body().toString());
  }

  ObjectNode body() {
    return Json.object()
        .put("token", token)
        .put("cluster", clusterId)
        .put("act_cluster", actCluster)
        .put("shared", shared);
  }
}
