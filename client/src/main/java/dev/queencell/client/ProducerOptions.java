package dev.queencell.client;

/**
 * The batching, buffer and timeout settings of a {@link Producer}.
 *
 * @param lingerMs how long a message waits for others, unless {@code batchMessages} are waiting
 * @param batchMessages the most messages in a push
 * @param batchBytes the most bytes in a push; a larger message is sent alone
 * @param pushesMax the most pushes in flight, each with different partitions; large ones overlap
 *     only on a fast line
 * @param bufferBytes the most memory for pending messages
 * @param deliveryTimeoutMs the age of a message from which no further attempt begins
 */
public record ProducerOptions(
    long lingerMs,
    int batchMessages,
    int batchBytes,
    int pushesMax,
    long bufferBytes,
    long deliveryTimeoutMs) {
  /** A push fits the batch size of every plan, and crosses a slow line before the proxy cuts it. */
  public static final ProducerOptions DEFAULTS =
      new ProducerOptions(5, 500, 512 << 10, 8, 32 << 20, 120_000);

  public ProducerOptions {
    Arguments.requireAtLeast("lingerMs", lingerMs, 0);
    Arguments.requireAtLeast("batchMessages", batchMessages, 1);
    Arguments.requireAtLeast("batchBytes", batchBytes, 1);
    Arguments.requireAtLeast("pushesMax", pushesMax, 1);
    Arguments.requireAtLeast("bufferBytes", bufferBytes, 1);
    if (deliveryTimeoutMs <= lingerMs) {
      throw new IllegalArgumentException(
          "deliveryTimeoutMs is %d; it must be more than lingerMs (%d)"
              .formatted(deliveryTimeoutMs, lingerMs));
    }
  }

  public ProducerOptions withLingerMs(long ms) {
    return new ProducerOptions(
        ms, batchMessages, batchBytes, pushesMax, bufferBytes, deliveryTimeoutMs);
  }

  public ProducerOptions withBatch(int messages, int bytes) {
    return new ProducerOptions(
        lingerMs, messages, bytes, pushesMax, bufferBytes, deliveryTimeoutMs);
  }

  public ProducerOptions withPushesMax(int pushes) {
    return new ProducerOptions(
        lingerMs, batchMessages, batchBytes, pushes, bufferBytes, deliveryTimeoutMs);
  }

  public ProducerOptions withBufferBytes(long bytes) {
    return new ProducerOptions(
        lingerMs, batchMessages, batchBytes, pushesMax, bytes, deliveryTimeoutMs);
  }

  public ProducerOptions withDeliveryTimeoutMs(long ms) {
    return new ProducerOptions(lingerMs, batchMessages, batchBytes, pushesMax, bufferBytes, ms);
  }
}
