package dev.queencell.platform.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class FatalErrorHandlerTest {
  /** A service of two threads, of which one dies. */
  static final class Service {
    private Service() {}

    public static void main(String[] arguments) throws InterruptedException {
      FatalErrorHandler.of("service");
      var never = new CountDownLatch(1);
      Thread.ofPlatform()
          .name("owner")
          .start(() -> {
            if (arguments[0].equals("owner")) {
              throw new UnsatisfiedLinkError("no such library");
            }
            try {
              never.await();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
          });
      if (arguments[0].equals("main")) {
        throw new IllegalArgumentException("never thought of");
      }
      never.await();
    }
  }

  @Test
  void anErrorInOneThreadEndsTheProcessAndSaysWhy() throws Exception {
    assertEnds("owner", "java.lang.UnsatisfiedLinkError: no such library");
  }

  @Test
  void aMainThreadThatDiesEndsTheProcessAndSaysWhy() throws Exception {
    assertEnds("main", "java.lang.IllegalArgumentException: never thought of");
  }

  private static void assertEnds(String thread, String cause)
      throws IOException, InterruptedException {
    var process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Service.class.getName(),
                thread)
            .redirectErrorStream(true)
            .start();
    try {
      var said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertEquals(70, process.waitFor(), said);
      assertTrue(
          said.startsWith("service: exits because its thread " + thread + " died of " + cause),
          said);
    } finally {
      process.destroyForcibly();
    }
  }
}
