package dev.queencell.broker.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.storage.DiskUsage.Use;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DiskUsageTest {
  private static final long MIB = 1 << 20;
  private static final UUID KEEPS = new UUID(1, 1);
  private static final UUID DELETES = new UUID(1, 2);
  private static final Map<UUID, Long> STORED = Map.of(KEEPS, 500 * MIB);

  private final DiskUsage usage = new DiskUsage();

  @Test
  void onlyACompleteRoundClearsDeadBytesAndOnlyThoseFromBeforeItsStart() {
    usage.wrote(DELETES, 50 * MIB);
    usage.compactionBegins(STORED);
    usage.compactionEnded(Map.of(), false);
    assertEquals(new Use(0, 0, 50 * MIB), usage.measured(STORED).get(DELETES));

    usage.compactionBegins(STORED);
    usage.wrote(DELETES, 7 * MIB);
    usage.compactionEnded(Map.of(DELETES, MIB), true);
    assertEquals(new Use(0, MIB, 7 * MIB), usage.measured(STORED).get(DELETES));
  }

  @Test
  void aYearOfTrafficCountsForNoMoreThanTheDatabaseHolds() {
    usage.wrote(DELETES, MIB * MIB);
    usage.measured(STORED);
    usage.fitInto(532 * MIB, MIB);
    assertEquals(32 * MIB, usage.measured(STORED).get(DELETES).deadBytes());
  }

  @Test
  void theHolderOfManyDeadBytesIsRefusedBeforeALargerTenant() {
    var marks = new WaterMarks(100 * MIB, 20 * MIB);
    usage.wrote(DELETES, 10 * MIB);
    assertEquals(Set.of(KEEPS), marks.refused(90 * MIB, usage.measured(STORED)));

    usage.wrote(DELETES, 300 * MIB);
    assertEquals(Set.of(DELETES), marks.refused(90 * MIB, usage.measured(STORED)));
    assertEquals(Set.of(KEEPS, DELETES), marks.refused(50 * MIB, usage.measured(STORED)));
  }

  @Test
  void theNextOwnerFindsTheDeadBytesAndTakesNoneOfATenantThatIsNotLoadedYet() {
    usage.wrote(DELETES, 50 * MIB);
    usage.measured(STORED);
    var next = new DiskUsage();
    next.restore(usage.largest());

    assertEquals(usage.measured(STORED), next.measured(Map.of(KEEPS, DiskUsage.UNKNOWN_BYTES)));
  }
}
