package dev.queencell.proxy.meter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestSeed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MeterTest {
  private static final UUID CLUSTER = new UUID(1, 2);
  private static final Instant NOW = Instant.parse("2026-11-30T18:55:17Z");
  private static final long NEVER_MS = 3_600_000;
  private static final long DRAIN_MS = Await.USUAL_DEADLINE.toMillis();

  @TempDir private Path folder;

  /** A fake usage sink that adds up each batch once, like the tenant-state service. */
  private static final class Ledger implements UsageSink {
    final Map<UUID, UsageBatch> batches = new HashMap<>();
    final List<Outcome> responses = new ArrayList<>();
    int sendings;
    boolean there = true;
    Function<UsageBatch, Outcome> verdicts = batch -> null;

    @Override
    public synchronized Outcome send(UsageBatch batch) {
      sendings++;
      if (!responses.isEmpty()) {
        var response = responses.removeFirst();
        if (response.equals(Outcome.UNAVAILABLE)) {
          // It was added; only the response got lost.
          batches.put(batch.id(), batch);
        }
        return response;
      }
      var verdict = there ? verdicts.apply(batch) : Outcome.UNAVAILABLE;
      if (verdict != null) {
        return verdict;
      }
      batches.put(batch.id(), batch);
      return Outcome.TAKEN;
    }

    synchronized long messages() {
      return batches.values().stream()
          .flatMap(batch -> batch.rows().stream())
          .mapToLong(UsageRow::messages)
          .sum();
    }

    synchronized int sendings() {
      return sendings;
    }
  }

  private Meter meter(UsageSink sink, long intervalMs) {
    return new Meter(folder, sink, () -> NOW, intervalMs, Meter.BATCH_ROWS_MAX, DRAIN_MS);
  }

  private static void push(Meter meter, long messages) {
    meter.add(CLUSTER, UsageClass.PUSH, 1, messages, 10, 20);
  }

  @Test
  void usageIsAddedUpByClusterMinuteAndClass() {
    var ledger = new Ledger();
    try (var meter = meter(ledger, NEVER_MS)) {
      push(meter, 3);
      push(meter, 4);
      meter.add(CLUSTER, UsageClass.DELIVERY, 1, 5, 0, 7);
      meter.add(new UUID(9, 9), UsageClass.PUSH, 1, 1, 0, 0);
    }
    var rows = ledger.batches.values().iterator().next().rows();
    var minute = Instant.parse("2026-11-30T18:55:00Z");
    assertEquals(
        List.of(
            new UsageRow(CLUSTER, minute, UsageClass.PUSH, 2, 7, 20, 40),
            new UsageRow(CLUSTER, minute, UsageClass.DELIVERY, 1, 5, 0, 7),
            new UsageRow(new UUID(9, 9), minute, UsageClass.PUSH, 1, 1, 0, 0)),
        rows);
    assertEquals(List.of(), files(), "what was taken is off the disk");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void usageAfterTheCloseIsSentByTheNextProcess(boolean interrupted) {
    var ledger = new Ledger();
    var stopped = meter(ledger, NEVER_MS);
    stopped.close();
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    push(stopped, 3);
    push(stopped, 4);
    assertEquals(interrupted, Thread.interrupted());
    try (var next = meter(ledger, NEVER_MS)) {
      Await.until("the batch is taken", () -> next.taken() == 1);
    }
    assertEquals(7, ledger.messages());
  }

  @Test
  void moreClustersThanABatchTakesStillMakeOneRowEach() {
    var ledger = new Ledger();
    try (var meter = new Meter(folder, ledger, () -> NOW, NEVER_MS, 10, DRAIN_MS)) {
      for (int request = 0; request < 250; request++) {
        meter.add(new UUID(9, request % 25), UsageClass.PUSH, 1, 1, 0, 0);
      }
    }
    assertEquals(25, ledger.batches.values().stream().mapToInt(batch -> batch.rows().size()).sum());
    assertEquals(250, ledger.messages());
  }

  @Test
  void theOldestOfTooManyOpenFilesIsSentToo() {
    var ledger = new Ledger();
    try (var meter = new Meter(folder, ledger, () -> NOW, NEVER_MS, 1, DRAIN_MS)) {
      for (int cluster = 0; cluster < 67; cluster++) {
        meter.add(new UUID(9, cluster), UsageClass.PUSH, 1, 1, 0, 0);
      }
      meter.add(new UUID(9, 0), UsageClass.PUSH, 1, 1, 0, 0);
    }
    assertEquals(68, ledger.messages());
  }

  @Test
  void aFullSpoolLosesOnlyTheUsageThatNeedsAnotherFile() throws IOException {
    var ledger = new Ledger();
    ledger.there = false;
    try (var earlier = meter(ledger, NEVER_MS)) {
      push(earlier, 1);
    }
    // Links fill the spool without filling the disk; they share a batch id, so they count once.
    var batch = onlyFile(".usage");
    for (int i = 1; i < UsageSpool.WAITING_MAX; i++) {
      Files.createLink(folder.resolve("meter-1-" + i + ".usage"), batch);
    }

    try (var meter = new Meter(folder, ledger, () -> NOW, NEVER_MS, 1, DRAIN_MS)) {
      push(meter, 2);
      meter.add(new UUID(9, 9), UsageClass.PUSH, 1, 100, 0, 0);
      push(meter, 4);
      assertEquals(100, meter.lost());
      ledger.there = true;
    }

    assertEquals(1 + 2 + 4, ledger.messages());
  }

  @Test
  void aLostResponseCountsOnce() {
    var ledger = new Ledger();
    ledger.responses.add(UsageSink.Outcome.UNAVAILABLE);
    ledger.responses.add(UsageSink.Outcome.UNAVAILABLE);
    try (var meter = meter(ledger, 10)) {
      push(meter, 3);
      Await.until("the batch is taken", () -> meter.taken() == 1);
    }
    assertEquals(3, ledger.messages());
    assertTrue(ledger.sendings() >= 3);
  }

  @Test
  void whatAProcessLeavesBehindIsSentByTheNextOne() throws IOException {
    var ledger = new Ledger();
    ledger.there = false;
    // Nobody closes this one: it is what a kill -9 leaves.
    var killed = meter(ledger, NEVER_MS);
    push(killed, 3);
    push(killed, 4);
    var copy = Files.createDirectory(folder.resolve("copy"));
    for (var file : files()) {
      Files.copy(file, copy.resolve(file.getFileName()));
    }
    killed.close();
    ledger.there = true;
    try (var next = new Meter(copy, ledger, () -> NOW, 10, Meter.BATCH_ROWS_MAX, DRAIN_MS)) {
      Await.until("it is sent", () -> next.taken() == 1);
    }
    assertEquals(7, ledger.messages());
  }

  @Test
  void aFileThatWasBeingMadeWhenTheProcessEndedIsNoBatch() throws IOException {
    Files.write(folder.resolve("meter-1-1.usage"), new byte[100]);
    Files.write(folder.resolve("meter-1-2.usage"), new byte[256_064]);
    var ledger = new Ledger();
    meter(ledger, NEVER_MS).close();
    assertEquals(0, ledger.messages());
    assertEquals(List.of(), files());
  }

  @Test
  void whileTheTenantStateIsAwayOneFileFillsAndNothingIsLost() {
    var ledger = new Ledger();
    ledger.there = false;
    try (var meter = meter(ledger, 5)) {
      for (int i = 0; i < 10_000; i++) {
        meter.add(new UUID(1, i), UsageClass.PUSH, 1, 1, 0, 0);
      }
      int before = ledger.sendings();
      Await.until("it was tried again", () -> ledger.sendings() > before + 3);
      assertTrue(
          meter.spoolUse().used() <= 4,
          "10,000 rows in files of 4,000: " + meter.spoolUse().used());
      ledger.there = true;
      Await.until("all is told", () -> ledger.messages() == 10_000);
    }
    assertEquals(10_000, ledger.messages());
  }

  @Test
  void ofARefusedBatchOnlyTheRowsThatNobodyTakesArePutAside() throws IOException {
    var ledger = new Ledger();
    ledger.verdicts =
        batch ->
            batch.rows().stream().anyMatch(row -> row.usageClass() == UsageClass.READ)
                ? UsageSink.Outcome.refused("400 too old")
                : null;
    try (var meter = meter(ledger, NEVER_MS)) {
      push(meter, 3);
      meter.add(CLUSTER, UsageClass.READ, 1, 50, 0, 0);
      meter.add(CLUSTER, UsageClass.TXN, 1, 4, 0, 0);
    }
    assertEquals(7, ledger.messages());
    var lines = Files.readAllLines(onlyFile(".rejected"));
    assertEquals(1, lines.size());
    var refused = Json.readObject(lines.getFirst().getBytes(StandardCharsets.UTF_8));
    assertEquals("400 too old", refused.path("refused").asString());
    assertEquals(50, refused.at("/rows/0/msgs").asLong());
  }

  @Test
  void aBatchThatWasDividedBeforeTheProcessEndedIsNeverSentWholeAgain() throws IOException {
    var ledger = new Ledger();
    ledger.verdicts =
        batch -> {
          if (batch.rows().size() > 1) {
            return UsageSink.Outcome.refused("400 not yet");
          }
          return batch.rows().getFirst().usageClass() == UsageClass.TXN
              ? UsageSink.Outcome.UNAVAILABLE
              : null;
        };
    try (var meter = meter(ledger, NEVER_MS)) {
      push(meter, 3);
      meter.add(CLUSTER, UsageClass.TXN, 1, 4, 0, 0);
    }
    assertEquals(3, ledger.messages(), "the second row finds nobody");
    ledger.verdicts = batch -> null;
    meter(ledger, NEVER_MS).close();
    assertEquals(7, ledger.messages());
    assertEquals(List.of(), files());
  }

  @Test
  void aBatchThatAlwaysFailsHoldsUpNobodyAndIsPutAsideUnderItsId() throws IOException {
    var ledger = new Ledger();
    ledger.verdicts =
        batch ->
            batch.rows().getFirst().messages() == 3 ? UsageSink.Outcome.failed("500 odd") : null;
    try (var meter = meter(ledger, 2)) {
      push(meter, 3);
      Await.until("the first one waits", () -> meter.spoolUse().used() == 1);
      for (int i = 1; meter.rejected() == 0; i++) {
        push(meter, 4);
        long expected = 4L * i;
        Await.until("the next one is taken", () -> ledger.messages() == expected);
      }
    }
    var line = Files.readAllLines(onlyFile(".rejected")).getFirst();
    assertTrue(line.contains("\"msgs\":3") && line.contains("500 odd"), line);
  }

  @Test
  void refusedUsageStaysWhereItIsWhileItCannotBeWrittenForPeople() throws IOException {
    var ledger = new Ledger();
    ledger.verdicts = batch -> UsageSink.Outcome.refused("400 odd");
    Path obstacle;
    try (var meter = meter(ledger, NEVER_MS)) {
      push(meter, 3);
      obstacle = Files.createDirectory(Path.of(onlyFile(".usage") + ".rejected"));
    }
    Files.delete(obstacle);
    ledger.verdicts = batch -> null;
    meter(ledger, NEVER_MS).close();
    assertEquals(3, ledger.messages());
    assertEquals(List.of(), files());
  }

  @Test
  void aFileThatNobodyCanReadHoldsUpNobody() throws IOException {
    Files.writeString(folder.resolve("meter-1-1.usage"), "something else, written by a mishap");
    Files.createDirectory(folder.resolve("meter-1-2.usage"));
    var ledger = new Ledger();
    try (var meter = meter(ledger, NEVER_MS)) {
      push(meter, 3);
      assertEquals(2, meter.rejected());
    }
    assertEquals(3, ledger.messages());
    onlyFile(".unreadable");
  }

  @Test
  void manyThreadsAndManyBatchesAddUpExactly() throws Exception {
    var ledger = new Ledger();
    long seed = TestSeed.get();
    long expected;
    try (var meter = meter(ledger, 1)) {
      var threads = new ArrayList<Thread>();
      var sums = new long[16];
      for (int t = 0; t < sums.length; t++) {
        int mine = t;
        threads.add(
            Thread.ofVirtual()
                .start(() -> {
                  var random = new Random(seed + mine);
                  for (int i = 0; i < 5_000; i++) {
                    int messages = random.nextInt(100);
                    sums[mine] += messages;
                    meter.add(
                        new UUID(0, random.nextInt(50)),
                        random.nextBoolean() ? UsageClass.PUSH : UsageClass.TXN,
                        1,
                        messages,
                        0,
                        0);
                  }
                }));
      }
      for (var thread : threads) {
        thread.join();
      }
      expected = Arrays.stream(sums).sum();
    }
    assertEquals(expected, ledger.messages(), "seed " + seed);
    assertEquals(List.of(), files());
  }

  private Path onlyFile(String suffix) {
    var found = files().stream().filter(file -> file.toString().endsWith(suffix)).toList();
    assertEquals(1, found.size(), () -> suffix + " among " + files());
    return found.getFirst();
  }

  private List<Path> files() {
    try (var files = Files.list(folder)) {
      return files.filter(Files::isRegularFile).toList();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
