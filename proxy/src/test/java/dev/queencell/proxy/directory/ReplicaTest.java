package dev.queencell.proxy.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReplicaTest {
  private static final Optional<String> ONE = Optional.of("1");

  private final AtomicLong nowNs = new AtomicLong();
  private final Freshness freshness =
      new Freshness(new Directory.Times(30_000, 600_000, 2_000), nowNs::get);
  private final List<CompletableFuture<Optional<String>>> questions = new ArrayList<>();
  private final Replica<String> replica =
      new Replica<>(
          100,
          _ -> 1,
          freshness,
          new StateOutage(nowNs::get, 2_000),
          _ -> question(),
          (_, _) -> {});

  @BeforeEach
  void follow() {
    replica.put("k", "1", freshness.stamp(0));
    freshness.confirmed();
  }

  @Test
  void nothingIsAskedAgainWhileTheFeedIsFollowed() {
    replica.put("revoked", null, freshness.stamp(0));
    pass(TimeUnit.DAYS.toMillis(30));
    assertEquals(ONE, replica.get("k", false));
    assertEquals(Optional.empty(), replica.get("revoked", false));
    assertEquals(List.of(), questions);
  }

  @Test
  void forgettingANameThatWasEvictedEndsWhatConnectionsRemember() {
    long remembered = freshness.revision();

    replica.forget("evicted");

    assertTrue(freshness.revision() > remembered);
  }

  @Test
  void withoutTheFeedTheGraceCountsFromItsLastResponse() {
    pass(TimeUnit.DAYS.toMillis(1));
    freshness.confirmed();
    freshness.lost();
    pass(29_999);
    assertEquals(ONE, replica.get("k", false));
    assertEquals(List.of(), questions);
    pass(600_000);
    assertEquals(ONE, replica.get("k", false));
    assertEquals(1, questions.size(), "asked in the background");
    pass(1);
    assertThrows(CacheMissException.class, () -> replica.get("k", false));
  }

  @Test
  void afterAGapAReaderGetsTheOldValueAndTheNextOneTheNew() {
    freshness.gap();
    freshness.confirmed();
    assertEquals(ONE, replica.get("k", false));
    assertEquals(ONE, replica.get("k", false));
    assertEquals(1, questions.size());
    questions.getFirst().complete(Optional.empty());
    assertEquals(Optional.empty(), replica.get("k", false));
  }

  @Test
  void theFeedDoesNotConfirmWhatWasReadBeforeItsGap() {
    freshness.gap();
    pass(630_000);
    freshness.confirmed();
    assertThrows(CacheMissException.class, () -> replica.get("k", false));
  }

  @Test
  void aLoadAfterAGapDropsWhatItDidNotBring() {
    freshness.gap();
    replica.put("still there", "2", freshness.stamp(0));
    replica.forgetOutdated();
    assertNull(replica.held("k"));
    assertEquals("2", replica.held("still there"));
  }

  @Test
  void aResponseThatARevocationHasOutrunIsNotKept() {
    var _ = replica.ask("new");
    replica.put("new", null, freshness.stamp(0));
    questions.getFirst().complete(ONE);
    assertEquals(Optional.empty(), replica.get("new", false));
  }

  @Test
  void wrongNamesDisplaceNoValue() {
    for (int i = 0; i < 20_000; i++) {
      replica.put("wrong" + i, null, freshness.stamp(0));
    }
    assertEquals(ONE, replica.get("k", false));
  }

  private CompletableFuture<Optional<String>> question() {
    questions.add(new CompletableFuture<>());
    return questions.getLast();
  }

  private void pass(long ms) {
    nowNs.addAndGet(TimeUnit.MILLISECONDS.toNanos(ms));
  }
}
