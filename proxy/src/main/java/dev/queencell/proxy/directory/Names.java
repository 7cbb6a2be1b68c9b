package dev.queencell.proxy.directory;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Identifies the entries of the proxy's cache of clusters and API keys that are to be looked up or
 * have changed: sets of cluster slugs (short names), cluster ids and key hashes. A cluster is a
 * tenant's set of queues. Thread-safe.
 */
record Names(Set<String> slugs, Set<String> ids, Set<String> keyHashes) {
  Names() {
    this(
        ConcurrentHashMap.newKeySet(),
        ConcurrentHashMap.newKeySet(),
        ConcurrentHashMap.newKeySet());
  }

  int size() {
    return slugs.size() + ids.size() + keyHashes.size();
  }
}
