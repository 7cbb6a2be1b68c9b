package dev.queencell.measure.sample;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.cell.cgroup.GroupUsage;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

class UnitMeterTest {
  private static final GroupUsage USAGE =
      new GroupUsage(
          OptionalLong.of(1),
          OptionalLong.of(2),
          OptionalLong.of(3),
          OptionalLong.of(4),
          OptionalLong.of(5),
          OptionalLong.of(999),
          OptionalLong.of(6),
          OptionalLong.of(8),
          OptionalLong.of(9),
          Map.of("cpu", 10L, "io", 12L));

  @Test
  void everyNumberOfAGroupHasItsColumnAndNoneIsMadeUp() {
    var usage = line(2);
    assertEquals("cgroup2", usage.remove("source"));
    assertEquals(6L, usage.remove("pageCacheBytes"));
    assertEquals(
        Map.of(
            "cpuMicros",
            1L,
            "throttledMicros",
            2L,
            "periods",
            3L,
            "throttledPeriods",
            4L,
            "ioReadBytes",
            8L,
            "ioWriteBytes",
            9L,
            "cpuPressureMicros",
            10L,
            "ioPressureMicros",
            12L,
            "memoryBytes",
            5L,
            "restarted",
            0L),
        usage);
  }

  @Test
  void version1sBytesAreLeftOutSinceTheyLackBufferedWrites() {
    var usage = line(1);
    assertEquals("cgroup1", usage.remove("source"));
    assertFalse(usage.containsKey("ioWriteBytes"));
  }

  /** The line of a group that was made again, so that its totals are its increases. */
  private static Map<String, Object> line(int version) {
    var meter = new UnitMeter("broker");
    var now = new Clock.Instant(0, 0);
    var much = OptionalLong.of(100);
    var pressure = Map.of("cpu", 100L, "io", 100L);
    meter.readGroup(
        new GroupUsage(much, much, much, much, much, much, much, much, much, pressure), version);
    meter.takeLine(now);
    meter.readGroup(USAGE, version);
    var line = meter.takeLine(now);
    line.keySet().removeAll(Set.of("monotonicMs", "epochMs", "spanMs", "unit"));
    return line;
  }
}
