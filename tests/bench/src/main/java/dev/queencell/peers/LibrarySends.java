package dev.queencell.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.client.Caller;
import dev.queencell.client.Producer;
import dev.queencell.client.QueenTransport;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * Sends each message of standard input by one call of the Java library's {@link Producer}, with the
 * library's default options. The load program starts this program, and consumes the messages.
 *
 * <p>The input begins with the proxy's URL and the number of tenants, followed by each tenant's
 * host, key and queue. Each message then comes as tenant, partition and payload. Numbers are one
 * byte, and texts and payloads follow their length of two bytes. Each line of output counts the
 * sends that have succeeded since the line before. A failed send ends the program.
 */
public final class LibrarySends {
  private static final long REPORT_MS = 10;
  private static final int INPUT_BUFFER_BYTES = 64 * 1024;

  private static final String[] PARTITIONS =
      IntStream.range(0, 256).mapToObj(number -> "p" + number).toArray(String[]::new);

  private record Tenant(Producer producer, String queue) {}

  private final AtomicLong succeeded = new AtomicLong();

  private LibrarySends() {}

  /** Runs until standard input ends. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    new LibrarySends()
        .run(new DataInputStream(new BufferedInputStream(System.in, INPUT_BUFFER_BYTES)));
  }

  private void run(DataInputStream input) throws IOException, InterruptedException {
    try (var transport = new QueenTransport(URI.create(text(input)));
        var reporter = Executors.newSingleThreadScheduledExecutor()) {
      var tenants = new ArrayList<Tenant>();
      for (int left = input.readUnsignedByte(); left > 0; left--) {
        var host = text(input);
        var client = transport.client(Caller.withApiKey(text(input)).atHost(host));
        tenants.add(new Tenant(client.producer(), text(input)));
      }
      var _ = reporter.scheduleWithFixedDelay(this::report, 0, REPORT_MS, TimeUnit.MILLISECONDS);
      for (int index = input.read(); index >= 0; index = input.read()) {
        var tenant = tenants.get(index);
        var partition = PARTITIONS[input.readUnsignedByte()];
        var _ =
            tenant
                .producer()
                .send(tenant.queue(), partition, bytes(input))
                .whenComplete((receipt, failure) -> count(failure));
      }
      tenants.forEach(tenant -> tenant.producer().close());
    }
  }

  private void count(Throwable failure) {
    if (failure != null) {
      System.err.println("a send failed: " + failure);
      System.exit(1);
    }
    succeeded.incrementAndGet();
  }

  private void report() {
    long sends = succeeded.getAndSet(0);
    if (sends > 0) {
      System.out.println(sends);
    }
  }

  private static String text(DataInputStream input) throws IOException {
    return new String(bytes(input), UTF_8);
  }

  private static byte[] bytes(DataInputStream input) throws IOException {
    var bytes = new byte[input.readUnsignedShort()];
    input.readFully(bytes);
    return bytes;
  }
}
