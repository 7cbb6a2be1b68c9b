package dev.queencell.loader.run;

import dev.queencell.client.PushBatch;
import dev.queencell.client.PushResult;
import dev.queencell.client.QueenClient;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The buffers that a load's pushes share. A push holds one from being filled until it is written to
 * its socket. Their number is bounded: a server that is slow to accept connections leaves thousands
 * of pushes unwritten, and collecting their bodies would stop the loader for seconds. Thread-safe.
 */
final class PushBodies {
  /** What an item takes beside its payload, with short names and no transaction id. */
  private static final int ITEM_BYTES = 64;

  private static final int CAPACITY_BYTES_MAX = 1024 * 1024;
  private static final int TOTAL_BYTES = 16 * 1024 * 1024;

  /** However large the bodies are, so many pushes can connect and upload at once. */
  private static final int COUNT_MIN = 512;

  private final int capacityBytes;
  private final Semaphore free;
  private final Queue<PushBatch> empty = new ConcurrentLinkedQueue<>();

  /**
   * @param keptForRetries a push holds its body until its response, so a bound would limit the
   *     pushes in flight
   */
  PushBodies(int batch, int payloadBytes, boolean keptForRetries) {
    capacityBytes = Math.clamp((long) batch * (payloadBytes + ITEM_BYTES), 1, CAPACITY_BYTES_MAX);
    int count = Math.max(COUNT_MIN, TOTAL_BYTES / capacityBytes);
    free = new Semaphore(keptForRetries ? Integer.MAX_VALUE : count, true);
  }

  /** Waits for a free body, has it filled, and pushes it. */
  PushResult push(QueenClient client, Consumer<PushBatch> fill) {
    free.acquireUninterruptibly();
    var isHeld = new AtomicBoolean(true);
    try {
      return client.push(
          filled(fill),
          written -> {
            empty.add(written);
            release(isHeld);
          });
    } finally {
      release(isHeld);
    }
  }

  private PushBatch filled(Consumer<PushBatch> fill) {
    var kept = empty.poll();
    var body = kept == null ? new PushBatch().withRoomFor(capacityBytes) : kept;
    fill.accept(body);
    return body;
  }

  private void release(AtomicBoolean isHeld) {
    if (isHeld.getAndSet(false)) {
      free.release();
    }
  }
}
