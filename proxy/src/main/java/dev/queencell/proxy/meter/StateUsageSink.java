package dev.queencell.proxy.meter;

import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.directory.StateUnavailableException;
import java.nio.charset.StandardCharsets;

/**
 * Sends usage batches over HTTP to the tenant-state service, which deduplicates them by id.
 * Thread-safe.
 */
public record StateUsageSink(StateClient client) implements UsageSink {
  private static final int REASON_BYTES_MAX = 500;

  @Override
  public Outcome send(UsageBatch batch) {
    try {
      var response = client.send("POST", "/api/edge/usage", batch.json());
      return switch (response.status()) {
        case 200 -> Outcome.TAKEN;
        case 400, 413, 422 -> Outcome.refused(reason(response));
        case 409, 500 -> Outcome.failed(reason(response));
        // A wrong token, or a service that is starting: not this batch's fault.
        default -> Outcome.UNAVAILABLE;
      };
    } catch (StateUnavailableException e) {
      return Outcome.UNAVAILABLE;
    }
  }

  private static String reason(StateClient.Response response) {
    int length = Math.min(response.body().length, REASON_BYTES_MAX);
    return "%d %s"
        .formatted(
            response.status(),
            new String(response.body(), 0, length, StandardCharsets.UTF_8).strip());
  }
}
