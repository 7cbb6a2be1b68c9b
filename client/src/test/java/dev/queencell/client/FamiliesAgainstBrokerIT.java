package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the client's key-values and timers (alone and in transactions), fetch, ephemeral queues and
 * streams against the real broker.
 */
@Timeout(180)
class FamiliesAgainstBrokerIT {
  @RegisterExtension static final SharedService<JavaProcess> BROKER = SharedBroker.OF_JVM;

  private static final List<String> VALUES =
      List.of("{\"n\": 1.50, \"é\":[\"😀\"]}", "null", "12345678901234567890", "\"a\\n\"", "true");
  private static final long DAY_MS = 86_400_000;

  private static QueenTransport transport;

  private final QueenClient client =
      transport.client(Caller.withTenant(UUID.randomUUID().toString()));

  @BeforeAll
  static void start() {
    transport = new QueenTransport(BROKER.get().awaitReady());
  }

  @AfterAll
  static void stop() {
    transport.close();
  }

  private static byte[] json(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(byte[] json) {
    return new String(json, StandardCharsets.UTF_8);
  }

  private void pushValues() {
    var batch = new PushBatch();
    VALUES.forEach(value -> batch.add("in", "p", json(value)));
    client.push(batch);
  }

  @Test
  void aJobIsLookedUpUntilItIsDead() {
    var message = NewMessage.of("mail/out ü", "hi").partition("a b+c").transactionId("a/b ?#%");
    var query = JobQuery.of("mail/out ü", "a/b ?#%").partition("a b+c");
    client.configure("mail/out ü", QueueOptions.UNCHANGED.delivery(DeliveryMode.SHARED));
    var recorder = new RecordingSender();
    client.send(message);
    recorder.send(message);
    for (var jobs : List.<JobStates>of(client, recorder)) {
      assertEquals(JobState.State.WAITING, jobs.job(query).state());
      assertEquals(JobState.of(JobState.State.UNKNOWN), jobs.job(query.partition(null)));
    }

    var pop = PopRequest.fromQueue("mail/out ü").group("g&h").subscriptionMode("all");
    var popped = client.pop(pop).message(0);
    var running = client.job(query.group("g&h"));
    assertEquals(
        List.of(JobState.State.RUNNING, 1, "g&h"),
        List.of(running.state(), running.attempts(), running.group()));
    client.ack("g&h", popped, AckStatus.DEAD_LETTER, "no such address");
    var dead = client.job(query.sentAt(running.createdAt()));
    assertEquals(
        List.of(JobState.State.DEAD, "no such address"), List.of(dead.state(), dead.error()));
  }

  @Test
  void aTargetIsSetAtEveryDeploymentAndRemovedOnce() {
    var targets = client.targets();
    assertEquals(Optional.empty(), targets.get("mail/out"));
    var target =
        QueueTarget.of("http://127.0.0.1:9/jobs?key=k", "whsec_" + "A".repeat(44))
            .headers(Map.of("Authorization", "Bearer x"))
            .timeoutSeconds(30)
            .concurrency(5)
            .from("all");
    var first = targets.set("mail/out", target);
    var url = "http://127.0.0.1:9/jobs";
    assertEquals(
        new Targets.Status(
            url, List.of("Authorization"), 30, 5, "healthy", first.since(), null, null, null),
        first);
    assertEquals(first, targets.set("mail/out", target));
    assertEquals(Optional.of(first), targets.get("mail/out"));
    assertTrue(targets.remove("mail/out"));
    assertFalse(targets.remove("mail/out"));
  }

  @Test
  void keysAreWrittenByVersionReadInPagesAndCounted() {
    var kv = client.kv();
    var put = KvOperation.putIfAbsent("n", "a/1", json(VALUES.getFirst())).forever();
    long version = kv.apply(put).version();
    assertEquals("exists", kv.apply(put.required()).reason());
    assertEquals(VALUES.getFirst(), text(kv.apply(KvOperation.get("n", "a/1")).value()));
    var count = KvOperation.increment("n", "a/2", 2).min(0).max(3).ttlSeconds(3_600);
    assertEquals(1, kv.apply(List.of(count, put.required())).lost().orElseThrow().index());
    assertEquals("2", text(kv.apply(count).value()));
    assertEquals("limit", kv.apply(count).reason());
    var first = kv.apply(KvOperation.getPrefix("n", "a/", null, 1).keysOnly());
    assertNull(first.rows().getFirst().value());
    assertEquals(
        "a/2",
        kv.apply(KvOperation.getPrefix("n", "a/", first.nextAfter(), 9)).rows().getFirst().key());
    assertTrue(kv.apply(KvOperation.check("n", "a/1", version)).applied());
    assertTrue(kv.apply(KvOperation.delete("n", "a/1").expect(version)).applied());
    assertEquals(
        List.of("a/1"), kv.apply(KvOperation.getMany("n", List.of("a/1", "a/2"))).missing());
    assertEquals(
        "kv_expiry_not_specified",
        assertThrows(
                QueenStatusException.class, () -> kv.apply(KvOperation.put("n", "k", json("1"))))
            .code());
  }

  @Test
  void aTimerIsListedCancelledOrFired() {
    var timers = client.timers();
    timers.apply(
        Stream.of("k/a b", "k/b")
            .map(key -> TimerOperation.schedule("q", key, DAY_MS, json("1")))
            .toList());
    assertEquals(2, timers.count("q", "k/"));
    assertEquals(
        "k/b",
        timers.list("q", timers.list("q", null, 1).nextAfter(), 9).rows().getFirst().timerKey());
    assertEquals("MQ==", timers.get("q", "k/a b").orElseThrow().payload());
    assertTrue(timers.cancel("q", "k/a b").ok());
    assertEquals(Optional.empty(), timers.get("q", "k/a b"));
    var now = timers.apply(TimerOperation.schedule("q", "k/b", 0, json("2")).partition("p"));
    assertEquals("rescheduled", now.status());
    var fired =
        client.pop(PopRequest.fromPartition("q", "p").waitUpTo(60_000)).messages().getFirst();
    assertEquals(now.txn() + " 2", fired.transactionId() + " " + text(fired.payload()));
  }

  @Test
  void aScheduleReportsItsNextRunsAndKeepsThemWhenItIsSetAgain() {
    var timers = client.timers();
    var berlin = ZoneId.of("Europe/Berlin");
    var cron =
        Cron.of("30 4 29 2 *")
            .timeZone(berlin)
            .skipMissed()
            .skipOverlap()
            .jitter(Duration.ofMillis(599_001));
    var set = timers.setSchedule(TimerOperation.schedule("q", "leap day", cron, json("1")));
    assertEquals(
        List.of("leap day", "30 4 29 2 *", "Europe/Berlin", "skip", "skip"),
        List.of(set.timerKey(), set.cron(), set.timeZone(), set.missed(), set.overlap()));
    assertEquals(600, set.jitterSeconds());
    assertEquals(
        Collections.nCopies(3, LocalTime.of(4, 30)),
        set.nextRuns().stream().map(run -> LocalTime.ofInstant(run, berlin)).toList());
    assertEquals(0, set.runs() + set.skipped().total());
    assertNull(set.lastRunAt());
    assertEquals(Optional.empty(), timers.lastError("q", "leap day"));

    var once = TimerOperation.schedule("q", "a timer", DAY_MS, json("1"));
    timers.apply(List.of(once, TimerOperation.schedule("q", "leap day", cron, json("2"))));
    assertEquals(Optional.of(set), timers.getSchedule("q", "leap day"));
    assertEquals("Mg==", timers.get("q", "leap day").orElseThrow().payload());
    assertEquals(Optional.empty(), timers.getSchedule("q", "a timer"));
    var first = timers.listSchedules("q", null, 1);
    assertEquals(List.of(), first.rows());
    assertEquals(List.of(set), timers.listSchedules("q", first.nextAfter(), 1).rows());
    assertTrue(timers.cancel("q", "leap day").ok());
    assertEquals(Optional.empty(), timers.getSchedule("q", "leap day"));

    var inUtc = TimerOperation.schedule("q", "k", cron.timeZone(ZoneOffset.UTC), json("1"));
    assertEquals("UTC", timers.setSchedule(inUtc).timeZone());
    var never = TimerOperation.schedule("q", "k", Cron.of("0 0 30 2 *"), json("1"));
    assertEquals(
        400, assertThrows(QueenStatusException.class, () -> timers.setSchedule(never)).status());
    assertThrows(IllegalArgumentException.class, () -> timers.setSchedule(once));
  }

  @Test
  void ridersCommitWithAnAckAndALostMarkerUndoesIt() {
    pushValues();
    var riders =
        new Riders()
            .add(KvOperation.increment("n", "count", 1).forever())
            .add(KvOperation.putIfAbsent("n", "done", json("true")).forever().required())
            .add(TimerOperation.schedule("q", "k", DAY_MS, json("1")));
    var first = client.transaction(ackOfNext(), riders);
    assertTrue(first.transaction().committed());
    assertEquals(
        List.of("1", "true"),
        first.kv().results().stream().map(result -> text(result.value())).toList());
    assertEquals("scheduled", first.timers().getFirst().status());
    var second = client.transaction(ackOfNext(), riders);
    assertEquals("kv_precondition", second.transaction().reason());
    assertEquals(1, second.kv().lost().orElseThrow().index());
    assertEquals(VALUES.size() - 1, client.depth("in", "").pending());
    var alone =
        client.transaction(
            new TransactionBatch(), new Riders().add(TimerOperation.cancel("q", "k")));
    assertEquals("cancelled", alone.timers().getFirst().status());
  }

  private TransactionBatch ackOfNext() {
    return new TransactionBatch()
        .ack(
            "",
            client.pop(PopRequest.fromQueue("in").batch(1)).messages().getFirst(),
            AckStatus.COMPLETED);
  }

  @Test
  void changedPartitionsAreFetchedByteForByte() {
    var offsets = client.offsets();
    var before = offsets.changed("in", null, null).safeTime();
    pushValues();
    var partition = offsets.changed("in", before, null).partitions().getFirst();
    var fetched =
        offsets.fetch(
            List.of(
                new OffsetReads.From("in", partition.name(), 0),
                new OffsetReads.From("in", "p", 0).inPartition("of a former partition"),
                new OffsetReads.From("in", "p", 99)),
            1_000);
    assertEquals(
        VALUES,
        fetched.getFirst().records().stream().map(message -> text(message.payload())).toList());
    assertEquals(partition.lastWriteAt(), fetched.getFirst().records().getLast().ts());
    assertEquals("PARTITION_RECREATED", fetched.get(1).error());
    assertNotNull(fetched.get(1).partitionId());
    assertEquals("OFFSET_OUT_OF_RANGE", fetched.getLast().error());
  }

  @Test
  void ephemeralMessagesComeByteForByte() {
    var queues = client.ephemeral();
    queues.configure("a/b", Map.of("maxLength", 9));
    assertEquals(
        5, queues.push("a/b", null, VALUES.stream().map(FamiliesAgainstBrokerIT::json).toList()));
    var pop = EphemeralQueues.Pop.fromQueue("a/b").group("g").waitUpTo(60_000);
    var messages = queues.pop(pop.batch(9));
    assertEquals(VALUES, messages.stream().map(message -> text(message.payload())).toList());
    assertEquals("redelivered", queues.ack(pop, messages, AckStatus.RETRY).getFirst().outcome());
    assertEquals(2, queues.pop(pop.autoAck()).getFirst().attempts());
    assertEquals(4, queues.depth("a/b", "g"));
    assertEquals(4, queues.reset("a/b"));
    assertEquals(9, queues.list().getFirst().options().get("maxLength"));
    assertTrue(queues.delete("a/b"));
  }

  @Test
  void aCycleCommitsStateSinkAndAckOnce() {
    pushValues();
    var streams = client.streams();
    var query = streams.register("sums", "in", "out", "v1", false);
    var batch =
        client
            .pop(PopRequest.fromQueue("in").group("g").subscriptionMode("all").batch(9))
            .messages();
    var partition = batch.getFirst().partitionId();
    var first =
        new StreamCycle(query, partition)
            .put("w1", json("{\"windowEnd\":5}"))
            .put("w2", json("{\"windowEnd\":9}"));
    assertTrue(streams.commit(first.completeFirst(batch.subList(0, 2))).committed());
    assertEquals(3, client.depth("in", "g").pending());
    assertEquals(
        List.of("w1"),
        streams.ripe(query, partition, "w", 5).stream().map(Streams.Row::key).toList());
    var rest =
        new StreamCycle(query, partition)
            .delete("w1")
            .push("out", null, json("1"))
            .complete(batch.subList(2, 5));
    assertTrue(streams.commit(rest).committed());
    assertFalse(streams.commit(rest).committed());
    assertEquals(1, client.pop(PopRequest.fromQueue("out").batch(9)).messages().size());
    assertEquals(
        "{\"windowEnd\":9}", text(streams.state(query, partition, List.of()).getFirst().value()));
    assertEquals(
        409,
        assertThrows(
                QueenStatusException.class, () -> streams.register("sums", "in", null, "v2", false))
            .status());
    assertTrue(streams.delete("sums"));
  }
}
