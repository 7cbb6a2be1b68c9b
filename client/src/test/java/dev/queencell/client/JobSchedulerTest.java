package dev.queencell.client;

import dev.queencell.testsupport.Await;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Phaser;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class JobSchedulerTest {
  private static final int THREADS = 8;
  private static final int POPS = 50;

  private final JobScheduler scheduler = new JobScheduler(PopRequest.fromQueue("q"), true);
  private final Phaser running = new Phaser(THREADS);

  /** Each job ends only when all jobs of its pop run. */
  @Test
  void theJobsOfAPopWakeAsManyThreadsAsTheyNeed() throws InterruptedException {
    var threads =
        Stream.generate(() -> Thread.ofPlatform().daemon().start(this::loop))
            .limit(THREADS)
            .toList();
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
    List<JobScheduler.Job> jobs = Collections.nCopies(THREADS, new JobScheduler.Job(this::meet));
    for (var turn = scheduler.next(); turn != null; turn = scheduler.next()) {
      switch (turn) {
        case JobScheduler.Job job -> scheduler.run(job);
        case JobScheduler.Pop pop -> scheduler.popped(pop, DeliveryMode.SHARED, jobs);
      }
    }
  }

  private JobScheduler.Pop meet() {
    running.arriveAndAwaitAdvance();
    return null;
  }
}
