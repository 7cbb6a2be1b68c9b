package dev.queencell.client.internal.json;

import java.util.Objects;

/** The body of a push. Not thread-safe. */
public final class PushBody extends ItemList {
  public static final String PATH = "/api/v1/push";

  private static final byte[] OPEN = JsonBytes.ascii("{\"items\":[");
  private static final byte[] QUEUE = JsonBytes.ascii("{\"queue\":");

  /** The start of the last item, which most items share with the one before. */
  private final JsonBytes address = new JsonBytes(64);

  private String lastQueue;
  private String lastPartition;

  public PushBody() {
    super(OPEN);
  }

  /** Begins an item, which {@link #endMessage} ends. */
  public JsonBytes begin(String queue, String partition) {
    if (!queue.equals(lastQueue) || !Objects.equals(partition, lastPartition)) {
      lastQueue = queue;
      lastPartition = partition;
      address.truncate(0).raw(QUEUE).string(queue);
      if (partition != null) {
        address.raw(PARTITION).string(partition);
      }
    }
    return next().raw(address);
  }

  public static String partitionOrDefault(String name) {
    return name == null || name.isEmpty() ? "Default" : name;
  }
}
