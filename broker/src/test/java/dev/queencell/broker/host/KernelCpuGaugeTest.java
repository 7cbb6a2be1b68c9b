package dev.queencell.broker.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KernelCpuGaugeTest {
  @TempDir Path root;

  private long nanoTime;
  private long brokerMicros;
  private long waitNanosPerSecond = 400_000_000;
  private long waitedNanos;
  private CpuGauge gauge;

  @BeforeEach
  void makeGauge() {
    gauge = new KernelCpuGauge(root, () -> nanoTime, () -> brokerMicros);
  }

  @Test
  void aUsedUpCpusetIsFullOnAMachineThatIdles() throws IOException {
    var clock = new AtomicLong();
    var confined = new KernelCpuGauge(root, () -> clock.get() * 1_000, clock::get);
    write("proc/self/status", "Cpus_allowed:\t16\nCpus_allowed_list:\t1-2,4");
    for (int second = 0; second <= 2; second++) {
      // In the second second, one CPU of the set idles.
      int idle = second == 2 ? 100 : 0;
      int ticks = 100 * second;
      var row = "%s %d 0 0 %d 0 0 0 0\n";
      write(
          "proc/stat",
          row.formatted("cpu", 3 * ticks - idle, ticks + idle)
              + row.formatted("cpu0", 0, ticks)
              + row.formatted("cpu1", ticks, 0)
              + row.formatted("cpu2", ticks - idle, idle)
              + row.formatted("cpu4", ticks, 0));
      clock.set(second * 1_000_000L);
      assertEquals(second == 1, confined.wasFull(), "in second " + second);
    }
  }

  @Test
  void inVersion2TheCapOfAGroupAboveTheBrokerCounts() throws IOException {
    write("proc/self/cgroup", "0::/cell/broker");
    write("sys/fs/cgroup/cgroup.controllers", "cpu memory");
    write("sys/fs/cgroup/cell/broker/cpu.max", "max 100000");
    write("sys/fs/cgroup/cell/cpu.max", "200000 100000");
    var stat = "sys/fs/cgroup/cell/cpu.stat";

    assertFalse(aSecondLater(stat, "usage_usec 7000000\nuser_usec 1"), "the first reading");
    assertFalse(aSecondLater(stat, "usage_usec 8500000\nuser_usec 1"));
    assertTrue(aSecondLater(stat, "usage_usec 10400000\nuser_usec 1"));
    write("sys/fs/cgroup/cell/cpu.max", "400000 100000");
    assertFalse(aSecondLater(stat, "usage_usec 12400000\nuser_usec 1"), "the cap was raised");
  }

  @Test
  void inVersion1TheCapOfAContainerCounts() throws IOException {
    write("proc/self/cgroup", "3:cpuset:/\n2:cpu,cpuacct:/docker/abc\n0::/");
    write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000");
    write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000");
    var usage = "sys/fs/cgroup/cpuacct/cpuacct.usage";

    assertFalse(aSecondLater(usage, "0"));
    assertFalse(aSecondLater(usage, "300000000"));
    assertTrue(aSecondLater(usage, "790000000"));
    write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1");
    assertFalse(aSecondLater(usage, "2790000000"), "the cap was lifted");
  }

  @Test
  void withoutACapAFullMachineCountsWhileTheBrokerHelpsToFillItAndWaitsForIt() throws IOException {
    assertFalse(aSecondLater("proc/stat", "cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 0"));
    brokerMicros += 900_000;
    assertFalse(aSecondLater("proc/stat", "cpu  100 0 40 30 30 0 0 0 0 0"));
    brokerMicros += 900_000;
    assertTrue(aSecondLater("proc/stat", "cpu  250 0 85 35 30 0 0 0 0 0"));
    brokerMicros += 50_000;
    assertFalse(aSecondLater("proc/stat", "cpu  450 0 85 35 30 0 0 0 0 0"));
    brokerMicros += 900_000;
    waitNanosPerSecond = 50_000_000;
    assertFalse(aSecondLater("proc/stat", "cpu  650 0 85 35 30 0 0 0 0 0"));
  }

  @Test
  void withoutAccountsOfGroupsAndMachineTheCellIsNeverFull() throws IOException {
    for (int i = 0; i < 3; i++) {
      brokerMicros += 1_000_000;
      assertFalse(aSecondLater("other", ""));
    }
  }

  private boolean aSecondLater(String file, String text) throws IOException {
    nanoTime += 1_000_000_000;
    waitedNanos += waitNanosPerSecond;
    write("proc/thread-self/schedstat", "1 " + waitedNanos + " 1");
    write(file, text);
    return gauge.wasFull();
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    Files.writeString(root.resolve(file), text + "\n");
  }
}
