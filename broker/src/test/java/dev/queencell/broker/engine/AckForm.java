package dev.queencell.broker.engine;

import dev.queencell.broker.engine.EngineFixture.Got;
import dev.queencell.broker.storage.Slice;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The optional fields that a client sends with its acknowledgements; see {@link AckItem}. The
 * workers of the Java, Python and TypeScript libraries send all of them, Java's batch handlers only
 * the offset, and Queen MQ's clients none.
 *
 * @param retryDelayMs replaces the queue's backoff after a failure, or is a postponement's wait; -1
 *     for none
 */
record AckForm(boolean namesOffset, boolean retriesPerMessage, int retryDelayMs) {
  static final AckForm ID_ONLY = new AckForm(false, false, -1);
  static final AckForm WITH_OFFSET = new AckForm(true, false, -1);

  static AckForm draw(RandomGenerator random, int longestDelayMs) {
    var delaysMs = List.of(-1, -1, -1, 0, 400, longestDelayMs);
    return switch (random.nextInt(4)) {
      case 0 -> ID_ONLY;
      case 1 -> WITH_OFFSET;
      default -> new AckForm(true, true, delaysMs.get(random.nextInt(delaysMs.size())));
    };
  }

  AckForm withoutRetryDelay() {
    return new AckForm(namesOffset, retriesPerMessage, -1);
  }

  AckItem item(Got message, AckStatus status, String leaseId) {
    return new AckItem(
        Slice.utf8(message.transactionId()),
        message.partitionId(),
        status,
        leaseId,
        retriesPerMessage && status.isFailure() ? "the handler has failed" : null,
        retriesPerMessage && status != AckStatus.COMPLETED,
        namesOffset ? message.offset() : -1,
        status.isUnfinished() ? retryDelayMs : -1,
        null);
  }
}
