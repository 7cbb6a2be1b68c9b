package dev.queencell.measure.sample;

import dev.queencell.cell.cgroup.Caps;
import dev.queencell.measure.file.JsonFile;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Records a queue installation's resource use during one benchmark run. Starts a thread for each
 * kind of sample, and at the end reports on the sampling itself in {@code RUN-ID.sample.json}. That
 * file is first written at the start, so that a killed sampler leaves a partial report.
 *
 * <p>{@link #stop} may be called from any thread, once.
 */
final class Sampler {
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(8);

  private final SampledCell cell;
  private final Path folder;
  private final String runId;
  private final Clock clock = new Clock(System.nanoTime());
  private final CountDownLatch stop = new CountDownLatch(1);
  private final List<Sampling> running = new ArrayList<>();
  private final ObjectNode report = Json.object();
  private final ArrayNode problems = report.arrayNode();
  private final Shape shape;
  private Optional<StatementTotals> statements = Optional.empty();

  Sampler(SampledCell cell, Path folder, String runId) {
    this.cell = cell;
    this.folder = folder;
    this.runId = runId;
    this.shape = new Shape(cell);
  }

  /**
   * Starts sampling; returns once the first sample of every kind is under way.
   *
   * @param neighbours what {@code measure.jar quiet} saw before; empty when it was not run
   */
  void start(Path loaderPidFile, long intervalMs, ObjectNode neighbours) throws IOException {
    describe(intervalMs, neighbours);
    // The thread that samples the database closes it.
    var postgres = cell.postgres();
    var usage = SampleFile.USAGE.create(folder, runId);
    long pid = ProcessHandle.current().pid();
    BiConsumer<String, Sampling.Probe> start =
        (name, probe) -> running.add(new Sampling(name, clock, intervalMs, probe, stop));
    start.accept("usage", new UsageProbe(cell, loaderPidFile, pid, postgres.sessionPids(), usage));
    var database = new DatabaseProbe(postgres, folder, runId);
    start.accept("database", database);
    var threads = SampleFile.THREADS.create(folder, runId);
    start.accept("threads", new ThreadsProbe(cell, database::journalPid, threads));
    start.accept("metrics", new MetricsProbe(cell.metrics(), folder, runId));
  }

  /** Takes the last samples and writes what is left to write. */
  void stop() throws IOException, InterruptedException {
    stop.countDown();
    for (var sampling : running) {
      sampling.join(STOP_TIMEOUT).ifPresent(problems::add);
    }
    if (statements.isPresent()) {
      try (var postgres = cell.postgres()) {
        statements.get().end(postgres, folder.resolve(runId + ".statements.csv"));
      } catch (SQLException e) {
        problems.add("after the run: " + e.getMessage());
      }
    }
    JsonFile.replace(folder.resolve(runId + ".shape.txt"), shape.end());
    report.put("endedEpochMs", clock.now().epochMs());
    running.forEach(sampling -> sampling.reportTo(report));
    JsonFile.write(folder.resolve(runId + ".sample.json"), report);
  }

  private void describe(long intervalMs, ObjectNode neighbours) throws IOException {
    report.put("runId", runId);
    report.put("startedEpochMs", clock.now().epochMs());
    report.putNull("endedEpochMs");
    report.put("intervalMs", intervalMs);
    report.put("cap", cell.home().get("CAP"));
    var caps = cell.caps();
    report.put("capped", !caps.equals(Caps.NONE));
    if (caps.cpus() > 0) {
      report.put("capCpus", caps.cpus());
    }
    if (caps.memoryBytes() > 0) {
      report.put("capMemoryBytes", caps.memoryBytes());
    }
    cell.tunedForOtherCaps().ifPresent(budget -> report.put("tunedForOtherCaps", budget));
    report.set("neighbours", neighbours);
    report.put("hostCpus", Runtime.getRuntime().availableProcessors());
    var others = neighbours.path("text").asString("not looked at");
    try (var postgres = cell.postgres()) {
      report.put("postgres", postgres.server().getDatabaseProductVersion());
      statements = StatementTotals.begin(postgres);
      JsonFile.replace(folder.resolve(runId + ".shape.txt"), shape.begin(others, postgres));
    } catch (SQLException e) {
      problems.add("before the run: " + e.getMessage());
      JsonFile.replace(folder.resolve(runId + ".shape.txt"), shape.begin(others, null));
    }
    report.putObject("samples");
    report.set("problems", problems);
    JsonFile.write(folder.resolve(runId + ".sample.json"), report);
  }
}
