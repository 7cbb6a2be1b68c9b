package dev.queencell.broker.engine.rule;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.testsupport.TestSeed;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Tests that a deduplication window and its stored ranges give either the correct verdict on a key
 * or none.
 */
class DedupWindowTest {
  private static TransactionKey timed(long ms) {
    return new TransactionKey(ms << 16 | 0x7000, 1);
  }

  @Test
  void aWindowForgetsByAge() {
    var window = new DedupWindow(0);
    var key = new TransactionKey(1, 2);
    window.add(key, 7, 1_000);
    assertEquals(7, window.find(key, 1_000));
    assertEquals(DedupWindow.ABSENT, window.find(key, 1_001));
    window.add(key, 8, 2_000);
    assertEquals(8, window.find(key, 0));
    window.expire(9_000);
    assertEquals(DedupWindow.UNREAD, window.find(key, 0));
    assertEquals(DedupWindow.ABSENT, window.find(key, 9_000));
  }

  @Test
  void aWindowThatGrowsAndShrinksGivesTheVerdictsOfAMapOrNone() {
    long seed = TestSeed.get();
    var random = new Random(seed);
    var window = new DedupWindow(Long.MIN_VALUE);
    var offsets = new HashMap<TransactionKey, Long>();
    for (long now = 0; now < 100_000; now++) {
      long since = Math.max(0, now - 700);
      long near = now + random.nextInt(1_000);
      var key = random.nextBoolean() ? timed(near) : new TransactionKey(0, near);
      long stored = offsets.getOrDefault(key, DedupWindow.ABSENT);
      long found = window.find(key, since);
      if (found != DedupWindow.UNREAD) {
        assertEquals(stored >= since ? stored : DedupWindow.ABSENT, found, "seed " + seed);
      } else if (!IdMint.isMinted(key)) {
        assertTrue(Math.max(stored, since) < window.forgottenBelow(), "seed " + seed);
      }
      window.expire(since);
      window.add(key, now, now);
      offsets.put(key, now);
      if (random.nextInt(1_000) == 0) {
        window.halve();
      } else if (random.nextInt(50) == 0) {
        window.makeRoom();
      }
    }
  }

  @Test
  void aKeyOfTheFarFutureDoesNotHideThatOthersAreNew() {
    var summary = new KeySummary();
    summary.add(timed(5).high(), 0);
    summary.add(timed(1L << 45).high(), 0);
    assertTrue(summary.mayHold(timed(5), 0));
    assertTrue(summary.mayHold(timed(1L << 45), 0));
    assertFalse(summary.mayHold(timed(6), 0));
  }

  @Test
  void storedRangesStayFewAndPointToASmallPartOfTheWindow() {
    var made = new KeyRanges(new byte[0], 0);
    for (long page = 0; page < 10_000; page++) {
      var summary = new KeySummary();
      summary.add(timed(page).high(), page);
      made.add(page, page + 1, summary);
    }
    assertTrue(made.toBytes().length < 32_000);
    var ranges = new KeyRanges(made.toBytes(), 5_000);
    var range = ranges.candidates(List.of(timed(7_000))).getFirst();
    assertTrue(range.from() <= 7_000 && 7_000 < range.to() && range.to() - range.from() < 200);
    assertEquals(List.of(), ranges.candidates(List.of(timed(4_000), timed(10_000))));
    assertTrue(new KeyRanges(ranges.toBytes(), 4_000).isEmpty(), "made for a shorter window");
  }
}
