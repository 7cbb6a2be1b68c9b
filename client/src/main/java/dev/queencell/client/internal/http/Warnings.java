package dev.queencell.client.internal.http;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each distinct warning, such as a field that the server ignores, once per transport, up to
 * 1,000 of them. Thread-safe.
 */
public final class Warnings {
  static final String IGNORED_HEADER = "x-queen-ignored";

  public static final Logger LOG = LoggerFactory.getLogger("dev.queencell.client.QueenClient");
  private static final int WARNINGS_MAX = 1_000;

  private final Set<String> logged = ConcurrentHashMap.newKeySet();

  /** Logs the new names in a value of {@link #IGNORED_HEADER}. */
  void fields(String method, String path, String header) {
    for (var name : header.split(", ", -1)) {
      if (isNew(name)) {
        LOG.warn("the server ignored {} in {} {}", name, method, path);
      }
    }
  }

  public void rateLimited() {
    once("the plan's rate limit is reached; sends and workers wait, and use larger batches");
  }

  /** The limit on long polls has the code of the rate limit, and differs only in its text. */
  public void refusedAtLimit(String refusal) {
    int at = refusal.indexOf("too many waiting pops");
    if (at < 0) {
      rateLimited();
    } else {
      once(refusal.substring(at));
    }
  }

  public void once(String text) {
    if (isNew(text)) {
      LOG.warn("{}", text);
    }
  }

  private boolean isNew(String key) {
    return logged.size() < WARNINGS_MAX && logged.add(key);
  }
}
