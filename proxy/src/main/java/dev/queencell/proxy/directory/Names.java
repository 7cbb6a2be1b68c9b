package dev.queencell.proxy.directory;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Clusters by slug and by id, and keys by hash: what is asked for, or has changed. Thread-safe. */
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
