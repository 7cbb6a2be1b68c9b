package dev.queencell.proxy.directory;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sets of identifiers of directory entries that are to be looked up or have changed: cluster slugs,
 * cluster ids and API key hashes. Thread-safe.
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
