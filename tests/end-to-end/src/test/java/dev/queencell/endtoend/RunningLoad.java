package dev.queencell.endtoend;

import dev.queencell.loader.LoaderMain;
import dev.queencell.loader.run.Interruption;
import dev.queencell.testsupport.Await;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.FutureTask;

/**
 * A run of the loader in this JVM. A test gives it a long {@code -duration} and calls {@link
 * #finish} after its last fault, so the load outlasts the faults on a machine of any speed.
 */
final class RunningLoad implements AutoCloseable {
  private static final Duration DEADLINE = Duration.ofMinutes(3);

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private final Interruption interruption = new Interruption();
  private final FutureTask<Integer> run;

  RunningLoad(String... arguments) {
    var out = new PrintStream(output, true, StandardCharsets.UTF_8);
    var loader = new LoaderMain(Map.of(), out, out, false, interruption);
    run = new FutureTask<>(() -> loader.run(arguments));
    Thread.ofPlatform().daemon().name("loader").start(run);
  }

  boolean isRunning() {
    return !run.isDone();
  }

  /** Ends the pushes, lets the consumers drain the queues, and returns the exit code. */
  int finish() {
    interruption.endLoad();
    return exitCode();
  }

  /** Waits for the run's own end. */
  int exitCode() {
    Await.until("the loader has ended", DEADLINE, run::isDone);
    if (run.state() == FutureTask.State.FAILED) {
      throw new AssertionError(output(), run.exceptionNow());
    }
    return run.resultNow();
  }

  String output() {
    return output.toString(StandardCharsets.UTF_8);
  }

  /** Interrupts a run that has not ended. */
  @Override
  public void close() {
    interruption.raise();
  }
}
