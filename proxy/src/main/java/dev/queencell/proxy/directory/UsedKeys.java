package dev.queencell.proxy.directory;

import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Gatherers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the ids of the API keys that were used, and reports them to the tenant-state service
 * twice a minute. Ids that are unreported when the process ends are lost; no bill depends on them.
 *
 * <p>Thread-safe.
 */
public final class UsedKeys implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(UsedKeys.class);
  private static final long INTERVAL_MS = 30_000;

  /** Between two batches of usage, which take the same CPU. */
  private static final long FIRST_MS = 40_000;

  private static final int BATCH_MAX = 250;

  /** After each batch, so that thousands of keys don't take the CPU at once. */
  private static final long PAUSE_MS = 200;

  private static final int NOTED_MAX = 100_000;

  private final StateClient service;
  private final Set<String> noted = ConcurrentHashMap.newKeySet();
  private final Housekeeping reporting = new Housekeeping("used-keys");

  public UsedKeys(StateClient service) {
    this.service = service;
    reporting.every("report which API keys were used", FIRST_MS, INTERVAL_MS, this::flush);
  }

  /** Costs one lookup for a key that was noted already. */
  public void note(String keyId) {
    if (!noted.contains(keyId) && noted.size() < NOTED_MAX) {
      noted.add(keyId);
    }
  }

  @Override
  public void close() {
    reporting.close();
  }

  private void flush() {
    try {
      for (var batch : noted.stream().gather(Gatherers.windowFixed(BATCH_MAX)).toList()) {
        var body = Json.object();
        batch.forEach(body.putArray("key_ids")::add);
        service.require("POST", "/api/edge/keys/used", body);
        batch.forEach(noted::remove);
        if (!Interrupts.sleep(PAUSE_MS)) {
          return;
        }
      }
    } catch (StateUnavailableException e) {
      LOG.debug("can't report which API keys were used, will retry: {}", e.getMessage());
    }
  }
}
