package dev.queencell.loader.pipeline;

import dev.queencell.loader.account.Cause;
import dev.queencell.loader.account.DeliveryTracker;
import dev.queencell.loader.account.DeliveryVerdict;
import dev.queencell.loader.measure.LineFile;
import dev.queencell.loader.measure.Reason;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.Exit;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.Invocation;
import dev.queencell.loader.run.Member;
import dev.queencell.loader.run.RunFrame;
import dev.queencell.loader.run.RunOptions;
import dev.queencell.loader.run.SetupException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the load mode {@code cm}, which simulates a hotel channel manager: a pipeline of four queues
 * in which the order of each hotel's events is verified at every stage. Prints a table, writes a
 * result file and returns the exit code.
 */
public final class CmMode {

  public static final OptionSet OPTIONS = CmOptions.SET;

  private static final long WARM_UP_MAX_NANOS = 120_000_000_000L;
  private static final long POLL_INTERVAL_NANOS = 20_000_000;

  private final RunFrame frame;
  private final Options options;
  private final int properties;
  private final Pipeline pipeline;
  private final Path logdir;
  private final List<LineFile> logs = new ArrayList<>();
  private final List<StageWorker> workers = new ArrayList<>();

  private CmMode(RunFrame frame) {
    this.frame = frame;
    options = frame.options;
    properties = options.get(CmOptions.PROPERTIES);
    pipeline = new Pipeline(properties, options.get(CmOptions.OTA_GROUPS));
    var usual = frame.out.resolve(frame.runId + "-logs");
    logdir = Path.of(options.get(CmOptions.LOGDIR, usual.toString()));
  }

  /** Runs the mode; returns the exit code. */
  public static int run(Invocation invocation) throws InterruptedException {
    var options = invocation.options();
    if (options.get(CmOptions.VERIFY_ONLY)) {
      if (options.get(CmOptions.LOGDIR) == null) {
        throw new BadOptionException(
            "-logdir has no value; -verify-only reads a run's logs from that directory");
      }
      return verify(Path.of(options.get(CmOptions.LOGDIR)), invocation.out());
    }
    return RunFrame.run(invocation, frame -> new CmMode(frame).run());
  }

  /** Checks a run's logs once more, reading each as a stream. */
  private static int verify(Path directory, PrintStream out) {
    try {
      var table = new Pipeline(directory).table();
      table.lines().forEach(out::println);
      var verdict = table.verdict();
      out.println("VERDICT: " + verdict.kind().text() + table.remark());
      return verdict.kind() == DeliveryVerdict.Kind.FAIL ? Exit.VERDICT_FAILED : 0;
    } catch (IOException e) {
      out.println("verifying failed: " + Reason.of(e));
      return Exit.SETUP_FAILED;
    }
  }

  private int run() throws IOException, InterruptedException {
    // A property's events go one after the other.
    int pushes = Math.min(Pipeline.FLOWS * properties, options.get(RunOptions.MAX_INFLIGHT));
    int pops = pipeline.stages.stream().mapToInt(this::workersOf).sum();
    var client = frame.openBroker(pushes + pops);
    Pipeline.QUEUES.forEach(queue -> client.configure(queue, RunFrame.queueOptions(options)));
    Files.createDirectories(logdir);
    var flows = List.of(pipeline.first(0).member(client), pipeline.first(1).member(client));
    // Counts what enters; the stages keep their own accounts.
    var bench = new Bench(options, flows, new DeliveryTracker(Pipeline.FLOWS, properties, false));
    var ingress = new Ingress(bench, pipeline, properties);
    try {
      for (var stage : pipeline.stages) {
        addWorkers(bench, stage, stage.member(client));
      }
      if (options.get(CmOptions.WARMUP)) {
        // The same workers continue with the load, since a cancelled poll may take messages with
        // it.
        workers.forEach(StageWorker::start);
        warmUp(bench, ingress);
      }
      frame.load(ingress, workers, pipeline::open, () -> pipeline.open() == 0);
    } finally {
      workers.forEach(StageWorker::stop);
      logs.forEach(LineFile::close);
    }
    return conclude(bench.tracker);
  }

  private int workersOf(Stage stage) {
    int anyPartitions = options.get(CmOptions.WORKERS);
    return targeted(stage) ? properties : anyPartitions;
  }

  private boolean targeted(Stage stage) {
    return options.get(
        stage.isFinal() ? CmOptions.FINAL_TARGETED : CmOptions.INTERMEDIATE_TARGETED);
  }

  private void addWorkers(Bench bench, Stage stage, Member member) throws IOException {
    logs.add(new LineFile(stage.log(logdir)));
    var anyPartitions = bench.pop(member);
    for (int i = 0; i < workersOf(stage); i++) {
      var pop = targeted(stage) ? bench.pop(member, i) : anyPartitions;
      workers.add(new StageWorker(bench, member, pop, pipeline, stage, logs.getLast()));
    }
  }

  /** One event of every property through every stage, with counters and latencies of its own. */
  private void warmUp(Bench bench, Ingress ingress) throws InterruptedException {
    long lost = ingress.warmUp();
    if (lost > 0) {
      throw new SetupException(
          "%d of %d pushes of the warm-up failed: %s"
              .formatted(lost, Pipeline.FLOWS * properties, bench.meter().errors()));
    }
    long deadline = System.nanoTime() + WARM_UP_MAX_NANOS;

    while (pipeline.open() > 0) {
      if (System.nanoTime() - deadline > 0) {
        throw new SetupException(
            "the warm-up is still %d deliveries short after %d s"
                .formatted(pipeline.open(), WARM_UP_MAX_NANOS / 1_000_000_000));
      }
      if (frame.interruption.awaitUntil(System.nanoTime() + POLL_INTERVAL_NANOS)) {
        throw new SetupException("interrupted while warming up");
      }
    }
  }

  private int conclude(DeliveryTracker tracker) {
    for (int flow = 0; flow < Pipeline.FLOWS; flow++) {
      pipeline.causes += tracker.tenant(flow).causes.get(Cause.EXPLAINABLE);
    }
    var table = pipeline.table();
    table.lines().forEach(frame.console::line);
    try {
      pipeline.write(logdir);
    } catch (IOException e) {
      frame.console.line("produced.meta could not be written: " + Reason.of(e));
    }
    logs.stream()
        .map(LineFile::problem)
        .filter(problem -> !problem.isEmpty())
        .findFirst()
        .ifPresent(problem -> frame.console.line("the stage logs are incomplete: " + problem));
    return frame.conclude(table.verdict(), List.of(), table.findings(), table.remark());
  }
}
