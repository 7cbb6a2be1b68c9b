package dev.queencell.measure.sample;

import dev.queencell.measure.file.CsvFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The formats of the CSV files in which a benchmark run's resource use is recorded, each named
 * {@code RUN-ID} + suffix. A column of a counter holds the increase over the line's span, that of a
 * gauge the value at the line's instant.
 *
 * <p>Each line begins with the sampler's monotonic clock ({@code monotonicMs}), the wall clock at
 * that instant ({@code epochMs}), and its span ({@code spanMs}). An empty field is unknown.
 *
 * <p>The column {@code unit} names one of the queue installation's processes, all of them ({@code
 * slice}), the {@code loader}, the {@code sampler}, its sessions within {@code pg} ({@code
 * samplerSessions}), or the {@code machine} with its steal time. The wait event {@code CPU/running}
 * means that a backend did not wait. The database's size and its live and dead rows are read every
 * fifth second.
 *
 * <p>{@code RUN-ID.sample.json} has the CPU and memory limits, the machine's other load, and the
 * samples taken, failed and skipped. {@code RUN-ID.metrics.csv} has a service's metric only when it
 * changed.
 */
public record SampleFile(String suffix, List<String> labels, List<String> numbers) {
  /**
   * One line per unit and second. Its source is {@code cgroup1}, {@code cgroup2}, {@code proc}, or
   * the {@code sum} of the units. {@code GroupUsage} explains the kernel's numbers.
   */
  public static final SampleFile USAGE =
      new SampleFile(
          ".cpu.csv",
          List.of("unit", "source"),
          List.of(
              "cpuMicros",
              "throttledMicros",
              "periods",
              "throttledPeriods",
              "cpuPressureMicros",
              "memoryPressureMicros",
              "ioPressureMicros",
              "ioReadBytes",
              "ioWriteBytes",
              "processes",
              "memoryBytes",
              "pageCacheBytes",
              "restarted"));

  /** One line per second about the PostgreSQL that holds the messages, as the SQL names it. */
  public static final SampleFile DATABASE =
      new SampleFile(
          ".pg.csv",
          List.of(),
          List.of(
              "commits",
              "rollbacks",
              "blocksRead",
              "blocksHit",
              "tuplesReturned",
              "tuplesFetched",
              "tuplesInserted",
              "tuplesUpdated",
              "tuplesDeleted",
              "tempBytes",
              "walRecords",
              "walFullPageImages",
              "walBytes",
              "walBuffersFull",
              "walWrites",
              "walWriteMicros",
              "walFsyncs",
              "walFsyncMicros",
              "checkpointsTimed",
              "checkpointsRequested",
              "checkpointWriteMs",
              "checkpointSyncMs",
              "checkpointBuffers",
              "autovacuums",
              "autoanalyzes",
              "databaseBytes",
              "liveTuples",
              "deadTuples"));

  /** One line per second and wait event of the active backends. */
  public static final SampleFile WAITS =
      new SampleFile(
          ".waits.csv",
          List.of("database", "backendType", "waitEventType", "waitEvent"),
          List.of("backends"));

  /** One line per second and name of threads that have run. */
  public static final SampleFile THREADS =
      new SampleFile(".threads.csv", List.of("unit", "thread"), List.of("cpuMicros"));

  /** Reads the file; nothing when there is none. */
  public List<Sample> read(Path folder, String runId) throws IOException {
    var samples = new ArrayList<Sample>();
    var shared = new HashMap<Map<String, String>, Map<String, String>>();
    CsvFile.each(
        folder.resolve(runId + suffix), "monotonicMs", row -> samples.add(sample(row, shared)));
    return samples;
  }

  /** A long run has millions of lines: they share their labels and hold numbers in an array. */
  private Sample sample(CsvFile.Row row, Map<Map<String, String>, Map<String, String>> shared) {
    var about = labels.stream().collect(Collectors.toMap(label -> label, row::text));
    long[] values =
        numbers.stream()
            .mapToLong(column -> row.text(column).isEmpty() ? Sample.UNKNOWN : row.whole(column))
            .toArray();
    return new Sample(
        row.whole("monotonicMs"),
        row.whole("epochMs"),
        row.whole("spanMs"),
        shared.computeIfAbsent(about, Map::copyOf),
        column -> numbers.contains(column) ? values[numbers.indexOf(column)] : null);
  }

  CsvFile.Writer create(Path folder, String runId) throws IOException {
    var header = new ArrayList<>(List.of("monotonicMs", "epochMs", "spanMs"));
    header.addAll(labels);
    header.addAll(numbers);
    return new CsvFile.Writer(folder.resolve(runId + suffix), header);
  }
}
