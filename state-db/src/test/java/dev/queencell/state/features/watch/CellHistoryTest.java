package dev.queencell.state.features.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

class CellHistoryTest {
  @TempDir Path mount;

  @Test
  void versionTwoReportsUseAgainstTheCaps() throws IOException {
    write("cell/cgroup.controllers", "cpu memory");
    write("cell/cpu.max", "150000 100000");
    write("cell/memory.max", "4096");
    write("cell/memory.current", "1024");
    write("cell/cpu.stat", "usage_usec 1000000\nnr_periods 10\nnr_throttled 1");
    var before = read(0);
    write("cell/cpu.stat", "usage_usec 6000000\nnr_periods 110\nnr_throttled 26");
    assertCapped(CellHistory.between(before, read(10)));

    write("cell/cpu.max", "max 100000");
    write("cell/memory.max", "max");
    assertUncapped(CellHistory.between(before, read(10)));
  }

  @Test
  void versionOneReportsTheSame() throws IOException {
    write("cpu/cell/cpu.cfs_quota_us", "150000");
    write("cpu/cell/cpu.cfs_period_us", "100000");
    write("memory/cell/memory.limit_in_bytes", "4096");
    write("memory/cell/memory.usage_in_bytes", "1024");
    write("cpu/cell/cpu.stat", "nr_periods 10\nnr_throttled 1");
    write("cpuacct/cell/cpuacct.usage", "1000000000");
    var before = read(0);
    write("cpu/cell/cpu.stat", "nr_periods 110\nnr_throttled 26");
    write("cpuacct/cell/cpuacct.usage", "6000000000");
    assertCapped(CellHistory.between(before, read(10)));

    write("cpu/cell/cpu.cfs_quota_us", "-1");
    write("memory/cell/memory.limit_in_bytes", "9223372036854771712");
    assertUncapped(CellHistory.between(before, read(10)));
  }

  @Test
  void withoutSourcesEveryNumberIsUnknown() {
    var sample = CellHistory.between(read(0), read(10));
    assertEquals(List.of("null"), sample.valueStream().map(JsonNode::toString).distinct().toList());
  }

  @Test
  void aRateOverARestartOfTheBrokerIsUnknown() {
    var before = read(0);
    before.put("brokerUptime", 50);
    before.put("pushMessages", 100);
    var now = read(10);
    now.put("brokerUptime", 60);
    now.put("pushMessages", 300);
    assertEquals(20, CellHistory.between(before, now).get("pushed_per_sec").asDouble());
    now.put("brokerUptime", 5);
    assertTrue(CellHistory.between(before, now).get("pushed_per_sec").isNull());
  }

  private static void assertCapped(ObjectNode sample) {
    assertEquals(
        List.of(0.5, 1.5, 0.25, 1024.0, 4096.0),
        Stream.of("cpus", "cap_cpus", "throttled_share", "memory_bytes", "cap_memory_bytes")
            .map(name -> sample.get(name).asDouble())
            .toList());
  }

  private static void assertUncapped(ObjectNode sample) {
    assertTrue(sample.get("cap_cpus").isNull());
    assertTrue(sample.get("cap_memory_bytes").isNull());
  }

  private Reading read(int seconds) {
    var reading = new Reading();
    reading.put("seconds", seconds);
    CellHistory.readCgroup(mount, "cell", reading);
    return reading;
  }

  private void write(String name, String text) throws IOException {
    Files.createDirectories(mount.resolve(name).getParent());
    Files.writeString(mount.resolve(name), text + "\n");
  }
}
