package dev.queencell.loader;

import dev.queencell.loader.app.AppMode;
import dev.queencell.loader.cloud.CloudMode;
import dev.queencell.loader.cloud.WorkMode;
import dev.queencell.loader.neighbours.NeighboursMode;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.Exit;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.pipeline.CmMode;
import dev.queencell.loader.provision.ProvisionMode;
import dev.queencell.loader.run.Interruption;
import dev.queencell.loader.run.Invocation;
import dev.queencell.loader.throughput.ThroughputMode;
import dev.queencell.platform.Interrupts;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * The load generator's command line.
 *
 * <p>Exit codes: 0 done and passed, 1 set-up failed, 2 bad options, 3 the verdict is FAIL, 130
 * interrupted. On an interrupt the JVM's shutdown hook ends the run, waits for its partial record
 * and exits with 130.
 */
public record LoaderMain(
    Map<String, String> environment,
    PrintStream out,
    PrintStream err,
    boolean terminal,
    Interruption interruption) {
  private static final long RECORD_TIMEOUT_MS = 60_000;
  private static final String DEFAULT_MODE = "max";

  /** The code that runs one mode of the load generator, and returns the exit code. */
  private interface Body {
    int run(Invocation invocation) throws InterruptedException;
  }

  private record Mode(OptionSet options, Body body) {}

  private Map<String, Mode> modes() {
    var modes = new LinkedHashMap<String, Mode>();
    modes.put("max", new Mode(ThroughputMode.MAX_OPTIONS, ThroughputMode::run));
    modes.put("openloop", new Mode(ThroughputMode.OPENLOOP_OPTIONS, ThroughputMode::run));
    modes.put("cm", new Mode(CmMode.OPTIONS, CmMode::run));
    modes.put("cloud", new Mode(CloudMode.OPTIONS, CloudMode::run));
    modes.put("work", new Mode(WorkMode.OPTIONS, WorkMode::run));
    modes.put("app", new Mode(AppMode.OPTIONS, AppMode::run));
    modes.put("order", new Mode(ThroughputMode.ORDER_OPTIONS, ThroughputMode::run));
    Body provision =
        call -> ProvisionMode.run(call.options(), environment, out, interruption::isRaised);
    modes.put("provision", new Mode(ProvisionMode.OPTIONS, provision));
    modes.put("neighbours", new Mode(NeighboursMode.OPTIONS, NeighboursMode::run));
    return modes;
  }

  public static void main(String[] args) throws InterruptedException {
    var interruption = new Interruption();
    var ended = new CountDownLatch(1);
    var hook = new Thread(() -> endOnSignal(interruption, ended), "interrupt");
    Runtime.getRuntime().addShutdownHook(hook);
    var main = new LoaderMain(System.getenv(), System.out, System.err, onTerminal(), interruption);
    int code;
    try {
      code = main.run(args);
    } finally {
      ended.countDown();
    }
    System.exit(code);
  }

  @SuppressWarnings("SystemConsoleNull") // it is null without a terminal in every release we meet
  private static boolean onTerminal() {
    var console = System.console();
    return console != null && console.isTerminal();
  }

  private static void endOnSignal(Interruption interruption, CountDownLatch ended) {
    if (ended.getCount() == 0) {
      return;
    }
    interruption.raise();
    if (!Interrupts.await(() -> ended.await(RECORD_TIMEOUT_MS, TimeUnit.MILLISECONDS))) {
      System.err.println("no record was written within " + RECORD_TIMEOUT_MS + " ms");
    }
    System.out.flush();
    Runtime.getRuntime().halt(Exit.INTERRUPTED);
  }

  /** Runs a command line in this JVM, and returns its exit code. */
  public int run(String... args) throws InterruptedException {
    try {
      var modes = modes();
      var name = modeOf(args);
      if (name == null && asksForHelp(args)) {
        modes.get(DEFAULT_MODE).options().parse(args);
        out.println("usage: loader -mode MODE [options]; -mode MODE -h prints a mode's options");
        out.println("modes: " + String.join(", ", modes.keySet()) + "; default " + DEFAULT_MODE);
        return 0;
      }
      var mode = modes.get(name == null ? DEFAULT_MODE : name);
      if (mode == null) {
        throw new BadOptionException(
            "-mode is '%s'; it takes one of %s".formatted(name, String.join(", ", modes.keySet())));
      }
      var options = mode.options().parse(args);
      if (options.helpAsked()) {
        out.print(mode.options().help());
        return 0;
      }
      return mode.body().run(new Invocation(options, environment, out, terminal, interruption));
    } catch (BadOptionException e) {
      err.println(e.getMessage());
      return Exit.BAD_OPTIONS;
    }
  }

  private static boolean asksForHelp(String... args) {
    return Arrays.stream(args).anyMatch(a -> a.matches("--?h(elp)?"));
  }

  /** The mode that the command line names; the last one counts. Null when it names none. */
  private static String modeOf(String... args) {
    String mode = null;
    for (int i = 0; i < args.length; i++) {
      if (args[i].matches("--?mode=.*")) {
        mode = args[i].substring(args[i].indexOf('=') + 1);
      } else if (args[i].matches("--?mode")) {
        if (i + 1 == args.length) {
          throw new BadOptionException("-mode has no value; it takes the name of a mode");
        }
        mode = args[i + 1];
      }
    }
    return mode;
  }
}
