package dev.queencell.proxy.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LookupCacheTest {
  private static final Directory.Times TIMES = new Directory.Times(30_000, 600_000, 2_000);

  /** The fake service: its data, whether it is down, and the callers blocked in a lookup. */
  private final Map<String, String> truth = new ConcurrentHashMap<>();

  private final AtomicInteger questions = new AtomicInteger();
  private volatile boolean away;
  private volatile CountDownLatch hold = new CountDownLatch(0);

  private final AtomicLong nowNs = new AtomicLong(5_000_000_000L);
  private final StateOutage outage = new StateOutage(nowNs::get, 2_000);
  private final LookupCache<Optional<String>> remembered =
      new LookupCache<>(TIMES, 100, nowNs::get, outage);

  @Test
  void aResponseIsGoodForItsTimeToLive() {
    truth.put("k", "1");
    assertEquals(Optional.of("1"), get("k"));
    truth.put("k", "2");
    pass(29_999);
    assertEquals(Optional.of("1"), get("k"));
    pass(1);
    assertEquals(Optional.of("2"), get("k"));
    assertEquals(2, questions.get());
  }

  @Test
  void aRefusalIsRememberedToo() {
    assertEquals(Optional.empty(), get("k"));
    assertEquals(Optional.empty(), get("k"));
    assertEquals(1, questions.get());
    truth.put("k", "1");
    pass(30_000);
    assertEquals(Optional.of("1"), get("k"));
  }

  @Test
  void forgettingTakesEffectAtOnceForYesAndNo() {
    truth.put("k", "1");
    get("k");
    truth.remove("k");
    remembered.forget("k");
    assertEquals(Optional.empty(), get("k"));
    truth.put("k", "2");
    remembered.forget("k");
    assertEquals(Optional.of("2"), get("k"));
  }

  @Test
  void whileTheServiceIsAwayTheOldResponseStandsInForItsGrace() {
    truth.put("k", "1");
    get("k");
    away = true;
    pass(30_000);
    assertEquals(Optional.of("1"), get("k"));
    pass(599_000);
    assertEquals(Optional.of("1"), get("k"));
    pass(1_001);
    assertThrows(StateUnavailableException.class, () -> get("k"));
  }

  @Test
  void theServiceIsLeftAloneForAMomentWhileItIsAway() {
    truth.put("k", "1");
    get("k");
    away = true;
    pass(30_000);
    for (int i = 0; i < 50; i++) {
      get("k");
    }
    assertEquals(2, questions.get());
    pass(2_000);
    get("k");
    assertEquals(3, questions.get());
  }

  @Test
  void whileTheServiceIsAwayOneQuestionSpeaksForAllKeys() {
    for (int i = 0; i < 50; i++) {
      truth.put("k" + i, "1");
      get("k" + i);
    }
    assertEquals(50, questions.get());
    away = true;
    pass(30_000);
    for (int turn = 1; turn <= 3; turn++) {
      askForAll("1");
      assertEquals(50 + turn, questions.get(), "one a pause");
      pass(2_000);
    }
    away = false;
    truth.replaceAll((_, _) -> "2");
    askForAll("2");
    assertEquals(50 + 3 + 50, questions.get(), "what is old is asked for again, once");
  }

  private void askForAll(String expected) {
    for (int i = 0; i < 50; i++) {
      assertEquals(Optional.of(expected), get("k" + i));
    }
  }

  @Test
  void theGraceNeverRevivesWhatWasForgotten() {
    truth.put("k", "1");
    get("k");
    remembered.forget("k");
    away = true;
    assertThrows(StateUnavailableException.class, () -> get("k"));
  }

  @Test
  void theGraceNeverTurnsANoIntoAYes() {
    truth.put("k", "1");
    get("k");
    truth.remove("k");
    pass(30_000);
    assertEquals(Optional.empty(), get("k"));
    away = true;
    pass(30_000);
    assertEquals(Optional.empty(), get("k"));
  }

  @Test
  void doubtingAsksAgainButKeepsTheGrace() {
    truth.put("k", "1");
    get("k");
    truth.put("k", "2");
    pass(1);
    remembered.markAllStale();
    assertEquals(Optional.of("2"), get("k"));
    pass(1);
    remembered.markAllStale();
    away = true;
    assertEquals(Optional.of("2"), get("k"));
  }

  @Test
  void manyAskersOfOneKeyMakeOneQuestion() throws Exception {
    truth.put("k", "1");
    hold = new CountDownLatch(1);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var calls = new ArrayList<Callable<Optional<String>>>();
      for (int i = 0; i < 50; i++) {
        calls.add(() -> get("k"));
      }
      var futures = calls.stream().map(threads::submit).toList();
      Await.until("the question is asked", () -> questions.get() == 1);
      hold.countDown();
      for (var future : futures) {
        assertEquals(Optional.of("1"), future.get(10, TimeUnit.SECONDS));
      }
    }
    assertTrue(questions.get() <= 2, "an asker that came after the answer finds it remembered");
    assertEquals(Optional.of("1"), get("k"));
  }

  @Test
  void aResponseThatWasForgottenWhileUnderWayIsNotKept() throws Exception {
    truth.put("k", "old");
    hold = new CountDownLatch(1);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var first = threads.submit(() -> get("k"));
      Await.until("the question is asked", () -> questions.get() == 1);
      truth.put("k", "new");
      remembered.forget("k");
      hold.countDown();
      assertEquals(Optional.of("old"), first.get(10, TimeUnit.SECONDS));
    }
    assertEquals(Optional.of("new"), get("k"));
  }

  @Test
  void forgettingAnotherKeyLeavesAResponseUnderWayAlone() throws Exception {
    truth.put("k", "1");
    hold = new CountDownLatch(1);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var first = threads.submit(() -> get("k"));
      Await.until("the question is asked", () -> questions.get() == 1);
      remembered.forget("other");
      hold.countDown();
      first.get(10, TimeUnit.SECONDS);
    }
    assertEquals(Optional.of("1"), get("k"));
    assertEquals(1, questions.get());
  }

  @Test
  void itKeepsNoMoreThanItsBound() {
    for (int i = 0; i < 1_000; i++) {
      get("k" + i);
    }
    assertTrue(remembered.size() <= 100, remembered.size() + " entries");
  }

  @Test
  void everyWaiterHearsThatTheServiceIsAway() throws Exception {
    away = true;
    hold = new CountDownLatch(1);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var futures = List.of(threads.submit(() -> get("k")), threads.submit(() -> get("k")));
      Await.until("the question is asked", () -> questions.get() >= 1);
      hold.countDown();
      for (var future : futures) {
        var thrown =
            assertThrows(
                java.util.concurrent.ExecutionException.class,
                () -> future.get(10, TimeUnit.SECONDS));
        assertTrue(thrown.getCause() instanceof StateUnavailableException, thrown::toString);
      }
    }
  }

  @Test
  void forgettingByValueAlsoOutrunsAResponseUnderWay() throws Exception {
    truth.putAll(Map.of("known", "old", "asked", "old", "other", "kept"));
    get("known");
    get("other");
    hold = new CountDownLatch(1);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var asked = threads.submit(() -> get("asked"));
      Await.until("the question is asked", () -> questions.get() == 3);
      remembered.forgetWhere(Optional.of("old")::equals);
      hold.countDown();
      asked.get(10, TimeUnit.SECONDS);
    }
    assertEquals(1, remembered.size());
    assertEquals(Optional.of("kept"), get("other"));
    assertEquals(3, questions.get());
  }

  @Test
  void aCallerAfterARevocationDoesNotJoinAnOlderQuestion() throws Exception {
    truth.put("k", "live");
    hold = new CountDownLatch(1);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var before = threads.submit(() -> get("k"));
      Await.until("the question is asked", () -> questions.get() == 1);
      remembered.forget("k");
      var after = threads.submit(() -> remembered.get("k", _ -> Optional.empty()));
      try {
        assertEquals(Optional.empty(), after.get(30, TimeUnit.SECONDS));
      } finally {
        hold.countDown();
      }
      assertEquals(Optional.of("live"), before.get(30, TimeUnit.SECONDS));
    }
    assertEquals(Optional.empty(), get("k"));
  }

  private Optional<String> get(String key) {
    return remembered.get(key, this::ask);
  }

  private Optional<String> ask(String key) {
    var response = Optional.ofNullable(truth.get(key));
    // Counted after the read: a test changes the truth as soon as it sees the count.
    questions.incrementAndGet();
    try {
      assertTrue(hold.await(10, TimeUnit.SECONDS));
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    if (away) {
      throw new StateUnavailableException("away", null);
    }
    return response;
  }

  private void pass(long ms) {
    nowNs.addAndGet(TimeUnit.MILLISECONDS.toNanos(ms));
  }
}
