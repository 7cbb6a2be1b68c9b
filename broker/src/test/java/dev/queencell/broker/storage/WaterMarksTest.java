package dev.queencell.broker.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class WaterMarksTest {
  private static final long MIB = 1 << 20;
  private static final WaterMarks MARKS = WaterMarks.of(8192 * MIB);

  @Test
  void theMarksFollowASmallDiskAndNotALargeOne() {
    assertEquals(new WaterMarks(1024 * MIB, 256 * MIB), MARKS);
    assertEquals(new WaterMarks(2048 * MIB, 512 * MIB), WaterMarks.of(1L << 40));
  }

  @Test
  void theFirstMarkEndsHigherThanItBegins() {
    assertEquals(0, MARKS.passed(1024 * MIB, 0));
    assertEquals(1, MARKS.passed(1023 * MIB, 0));
    assertEquals(2, MARKS.passed(255 * MIB, 1));
    assertEquals(1, MARKS.passed(1087 * MIB, 2));
    assertEquals(0, MARKS.passed(1088 * MIB, 1));
  }

  @Test
  void theRefusalSpreadsFromTheLargestHolderToAll() {
    var large = new UUID(0, 1);
    var half = new UUID(0, 2);
    var small = new UUID(0, 3);
    var stored = Map.of(large, 100 * MIB, half, 50 * MIB, small, MIB);

    assertEquals(Set.of(large), MARKS.largestHolders(1050 * MIB, stored));
    assertEquals(Set.of(large), MARKS.largestHolders(641 * MIB, stored));
    assertEquals(Set.of(large, half), MARKS.largestHolders(640 * MIB, stored));
    assertEquals(stored.keySet(), MARKS.largestHolders(257 * MIB, stored));
  }

  @Test
  void aLargestHolderThatStoresLittleIsNotRefusedForOtherFiles() {
    assertEquals(Set.of(), MARKS.largestHolders(1000 * MIB, Map.of(new UUID(0, 1), MIB)));
  }
}
