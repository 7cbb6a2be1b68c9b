package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.RecordingBroker;
import dev.queencell.proxy.TenantState.Tenant;
import dev.queencell.proxy.features.sqs.SqsRequest;
import dev.queencell.proxy.features.sqs.SqsRequest.Pair;
import dev.queencell.testsupport.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests tenants that send more concurrent requests than the proxy admits. */
@Timeout(180)
class FullCellIT extends EdgeFixture {
  /** The window grows with the CPUs. */
  private static final int CPUS = Runtime.getRuntime().availableProcessors();

  @BeforeEach
  void startProxy() {
    bench.broker.reset();
    restart(Map.of("QUEEN_PROXY_ENFORCE", "true", "QUEEN_PROXY_METER_FLUSH_MS", "50"));
  }

  @Test
  void aSmallPushReachesTheBrokerBeforeTheWaitingLargePushesOfTwelveTenants() {
    state.useBroker(bench.broker.port());
    tenant = state.tenant("bench");
    var busy = Stream.generate(() -> state.tenant("bench")).limit(12).toList();
    Stream.concat(busy.stream(), Stream.of(tenant)).forEach(each -> push(each, ONE));

    // After a pause of the test, no large push may be left to overtake.
    Await.until("a small push overtakes large ones", () -> overtaken(busy) >= 3 * CPUS);
  }

  /**
   * Sends a small push once the proxy has many large ones, which the broker holds.
   *
   * @return how many of the large ones reach the broker after it
   */
  private int overtaken(List<Tenant> busy) {
    int count = 12 * CPUS;
    var large = pushOf(1_000_000);
    var arrived = new AtomicInteger();
    var aheadOfSmall = new AtomicInteger();
    var over = new CountDownLatch(1);
    bench.broker.reset();
    bench.broker.respondWith((ctx, seen) -> {
      if (seen.body().length < large.length() / 2) {
        aheadOfSmall.set(arrived.get());
      } else {
        arrived.incrementAndGet();
        over.await();
      }
      RecordingBroker.json(ctx, 201, "[]");
    });
    var pushes = atOnce(count, n -> () -> push(busy.get(n % busy.size()), large));
    try {
      Await.until(
          "each large push waits in the proxy or at the broker",
          () -> arrived.get() + EdgeBench.metric(proxy, "queencell_proxy_calls_waiting") >= count);
      assertEquals(201, push(tenant, ONE).status());
    } finally {
      over.countDown();
    }
    pushes.forEach(push -> assertEquals(201, push.join().status()));
    return count - aheadOfSmall.get();
  }

  @ParameterizedTest
  @ValueSource(strings = {"push", "transaction", "kv", "ack/batch", "sqs"})
  void largeBodiesWaitForTheirTurnAndTheWaitIsMetered(String route) {
    state.useBroker(bench.broker.port());
    tenant = state.tenant("bench");
    var pair = Pair.of(client, tenant.key());
    var other = state.tenant("bench");
    var body = "{\"text\":\"" + "x".repeat(1_000_000) + "\"}";
    Supplier<EdgeClient.Response> large =
        route.equals("sqs")
            ? () -> SqsRequest.json("SendMessage", body).send(client, pair)
            : () -> call("POST", "/api/v1/" + route).body(body).send();

    // On a busy machine, the calls of one burst may come too far apart to meet.
    Await.until(
        "a wait is metered",
        () -> {
          bench.broker.reset();
          push(other, ONE);
          burst(large);
          return waitedMs(tenant) > 0;
        });
  }

  @ParameterizedTest
  @ValueSource(ints = {30_000, 300_000})
  void aPushWhoseClientHasClosedDuringALongWaitIsDropped(int payloadBytes) {
    state.useBroker(bench.broker.port());
    tenant = state.tenant("bench");
    var other = state.tenant("bench");

    // On a busy machine, the window may be free again before the push comes.
    Await.until(
        "a push is dropped",
        () -> {
          bench.broker.reset();
          push(other, ONE);
          return isDroppedBehindOthers(pushOf(payloadBytes));
        });
  }

  /** Sends a push behind large ones, which the broker holds, and closes the sending side. */
  private boolean isDroppedBehindOthers(String body) {
    int count = 6 * CPUS;
    var arrived = new AtomicInteger();
    var over = new CountDownLatch(1);
    bench.broker.respondWith((ctx, _) -> {
      arrived.incrementAndGet();
      over.await();
      RecordingBroker.json(ctx, 201, "[]");
    });
    var ahead = atOnce(count, _ -> () -> push(tenant, pushOf(1_000_000)));
    Await.until("the window is full", () -> arrived.get() > CPUS);
    try (var socket = call("POST", "/api/v1/push").body(body).open()) {
      socket.shutdownOutput();
      Await.until("the others are sent", () -> arrived.get() >= count);
      over.countDown();
      boolean isUnanswered = socket.getInputStream().read() == -1;
      ahead.forEach(push -> assertEquals(201, push.join().status()));
      assertEquals(isUnanswered ? count : count + 1, arrived.get());
      return isUnanswered;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      over.countDown();
    }
  }

  private static String pushOf(int payloadBytes) {
    return "{\"items\":[{\"queue\":\"q\",\"payload\":\"%s\"}]}".formatted("x".repeat(payloadBytes));
  }

  /** The broker responds after the last call, so each keeps its place for as long as it may. */
  private static void burst(Supplier<EdgeClient.Response> call) {
    int count = 3 * CPUS;
    var arrived = new CountDownLatch(count);
    bench.broker.respondWith((ctx, _) -> {
      arrived.countDown();
      arrived.await();
      RecordingBroker.json(ctx.header("x-amzn-RequestId", "1"), 200, "{}");
    });
    atOnce(count, _ -> call).forEach(sent -> assertEquals(200, sent.join().status()));
  }

  private static long waitedMs(Tenant whose) {
    return bench.number(
        "SELECT coalesce(sum(amount), 0) FROM queen_proxy.tally_days WHERE name = 'waited_ms' AND cluster_id = '%s'"
            .formatted(whose.clusterId()));
  }

  private static List<CompletableFuture<EdgeClient.Response>> atOnce(
      int count, IntFunction<Supplier<EdgeClient.Response>> call) {
    return IntStream.range(0, count)
        .mapToObj(n -> CompletableFuture.supplyAsync(call.apply(n), Thread::startVirtualThread))
        .toList();
  }
}
