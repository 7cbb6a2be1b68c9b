package dev.queencell.client;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * A program through which {@code tests/scripts/libraries/scenarios.py} runs its scenarios on the
 * Java client.
 */
final class ScenarioDriver {
  private final AtomicInteger flakyRuns = new AtomicInteger();
  private final AtomicInteger busyRuns = new AtomicInteger();

  public static void main(String[] args) throws Exception {
    var url = URI.create(System.getenv("QUEEN_URL"));
    try (var pem = Files.newInputStream(Path.of(System.getenv("SSL_CERT_FILE")));
        var transport =
            new QueenTransport(
                url,
                QueenTransport.Options.DEFAULTS,
                List.of(CertificateFactory.getInstance("X.509").generateCertificate(pem)))) {
      var queen = transport.client(Caller.withApiKey(System.getenv("QUEEN_KEY")));
      var rest = List.of(args).subList(2, args.length);
      int number = Integer.parseInt(args[1]);
      switch (args[0]) {
        case "send" -> send(queen, number);
        case "each" -> sendEach(queen, Duration.ofSeconds(number), rest);
        default -> new ScenarioDriver().work(queen, number, rest);
      }
    } catch (CompletionException e) {
      var cause = e.getCause() instanceof SendException send ? send.getCause() : e.getCause();
      System.out.println(
          "error " + (cause instanceof QueenStatusException refusal ? refusal.code() : e));
      System.exit(1);
    }
  }

  private static void send(QueenClient queen, int count) throws InterruptedException {
    try (var producer = queen.producer()) {
      var receipts = new ArrayList<CompletableFuture<Receipt>>();
      for (int number = 0; number < count; number++) {
        receipts.add(producer.send(NewMessage.of("jobs", Integer.toString(number))));
      }
      receipts.forEach(CompletableFuture::join);
    }
  }

  /** Each send begins once the one before it waits, which gives the sends an order. */
  private static void sendEach(QueenClient queen, Duration timeout, List<String> names)
      throws InterruptedException {
    var threads = new ArrayList<Thread>();
    for (var name : names) {
      var message = NewMessage.of("jobs", name.equals("huge") ? "x".repeat(300_000) : name);
      var thread =
          Thread.ofPlatform()
              .start(() -> System.out.println(outcome(queen, message, name, timeout)));
      threads.add(thread);
      while (thread.isAlive() && thread.getState() != Thread.State.TIMED_WAITING) {
        thread.join(0, 1);
      }
    }
    for (var thread : threads) {
      thread.join();
    }
  }

  private static String outcome(
      QueenClient queen, NewMessage message, String name, Duration timeout) {
    try {
      queen.send(message, timeout);
      return "sent " + name;
    } catch (SendException e) {
      var code =
          e.getCause() instanceof QueenStatusException refusal ? refusal.code() : e.reason().name();
      return "unsent %s %s %s"
          .formatted(name, code.replace("TIMED_OUT", "timeout"), e.outcomeUnknown());
    }
  }

  private static Duration limit(List<String> seconds, int index, Duration none) {
    int given = index < seconds.size() ? Integer.parseInt(seconds.get(index)) : 0;
    return given == 0 ? none : Duration.ofSeconds(given);
  }

  private void work(QueenClient queen, int threads, List<String> seconds)
      throws InterruptedException {
    int leaseSeconds = Integer.parseInt(seconds.getFirst());
    var settings =
        Consumption.Settings.of("jobs", "workers")
            .withLeaseSeconds(leaseSeconds)
            .withTimeLimit(limit(seconds, 1, null))
            .withThreads(threads)
            .withOnFailure(failure -> {
              System.out.println(failure.getMessage());
              if (failure instanceof QueenStatusException refusal) {
                System.out.println("refused " + refusal.code());
              }
            });
    int maxOverdue = seconds.size() > 3 ? Integer.parseInt(seconds.get(3)) : threads;
    try (var worker =
        queen
            .consume(settings.withMaxOverdue(maxOverdue), Codec.TEXT, this::handle)
            .keepAlive(limit(seconds, 2, Duration.ofSeconds(leaseSeconds)))) {
      // Shutdown hooks run in any order, and "stopping" must not be printed before the stop.
      Runnable announceStop =
          () -> {
            worker.stop();
            System.out.println("stopping");
          };
      Runtime.getRuntime().addShutdownHook(new Thread(announceStop));
      if (limit(seconds, 1, null) != null) {
        Thread.ofPlatform().daemon().start(() -> watchHealth(worker));
      }
      worker.await();
    }
  }

  private static void watchHealth(Consumption worker) {
    while (worker.pollFailure().isEmpty()) {
      pauseDespiteInterrupt();
    }
    System.out.println("unhealthy");
  }

  private static void pauseDespiteInterrupt() {
    var ignored = Thread.interrupted();
    LockSupport.parkNanos(50_000_000);
  }

  private void handle(Message<String> job) throws InterruptedException {
    var name = job.payload();
    System.out.println("start " + name);
    if (name.equals("poison") || (name.equals("flaky") && flakyRuns.incrementAndGet() <= 2)) {
      throw new IllegalStateException("card declined");
    }
    if (name.equals("crash")) {
      Runtime.getRuntime().halt(1);
    }
    if (name.equals("later") && job.attempt() == 1) {
      throw new RetryLaterException(Duration.ofSeconds(1), "busy");
    }
    if (name.equals("busy") && busyRuns.incrementAndGet() <= 2) {
      throw new PostponeException(Duration.ofSeconds(1));
    }
    while (name.equals("hang") || (name.equals("hold") && !Files.exists(Path.of("release")))) {
      Thread.sleep(50);
    }
    if (name.equals("stuck-complete")) {
      job.complete();
    }
    while (name.startsWith("stuck") && !Files.exists(Path.of("release"))) {
      pauseDespiteInterrupt();
    }
    if (name.equals("chain")) {
      job.complete(NewMessage.of("results", name));
    }
    System.out.println("end " + name);
  }
}
