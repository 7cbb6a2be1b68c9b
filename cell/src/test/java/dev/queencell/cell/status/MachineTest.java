package dev.queencell.cell.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.cell.cgroup.Caps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MachineTest {
  @TempDir private Path proc;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"7 | ffffffff,ffffffff | 3", "7 | 5 | 2", "0 | 1 | 3"})
  void aProcessHasTheOnlineCpusThatItsAffinityAllows(long pid, String mask, int cpus)
      throws IOException {
    Files.writeString(proc.resolve("stat"), "cpu  9 9\ncpu0 3 3\ncpu1 3 3\ncpu2 3 3\nintr 1\n");
    Files.writeString(proc.resolve("meminfo"), "MemTotal:       2048 kB\n");
    var status = Files.createDirectory(proc.resolve("7")).resolve("status");
    Files.writeString(status, "Cpus_allowed:\t" + mask + "\nCpus_allowed_list:\t0\n");
    assertEquals(new Caps(cpus, 2 << 20), Machine.read(proc, pid));
  }
}
