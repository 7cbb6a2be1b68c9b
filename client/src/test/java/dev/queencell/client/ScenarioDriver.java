package dev.queencell.client;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;

/** The Java library's driver for {@code tests/scripts/libraries/scenarios.py}. */
final class ScenarioDriver {
  private final AtomicInteger flakyRuns = new AtomicInteger();

  public static void main(String[] args) throws Exception {
    var url = URI.create(System.getenv("QUEEN_URL"));
    try (var pem = Files.newInputStream(Path.of(System.getenv("SSL_CERT_FILE")));
        var transport =
            new QueenTransport(
                url,
                QueenTransport.Options.DEFAULTS,
                List.of(CertificateFactory.getInstance("X.509").generateCertificate(pem)))) {
      var queen = transport.client(Caller.withApiKey(System.getenv("QUEEN_KEY")));
      if (args[0].equals("send")) {
        send(queen, Integer.parseInt(args[1]));
      } else {
        new ScenarioDriver().work(queen, Integer.parseInt(args[1]), Integer.parseInt(args[2]));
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

  /** The Java loop never ends by itself: it reports a revoked key to its listener. */
  private void work(QueenClient queen, int threads, int leaseSeconds) {
    var revoked = new CompletableFuture<Void>();
    var settings =
        Consumption.Settings.of(Consumption.Settings.of("jobs", "workers").request(), leaseSeconds)
            .withThreads(threads)
            .withOnFailure(
                failure -> {
                  System.out.println(failure.getMessage());
                  if (failure instanceof QueenStatusException refusal && refusal.status() == 401) {
                    revoked.completeExceptionally(failure);
                  }
                });
    try (var worker =
        queen.consume(settings, Codec.TEXT, job -> handle(job.payload())).keepAlive()) {
      // Shutdown hooks run in any order, and "stopping" must not be printed before the stop.
      Runnable announceStop =
          () -> {
            worker.stop();
            System.out.println("stopping");
          };
      Runtime.getRuntime().addShutdownHook(new Thread(announceStop));
      revoked.join();
    }
  }

  private void handle(String name) throws InterruptedException {
    System.out.println("start " + name);
    if (name.equals("poison") || (name.equals("flaky") && flakyRuns.incrementAndGet() <= 2)) {
      throw new IllegalStateException("card declined");
    }
    while (name.equals("hold") && !Files.exists(Path.of("release"))) {
      Thread.sleep(50);
    }
    System.out.println("end " + name);
  }
}
