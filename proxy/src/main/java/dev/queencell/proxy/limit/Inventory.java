package dev.queencell.proxy.limit;

import dev.queencell.proxy.directory.ClusterView;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * Looks up a queue's options at its tenant's broker, for checks of plan limits. Each lookup costs a
 * call to the broker. Thread-safe.
 */
public interface Inventory {
  /** A queue's options; a missing node without such a queue, empty without a usable response. */
  Optional<JsonNode> options(ClusterView cluster, String queue);
}
