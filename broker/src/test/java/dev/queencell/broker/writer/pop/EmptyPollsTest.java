package dev.queencell.broker.writer.pop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EmptyPollsTest {
  private static final long MS = 1_000_000;
  private static final long HOLD = 50 * MS;

  private final EmptyPolls polls = new EmptyPolls();

  private long respondedOfAThousand(long nanoTime, long holdNanos) {
    return IntStream.range(0, 1_000).filter(_ -> !polls.holds(nanoTime, holdNanos)).count();
  }

  @Test
  void onlyPollsBeyondTheAllowanceAreHeld() {
    polls.served(0);
    assertEquals(100, respondedOfAThousand(0, HOLD));
    assertEquals(5, respondedOfAThousand(10 * MS, HOLD));
  }

  @Test
  void nothingIsHeldBeforeMessagesFlowOrAfterThem() {
    assertEquals(1_000, respondedOfAThousand(0, HOLD));
    polls.served(0);
    assertEquals(1_000, respondedOfAThousand(HOLD, HOLD));
  }

  @Test
  void aHoldOfZeroHoldsNothing() {
    polls.served(0);
    assertEquals(1_000, respondedOfAThousand(0, 0));
  }
}
