package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.client.ScriptedServer.Reply;
import dev.queencell.testsupport.RunsAlone;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a worker starts no message under a lease that the server has ended, wholly or in part.
 */
@Timeout(30)
class LostLeaseTest {
  private final AtomicInteger pops = new AtomicInteger();
  private final AtomicInteger begun = new AtomicInteger();
  private final CountDownLatch told = new CountDownLatch(1);
  private final CountDownLatch poppedAgain = new CountDownLatch(1);

  /** Hands out four messages of two partitions once, and takes every ack. */
  private Reply serve(ScriptedServer.Seen request, String mode) {
    if (!request.target().contains("/pop/")) {
      int rows = request.body().split("transactionId", -1).length - 1;
      return Reply.json(200, "[" + "{\"success\":true},".repeat(rows - 1) + "{\"success\":true}]");
    }
    if (!request.method().equals("GET")) {
      return Reply.json(404, "{}");
    }
    if (pops.getAndIncrement() > 0) {
      poppedAgain.countDown();
      return Reply.json(503, "{}");
    }
    var rows = IntStream.range(0, 4).mapToObj(i -> message(i, mode)).toList();
    return Reply.json(200, ("{'leaseId':'L','messages':" + rows + "}").replace('\'', '"'));
  }

  private static String message(int offset, String mode) {
    return "{'transactionId':'t%d','partitionId':'P%d','offset':%d,'leaseId':'L','delivery':'%s','data':1}"
        .formatted(offset, offset / 2, offset, mode);
  }

  private void consume(ScriptedServer.Script script, int leaseSeconds, Message.Handler<String> work)
      throws InterruptedException {
    var settings =
        Consumption.Settings.of(PopRequest.fromQueue("q"), leaseSeconds)
            .withOnFailure(_ -> told.countDown());
    try (var server = new ScriptedServer(script);
        var transport = new QueenTransport(server.url());
        var _ = transport.client(Caller.ANONYMOUS).consume(settings, Codec.TEXT, work)) {
      poppedAgain.await();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 403})
  void aRefusedAckEndsTheProcessing(int status) throws InterruptedException {
    var acks = new AtomicInteger();
    var secondBegun = new CountDownLatch(1);
    ScriptedServer.Script script =
        request -> {
          if (request.target().endsWith("/ack/batch") && acks.getAndIncrement() == 0) {
            secondBegun.await();
            return Reply.json(status, "[{\"success\":false,\"error\":\"gone\"}]");
          }
          return serve(request, "ordered");
        };
    Message.Handler<String> work =
        _ -> {
          if (begun.incrementAndGet() == 2) {
            secondBegun.countDown();
            told.await();
          }
        };
    consume(script, 600, work);
    assertEquals(2, begun.get());
  }

  /** The first handler waits for a second renewal: what is left of the lease is kept for it. */
  @ParameterizedTest
  @CsvSource({"span,1,1", "span,2,4", "ordered,2,1", "ordered,4,4", "shared,3,1", "shared,4,4"})
  @RunsAlone
  void aRenewalOfOnlyAPartEndsTheProcessing(String mode, int renewed, int expected)
      throws InterruptedException {
    var renewals = new CountDownLatch(2);
    ScriptedServer.Script script =
        request -> {
          if (!request.target().endsWith("/extend")) {
            return serve(request, mode);
          }
          renewals.countDown();
          return Reply.json(200, "{\"renewed\":" + renewed + "}");
        };
    consume(
        script,
        2,
        _ -> {
          begun.incrementAndGet();
          renewals.await();
        });
    assertEquals(expected, begun.get());
  }
}
