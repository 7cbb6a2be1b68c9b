package dev.queencell.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the claims of the Java client's manual page: its examples run, and a consumer survives a
 * broker restart.
 */
@Timeout(300)
class LibraryIT {
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();
  @TempDir static Path folder;

  private static final Duration DEADLINE = Duration.ofMinutes(2);
  private static JavaProcess.Launch launch;
  private static JavaProcess broker;
  private static URI url;

  @BeforeAll
  static void startBroker() {
    launch =
        JavaProcess.ofClass("dev.queencell.broker.BrokerMain")
            .env("PORT", Integer.toString(Ports.free()))
            .env("FILE_BUFFER_DIR", folder.resolve("spool").toString())
            .on(DATABASE);
    broker = launch.start();
    url = broker.awaitReady();
  }

  @AfterAll
  static void stopBroker() {
    broker.close();
  }

  /** The first Java block of the page that has this text. */
  private static String block(String text) throws IOException {
    return Pattern.compile("(?s)```java\n(.*?)```")
        .matcher(Files.readString(Path.of("../docs/developers/java-client.md")))
        .results()
        .map(block -> block.group(1))
        .filter(block -> block.contains(text))
        .findFirst()
        .orElseThrow();
  }

  private static void assertPrints(String line, String program) throws IOException {
    var source = Files.writeString(folder.resolve("Example.java"), program);
    try (var example =
        JavaProcess.ofClass(source.toString())
            .env("QUEEN_URL", url.toString())
            .env("QUEEN_KEY", "any-key")
            .start()) {
      example.awaitLine(Pattern.compile(Pattern.quote(line)), DEADLINE);
    }
  }

  @Test
  void theFirstExampleOfThePageCompilesAndRuns() throws IOException {
    assertPrints("billing Order[number=42]", block("void main()"));
  }

  @Test
  void theWorkerOfThePagePassesBothOfItsTests() throws IOException {
    assertPrints(
        "both have passed",
        """
        import static org.junit.jupiter.api.Assertions.assertEquals;
        import dev.queencell.client.*;
        import org.junit.jupiter.api.Test;

        @interface QueenTest {}
        record Order(int number) {}
        %s%s
        void main() throws Exception {
          %s
          var queen = QueenClient.fromEnvironment();
          queen.deleteQueue("sales");
          new BillingTest().anOrderIsInvoiced(queen);
          IO.println("both have passed");
        }
        """
            .formatted(block("class Billing "), block("@QueenTest"), block("RecordingSender")));
  }

  @Test
  void aConsumerGoesOnAfterItsBrokerWasKilledInTheMiddleOfABatch() throws InterruptedException {
    var seen = new LinkedBlockingQueue<String>();
    var killed = new CountDownLatch(1);
    var pop = PopRequest.fromQueue("restarts").waitUpTo(5_000);
    try (var consumer = new QueenTransport(url);
        var _ =
            consumer
                .client(Caller.ANONYMOUS)
                .consume(
                    Consumption.Settings.of(pop, 240),
                    batch -> {
                      batch.forEach(message -> seen.add(new String(message.payload(), UTF_8)));
                      killed.await();
                    })) {
      push("1");
      var first = seen.take();
      broker.kill9();
      broker.close();
      killed.countDown();
      assertEquals("1", first);
      broker = launch.start();
      broker.awaitReady();
      push("2");
      assertEquals("2", seen.take());
    }
  }

  private static void push(String payload) {
    try (var producer = new QueenTransport(url)) {
      var batch = new PushBatch().add("restarts", "p0", payload.getBytes(UTF_8));
      assertTrue(producer.client(Caller.ANONYMOUS).push(batch).allAccepted());
    }
  }
}
