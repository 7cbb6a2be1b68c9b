package dev.queencell.broker.spool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.testsupport.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that a failing or stalled replay of one tenant's spooled pushes does not affect another
 * tenant's.
 */
class ReplayIsolationTest implements BlockingDestination {
  private static final UUID TROUBLED = new UUID(0, 1);
  private static final UUID HEALTHY = new UUID(0, 2);
  private static final int SPOOL_BYTES = 100_000;

  @TempDir Path directory;
  private final Map<UUID, List<String>> stored = new ConcurrentHashMap<>();
  private final AtomicInteger attempts = new AtomicInteger();
  private final CompletableFuture<PushOutcome.Failure> slowResponse = new CompletableFuture<>();
  private volatile Supplier<PushOutcome.Failure> trouble;
  private Spool spool;
  private Replay replay;
  private Thread thread;

  @Override
  public boolean open() {
    return trouble != null;
  }

  @Override
  public List<PushOutcome> push(UUID tenant, List<PushItem> items) {
    if (!tenant.equals(HEALTHY)) {
      attempts.incrementAndGet();
      var failure = trouble.get();
      if (failure != null) {
        return items.stream().map(_ -> PushOutcome.failed(null, failure)).toList();
      }
    }
    items.forEach(item -> stored(tenant).add(item.payload().text().replace("\"", "")));
    return items.stream()
        .map(item -> new PushOutcome(PushOutcome.Status.QUEUED, item.id(), null))
        .toList();
  }

  @BeforeEach
  void start() {
    spool = Spool.open(new SpoolConfig(directory, SPOOL_BYTES, 100, 100, 1), PayloadCipher.NONE);
    replay = new Replay(spool, this, 1);
    thread = Thread.ofPlatform().start(replay);
  }

  @AfterEach
  void stop() throws InterruptedException {
    slowResponse.complete(null);
    replay.close();
    spool.stop();
    thread.join();
    spool.close();
  }

  static Stream<Supplier<PushOutcome.Failure>> temporaryFailures() {
    return Stream.of(
        throwing(EngineUnavailableException.notLoaded()),
        throwing(EngineUnavailableException.noCapacityToLoad()),
        throwing(EngineUnavailableException.moving(false)),
        () -> PushOutcome.MEMORY_FULL);
  }

  @ParameterizedTest
  @MethodSource("temporaryFailures")
  void aTemporaryFailureLosesNothingAndHoldsUpNobodyElse(Supplier<PushOutcome.Failure> failure)
      throws InterruptedException {
    trouble = failure;
    appendForBoth("a", "b", "c");
    Await.until("more attempts than a rejection gets", () -> attempts.get() > 6);
    stop();
    start();
    appendForBoth("d");
    recover();
    assertEquals(List.of("a", "b", "c", "d"), stored(TROUBLED));
    assertEquals(List.of("a", "b", "c", "d"), stored(HEALTHY));
    assertEquals(0, spool.status().failedFiles());
    assertEquals(0, spool.status().bytes());
  }

  @Test
  void aSlowTenantHoldsUpNobodyElseAndIsStoredOnce() {
    trouble = slowResponse::join;
    appendForBoth("a", "b", "c");
    slowResponse.complete(null);
    recover();
    assertEquals(List.of("a", "b", "c"), stored(TROUBLED));
  }

  @Test
  void theTenantsOfABatchAreReplayedConcurrently() {
    for (int i = 0; i < 20; i++) {
      append(new UUID(1, i), "a");
    }
    trouble = slowResponse::join;
    Await.until("all wait for the same commit", () -> attempts.get() == 20);
    assertEquals(Map.of(), stored);
  }

  @Test
  void onlyTheDeferredTenantsPushesStayBehindItsRecords() {
    trouble = () -> PushOutcome.MEMORY_FULL;
    appendForBoth("a");
    Await.until("other tenants bypass the spool", () -> !spool.mayHold(HEALTHY));
    assertTrue(spool.mayHold(TROUBLED));
    var items = List.of(SpoolTest.item("b"), SpoolTest.item("c").inPartition("other"));
    assertEquals("{0}", spool.awaitReplayed(TROUBLED, items, 0).toString());
    assertEquals(Map.of(TROUBLED, 1L), spool.status().deferredRecords());
  }

  @Test
  void aFailingTenantCanNotFillTheSpool() {
    trouble = () -> PushOutcome.MEMORY_FULL;
    var large = "x".repeat(SPOOL_BYTES / 7);
    assertTrue(append(TROUBLED, large));
    Await.until("it is deferred", () -> spool.deferred.isFailing(TROUBLED));
    assertFalse(append(TROUBLED, "more"));
    assertTrue(append(HEALTHY, large));
  }

  @Test
  void failedRecordsOfSeveralProcessesAreKeptAndRequeuedInOrder() throws Exception {
    trouble = throwing(EngineUnavailableException.moving(true));
    for (var text : List.of("a", "b", "c")) {
      append(TROUBLED, text);
      Await.until("it has failed", spool::isEmpty);
      stop();
      start();
    }
    assertEquals(3, spool.status().failedFiles());
    recover();
    assertEquals(3, spool.requeueFailed());
    assertEquals(0, spool.requeueFailed());
    recover();
    assertEquals(List.of("a", "b", "c"), stored(TROUBLED));
    assertEquals(0, spool.status().failedBytes());
  }

  @Test
  void theIntactRecordsAfterADamagedOneAreRequeued() throws Exception {
    List.of("a", "b", "c").forEach(text -> append(TROUBLED, text));
    stop();
    var file = directory.resolve("0000000000000000.spool");
    var bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
    start();
    assertEquals(1, spool.status().failedFiles());
    assertEquals(1, spool.requeueFailed());
    assertEquals(0, spool.requeueFailed());
    recover();
    assertEquals(List.of("a", "c"), stored(TROUBLED));
  }

  @Test
  void aFileThatIsNoRecordCountsUntilItIsDeleted() throws IOException {
    var file = Files.writeString(directory.resolve("failed/notes.record"), "no record");
    assertEquals(0, spool.requeueFailed());
    assertEquals(1, spool.status().failedFiles());
    Files.delete(file);
    assertEquals(0, spool.status().failedFiles());
  }

  private static Supplier<PushOutcome.Failure> throwing(RuntimeException failure) {
    return () -> {
      throw failure;
    };
  }

  private List<String> stored(UUID tenant) {
    return stored.computeIfAbsent(tenant, _ -> new CopyOnWriteArrayList<>());
  }

  private boolean append(UUID tenant, String text) {
    return spool.append(tenant, List.of(SpoolTest.item(text)));
  }

  private void appendForBoth(String... texts) {
    for (var text : texts) {
      append(TROUBLED, text);
      append(HEALTHY, text);
      Await.until("the healthy tenant has " + text, () -> stored(HEALTHY).contains(text));
    }
  }

  private void recover() {
    trouble = () -> null;
    Await.until("everything is replayed", spool::isEmpty);
  }
}
