package dev.queencell.cell.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.process.ProcFs;
import dev.queencell.platform.process.ProcessStat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProcessStatTest {
  @TempDir private Path root;
  private FakeProc proc;

  @BeforeEach
  void makeProc() {
    proc = new FakeProc(root);
  }

  @Test
  void timesOfTheProcessAndOfItsEndedChildrenAreAddedUp() throws IOException {
    proc.process(7, "postgres", 'S', 100, 5000);
    assertEquals(
        Optional.of(
            new ProcessStat(
                "postgres", false, 1, 5000, 1_000_000, 2_000_000, 12_000_000, 200 * 4096)),
        ProcessStat.read(root, 7));
    assertEquals(15_000_000, ProcessStat.read(root, 7).orElseThrow().cpuMicros());
  }

  @Test
  void aCommandMayHaveBlanksAndBracketsInItsName() throws IOException {
    proc.process(7, "a) S (b", 'R', 1, 42);
    assertEquals(42, ProcessStat.read(root, 7).orElseThrow().startTicks());
  }

  @Test
  void aZombieAndAGoneProcessAreNotThere() throws IOException {
    proc.process(7, "java", 'Z', 1, 42);
    assertTrue(ProcessStat.read(root, 7).isEmpty());
    assertTrue(ProcessStat.read(root, 8).isEmpty());
  }

  @Test
  void uptimeIsTheMachinesLessTheStart() {
    assertEquals(58_000, new ProcessStat("java", false, 1, 4200, 0, 0, 0, 0).uptimeMs(100_000));
    assertEquals(0, new ProcessStat("java", false, 1, 4200, 0, 0, 0, 0).uptimeMs(41_999));
  }

  @Test
  void thisVeryProcessReadsFromTheKernel() {
    long pid = ProcessHandle.current().pid();
    var stat = ProcessStat.read(Path.of("/proc"), pid).orElseThrow();
    assertTrue(stat.cpuMicros() > 0 && stat.startTicks() > 0, stat.toString());
    assertEquals(stat.startTicks(), ProcessStat.own().startTicks());
    assertTrue(ProcessStat.own().residentBytes() > 10 << 20);
    var processes = ProcFs.read(ProcessStat.PROC);
    assertTrue(processes.proportionalBytes(processes.tree(pid)) > 10 << 20);
  }

  @Test
  void aProcessThatHidesItsShareOfPagesCountsWithAllThatIsResident() throws IOException {
    proc.process(7, "postgres", 'S', 1, 42).process(8, "postgres", 'S', 1, 43);
    Files.writeString(root.resolve("7/smaps_rollup"), "Rss: 800 kB\nPss: 300 kB\n");
    assertEquals((300 + 800) << 10, ProcFs.read(root).proportionalBytes(List.of(7L, 8L)));
  }

  @Test
  void aZombieStillReportsItsTimeWhateverItsName() throws IOException {
    proc.process(7, "a\nb", 'Z', 1, 42);
    assertEquals(150_000, ProcessStat.readAlsoZombie(root, 7).orElseThrow().cpuMicros());
  }
}
