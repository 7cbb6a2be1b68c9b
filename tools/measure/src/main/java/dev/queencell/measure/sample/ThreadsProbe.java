package dev.queencell.measure.sample;

import dev.queencell.measure.file.CsvFile;
import dev.queencell.platform.process.KernelFile;
import dev.queencell.platform.process.ProcFs;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Samples the CPU time of the threads of broker and proxy, and of the PostgreSQL backend that
 * executes the broker's commits, from the kernel's {@code schedstat}. Threads whose names differ
 * only in their numbers share a line.
 */
final class ThreadsProbe implements Sampling.Probe {
  private static final List<String> SERVICES = List.of("broker", "proxy");

  private final SampledCell cell;
  private final LongSupplier journalPid;
  private final CsvFile.Writer out;
  private Map<Path, Long> lastNanos = Map.of();
  private Clock.Instant last;

  /**
   * All processes of the machine; read at most once a sample, and only for a cell without groups.
   */
  private ProcFs processes;

  /**
   * @param journalPid supplies the backend's process id on the database's machine
   */
  ThreadsProbe(SampledCell cell, LongSupplier journalPid, CsvFile.Writer out) {
    this.cell = cell;
    this.journalPid = journalPid;
    this.out = out;
  }

  @Override
  public void sample(Clock.Instant now) throws IOException {
    var nanos = new HashMap<Path, Long>();
    processes = null;
    for (var unit : SERVICES) {
      var usedNanos = new TreeMap<String, Long>();
      for (var thread : threadsOf(unit)) {
        long used = usedNanos(thread, nanos);
        if (used > 0) {
          var name = KernelFile.firstLine(thread.resolve("comm")).replaceAll("[-#.\\s]*\\d+", "");
          usedNanos.merge(name, used, Long::sum);
        }
      }
      for (var thread : usedNanos.entrySet()) {
        write(now, unit, thread.getKey(), thread.getValue());
      }
    }
    long backend = journalPid.getAsLong();
    if (processesOf("pg").contains(backend)) {
      write(now, "pg", "journal", usedNanos(folderOf(backend), nanos));
    }
    lastNanos = nanos;
    last = now;
  }

  /** The time since the last sample; 0 for a thread that is new or gone. */
  private long usedNanos(Path thread, Map<Path, Long> nanos) {
    var total = KernelFile.firstLine(thread.resolve("schedstat")).split(" ", 2)[0];
    if (total.isEmpty()) {
      return 0;
    }
    long totalNanos = Long.parseLong(total);
    nanos.put(thread, totalNanos);
    return Math.max(0, totalNanos - lastNanos.getOrDefault(thread, totalNanos));
  }

  private void write(Clock.Instant now, String unit, String thread, long nanos) throws IOException {
    var line = now.line(last, Map.of("cpuMicros", nanos / 1_000));
    line.put("unit", unit);
    line.put("thread", thread);
    out.row(line);
  }

  private List<Long> processesOf(String unit) {
    var inGroup = cell.groupProcesses(unit);
    var root = cell.pid(unit);
    if (!inGroup.isEmpty() || root.isEmpty()) {
      return inGroup;
    }
    if (processes == null) {
      processes = ProcFs.read(cell.proc());
    }
    return processes.tree(root.get());
  }

  private List<Path> threadsOf(String unit) {
    var threads = new ArrayList<Path>();
    for (long pid : processesOf(unit)) {
      try (var tasks = Files.newDirectoryStream(folderOf(pid).resolve("task"))) {
        tasks.forEach(threads::add);
      } catch (IOException | DirectoryIteratorException e) {
        // The process has ended.
      }
    }
    return threads;
  }

  private Path folderOf(long pid) {
    return cell.proc().resolve(Long.toString(pid));
  }

  @Override
  public void close() throws IOException {
    out.close();
  }
}
