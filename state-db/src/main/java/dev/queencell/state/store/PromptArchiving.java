package dev.queencell.state.store;

import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import io.github.bucket4j.Bucket;
import java.time.Duration;

/**
 * Gets a change of a tenant or an API key into the WAL archive within seconds. The messages have an
 * archive of their own, and a recovery must not bring them back without their tenant, or with a key
 * that was revoked before. Thread-safe.
 */
public final class PromptArchiving implements AutoCloseable {
  /** Each round ends a WAL file, which tenants must not be able to do at any rate. */
  private static final Duration ROUND_INTERVAL = Duration.ofSeconds(5);

  private static final int BURST_ROUNDS = 20;
  private static final Duration WAIT = Duration.ofSeconds(10);

  private final Housekeeping thread = new Housekeeping("archive");
  private final Bucket rounds =
      Bucket.builder()
          .addLimit(limit -> limit.capacity(BURST_ROUNDS).refillGreedy(1, ROUND_INTERVAL))
          .withNanosecondPrecision()
          .build();
  private final Runnable trigger;

  public PromptArchiving(Database database) {
    trigger =
        thread.onDemand(
            "archive a change",
            () -> {
              if (Interrupts.await(() -> rounds.asBlocking().tryConsume(1, WAIT))) {
                database.flushArchive(WAIT);
              }
            });
  }

  /** Notes a commit, and does not wait. */
  public void changed() {
    trigger.run();
  }

  @Override
  public void close() {
    thread.close();
  }
}
