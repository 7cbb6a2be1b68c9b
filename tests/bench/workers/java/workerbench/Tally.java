package workerbench;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Counts jobs, and reports when a tenth and when all of them are done. */
final class Tally {
  private final int count;
  private final Consumer<String> reply;
  private final AtomicLongArray waitedMicros;
  private final AtomicInteger done = new AtomicInteger();
  private final AtomicInteger repeats = new AtomicInteger();
  private final CountDownLatch complete = new CountDownLatch(1);

  Tally(int count, Consumer<String> reply) {
    this.count = count;
    this.reply = reply;
    waitedMicros = new AtomicLongArray(count);
  }

  void add(Job job) {
    if (waitedMicros.getAndSet(job.id(), Math.max(1, Job.nowMicros() - job.sentMicros())) > 0) {
      repeats.incrementAndGet();
      return;
    }
    int number = done.incrementAndGet();
    if (number == count / 10) {
      reply.accept("tenth");
    } else if (number == count) {
      reply.accept("all");
      complete.countDown();
    }
  }

  void awaitAll() throws InterruptedException {
    complete.await();
  }

  String summary() {
    var waits = IntStream.range(count / 10, count).mapToLong(waitedMicros::get).sorted().toArray();
    return repeats + " " + waits[waits.length / 2] + " " + waits[waits.length * 95 / 100];
  }
}
