package dev.queencell.state.cli;

import dev.queencell.platform.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;

/**
 * Removes a tenant or a cluster from the command line: blocks its requests, deletes its data at the
 * broker and, with {@link #delete}, deletes its records. Each step is idempotent, so an interrupted
 * or finished command can be run again.
 */
final class Removal {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Duration DEADLINE = Duration.ofMinutes(10);

  private final ControlPlane plane;
  private final String path;

  Removal(ControlPlane plane, String slug) {
    this.plane = plane;
    this.path = "/tenants/" + ControlPlane.part(slug);
  }

  /** Blocks the tenant's requests and waits until its data is deleted at the broker. */
  JsonNode purge() throws InterruptedException {
    plane.put(path + "/status", Json.object().put("status", "deleting"));
    return await(() -> plane.post(path + "/purge", Json.object()));
  }

  /** Deletes one cluster of a tenant, and waits until it is gone. */
  static JsonNode deleteCluster(ControlPlane plane, String id) throws InterruptedException {
    return await(() -> plane.delete("/clusters/" + id, null));
  }

  private static JsonNode await(Supplier<JsonNode> progress) throws InterruptedException {
    var deadline = Instant.now().plus(DEADLINE);
    while (true) {
      var purge = progress.get();
      if (purge.get("done").asBoolean()) {
        return purge;
      }
      if (Instant.now().isAfter(deadline)) {
        throw new CommandException(
            "the purge has not finished, and continues in the background; last error: "
                + purge.findPath("last_error").asString("none"));
      }
      TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL.toMillis());
    }
  }

  /**
   * Purges the tenant and deletes its records. Also succeeds for a tenant that is already gone.
   *
   * @param force leaves its messages at the broker
   */
  JsonNode delete(boolean force) throws InterruptedException {
    try {
      if (force) {
        plane.put(path + "/status", Json.object().put("status", "deleting"));
      } else {
        var _ = purge();
      }
    } catch (CommandException e) {
      if (!e.code().equals("tenant_unknown")) {
        throw e;
      }
    }
    return plane.delete(path + (force ? "?force=true" : ""), null);
  }
}
