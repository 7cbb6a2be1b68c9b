package dev.queencell.client.internal.work;

import dev.queencell.client.internal.json.PopResponse;
import dev.queencell.testsupport.Await;
import java.util.Collections;
import java.util.concurrent.Phaser;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class JobSchedulerTest {
  private static final int THREADS = 8;
  private static final int POPS = 50;

  private final JobScheduler scheduler =
      new JobScheduler(new PopQuery("/", "q", "", 0), true, new Prefetch(THREADS, 1), _ -> {});
  private final Phaser running = new Phaser(THREADS);

  /** Each job ends only when all jobs of its pop run. */
  @Test
  void theJobsOfAPopWakeAsManyThreadsAsTheyNeed() throws InterruptedException {
    var threads =
        Stream.generate(() -> Thread.ofPlatform().daemon().start(this::loop))
            .limit(THREADS)
            .toList();
    Thread.ofPlatform().daemon().start(this::poll);
    try {
      Await.until("the jobs of each pop have met", () -> running.getPhase() >= POPS);
    } finally {
      running.forceTermination();
      scheduler.close();
    }
    for (var thread : threads) {
      thread.join();
    }
  }

  private void loop() {
    for (var lane = scheduler.next(); lane != null; lane = scheduler.next()) {
      scheduler.run(lane);
    }
  }

  private void poll() {
    var lanes =
        Collections.nCopies(THREADS, new JobBuffer.Lane(1, running::arriveAndAwaitAdvance, null));
    for (var pop = scheduler.nextPop(); pop != null; pop = scheduler.nextPop()) {
      scheduler.popped(pop, PopResponse.EMPTY, lanes);
    }
  }
}
