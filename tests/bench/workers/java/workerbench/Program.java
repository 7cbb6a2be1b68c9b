package workerbench;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Scanner;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/** The producer or the worker of one Java library. The benchmark's README has the commands. */
record Program(Library library, Scanner input, PrintStream replies) {
  private static final int FILL_BATCH = 1000;

  static void main(String[] arguments) throws Exception {
    var replies = System.out;
    System.setOut(System.err);
    Library library =
        switch (arguments[0]) {
          case "queencell" -> new QueenCell();
          case "queencell-spring" -> new SpringListener();
          case "rabbitmq" -> new RabbitMq();
          case "db-scheduler" -> new DbScheduler(false);
          case "db-scheduler-tuned" -> new DbScheduler(true);
          default -> throw new IllegalArgumentException("no library is named " + arguments[0]);
        };
    new Program(library, new Scanner(System.in, StandardCharsets.UTF_8), replies).serve();
    System.exit(0);
  }

  private void serve() throws Exception {
    replies.println("up");
    while (input.hasNext()) {
      var command = input.next();
      var queue = input.next();
      switch (command) {
        case "fill" -> fill(queue, number(), number(), number(), number());
        case "send" -> send(queue, number(), number());
        case "work" -> work(queue, number(), number());
        case "share" -> share(queue);
        default -> throw new IllegalArgumentException("no command is named " + command);
      }
    }
  }

  private int number() {
    return input.nextInt();
  }

  private void fill(String queue, int count, int partitions, int sleepMs, int hundredthSleepMs)
      throws Exception {
    var jobs =
        IntStream.range(0, count)
            .mapToObj(id -> Job.of(id, id % 100 == 50 ? hundredthSleepMs : sleepMs));
    for (var batch : jobs.gather(Gatherers.windowFixed(FILL_BATCH)).toList()) {
      library.fill(queue, batch, partitions);
    }
    replies.println("filled");
  }

  private void send(String queue, int count, int pauseMs) throws Exception {
    var tally = new Tally(count, replies::println);
    for (int id = 0; id < count; id++) {
      sleep(pauseMs);
      var job = Job.of(id, 0);
      library.send(queue, job);
      tally.add(job);
    }
  }

  private void work(String queue, int count, int concurrency) throws Exception {
    var tally = new Tally(count, replies::println);
    replies.println("started");
    var worker = library.work(queue, concurrency, afterItsSleep(tally::add));
    tally.awaitAll();
    worker.stop();
    replies.println("stopped " + tally.summary());
  }

  private void share(String queue) throws Exception {
    var worker = library.work(queue, 0, afterItsSleep(job -> replies.println("ran " + job.id())));
    input.next("stop");
    worker.stop();
    replies.println("stopped");
  }

  private static Consumer<Job> afterItsSleep(Consumer<Job> done) {
    return job -> {
      sleep(job.sleepMs());
      done.accept(job);
    };
  }

  private static void sleep(int ms) {
    try {
      if (ms > 0) {
        Thread.sleep(ms);
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
