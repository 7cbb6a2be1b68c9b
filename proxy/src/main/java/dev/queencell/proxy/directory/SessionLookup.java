package dev.queencell.proxy.directory;

import dev.queencell.platform.Json;
import dev.queencell.platform.token.Sha256;
import tools.jackson.databind.node.ObjectNode;

/**
 * A request to the tenant-state service to verify a session token, with the cluster (a tenant's set
 * of queues) on which the session is to act.
 *
 * @param account the account named in a request header, or null
 * @param clusterId the cluster of the host name, or null
 * @param actCluster the cluster named in a request header, or null
 * @param shared whether the host serves every cluster
 */
public record SessionLookup(
    String token, String account, String clusterId, String actCluster, boolean shared) {
  @Override
  public String toString() {
    return "SessionLookup[" + clusterId + "]";
  }

  /** The cache key of the result: the token itself is kept nowhere. */
  String hash() {
    return Sha256.hex(body().toString());
  }

  ObjectNode body() {
    return Json.object()
        .put("token", token)
        .put("account", account)
        .put("cluster", clusterId)
        .put("act_cluster", actCluster)
        .put("shared", shared);
  }
}
