package dev.queencell.proxy.edge;

import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.KeyView;

/**
 * A per-connection cache of the last API key that the client sent, which saves hashing and looking
 * up the key for each request.
 */
final class LastKey {
  /**
   * The cached result of authenticating a key: its cluster. Valid only for the same host name and
   * the same revision of the tenant directory.
   */
  record Tenant(String host, long revision, KeyView key, ClusterView cluster) {}

  final Credential credential;
  private final String authorization;

  /** Null until a request is admitted. Confined to the selector's thread. */
  Tenant tenant;

  LastKey(String authorization, Credential credential) {
    this.authorization = authorization;
    this.credential = credential;
  }

  /** Compares in constant time: behind a reverse proxy tenants share connections. */
  boolean isSentAs(String header) {
    int difference = authorization.length() ^ header.length();
    for (int i = 0; i < header.length(); i++) {
      difference |= header.charAt(i) ^ authorization.charAt(i < authorization.length() ? i : 0);
    }
    return difference == 0;
  }
}
