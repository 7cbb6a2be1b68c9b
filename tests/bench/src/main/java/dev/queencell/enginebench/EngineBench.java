package dev.queencell.enginebench;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.queencell.cell.output.Program;
import dev.queencell.cell.output.Subcommand;
import java.sql.SQLException;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.ParameterException;

/** Runs one workload, watches the time and the disk, and turns the outcome into an exit status. */
@Command(
    name = "tests/bench/engine.sh",
    sortOptions = false,
    usageHelpWidth = 120,
    description = {
      "Runs a workload against the broker's engine and a temporary PostgreSQL, without HTTP.",
      "The broker's settings in the environment apply. The data is stored in TMPDIR."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:all offsets are verified, and 99%% of the rate was delivered",
      "1:a call failed, or a group's offsets are wrong",
      "2:invalid command line",
      "3:all offsets are verified, but the rate was not sustained",
      "4:stopped for lack of disk space"
    })
public final class EngineBench extends Subcommand implements Callable<Integer> {
  static final int HELD = 0;
  static final int FAULT = 1;
  static final int NOT_HELD = 3;
  static final int DISK_LOW = 4;

  private static final long GB = 1L << 30;

  @Mixin private Options options;

  /** Ends the run because too little of the disk is free. */
  private static final class DiskLowException extends Exception {
    private static final long serialVersionUID = 1;
  }

  public static void main(String[] args) {
    Locale.setDefault(Locale.ROOT);
    ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.WARN);
    System.exit(commandLine().execute(args));
  }

  static CommandLine commandLine() {
    return new CommandLine(new EngineBench())
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setExecutionExceptionHandler(Program::failed);
  }

  @Override
  public Integer call() throws InterruptedException, SQLException {
    try {
      options.check();
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), e.getMessage(), e);
    }
    var report = new Report(options, spec.commandLine().getOut());
    try (var rig = new Rig(options)) {
      try {
        var verified = run(rig, report);
        report.end(
            (report.isRateHeld() ? "PASS, rate held: " : "PASS, RATE NOT HELD: ") + verified);
        return report.isRateHeld() ? HELD : NOT_HELD;
      } catch (ExecutionException e) {
        report.end("FAIL: " + e.getCause());
        return FAULT;
      } catch (DiskLowException e) {
        report.end("STOPPED: less than %d GB of the disk are free".formatted(options.freeDiskGb));
        return DISK_LOW;
      }
    }
  }

  /** Returns what {@link Load#call} does. */
  private String run(Rig rig, Report report)
      throws DiskLowException, ExecutionException, InterruptedException, SQLException {
    var tally = new Tally(options.workload.fanOut());
    var load = new Load(options, rig.engine(), tally);
    report.begin();
    try (var thread =
        Executors.newSingleThreadExecutor(Thread.ofPlatform().name("load").factory())) {
      var _ = tally.take(); // The set-up belongs to no period.
      long startNanos = System.nanoTime();
      var running = thread.submit(load);
      try {
        int lastSecond = options.warmUpSeconds + options.seconds;
        for (int second = 1; second <= lastSecond; second++) {
          watch(rig, running, startNanos + TimeUnit.SECONDS.toNanos(second));
          if ((second - options.warmUpSeconds) % options.everySeconds == 0
              || second == lastSecond) {
            report.add(second, tally.take(), rig.stored());
          }
        }
        load.stopPushing();
        while (!running.isDone()) {
          watch(rig, running, System.nanoTime() + TimeUnit.SECONDS.toNanos(1));
        }
        return running.get();
      } finally {
        running.cancel(true);
      }
    }
  }

  /** Checks the disk, and waits until the load ends or the time has come. */
  private void watch(Rig rig, Future<String> running, long untilNanos)
      throws DiskLowException, ExecutionException, InterruptedException {
    if (rig.freeDiskBytes() < options.freeDiskGb * GB) {
      throw new DiskLowException();
    }
    try {
      running.get(untilNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      // The load is still running.
    }
  }
}
