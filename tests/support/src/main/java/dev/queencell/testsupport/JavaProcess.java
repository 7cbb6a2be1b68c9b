package dev.queencell.testsupport;

import dev.queencell.cell.process.ServiceUser;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * A Java program in a process of its own: started with an environment, its output kept, killed or
 * frozen at will, gone with {@link #close()} and also when this JVM is killed.
 *
 * <pre>{@code
 * try (var broker = JavaProcess.ofClass("dev.queencell.broker.BrokerMain").env("PORT", "0").start()) {
 *   URI url = broker.awaitReady();
 * }
 * }</pre>
 *
 * Thread-safe once started.
 */
public final class JavaProcess implements AutoCloseable {
  private static final Pattern READY = Pattern.compile("ready on (https?://\\S+)");
  private static final Duration START_DEADLINE = Duration.ofMinutes(3);
  private static final Duration KILL_DEADLINE = Duration.ofSeconds(20);

  /** A service's jar grants native access in its manifest; a class path needs this flag. */
  private static final String NATIVE_ACCESS = "--enable-native-access=ALL-UNNAMED";

  /** No other variable is inherited, since it may be a setting that names a real database. */
  private static final Pattern INHERITED =
      Pattern.compile(
          "PATH|HOME|USER|LANG|LC_.*|TZ|TMPDIR|LD_LIBRARY_PATH|XDG_.*|JAVA_TOOL_OPTIONS|TEST_.*"
              + "|QUEENCELL_(TEST_.*|CACHE|USER|TRACE)");

  private final Process process;
  private final OutputLines output;

  private JavaProcess(Process process) {
    this.process = process;
    this.output = OutputLines.follow(process.inputReader(StandardCharsets.UTF_8));
    var guard =
        OrphanGuard.start(
            new ServiceUser(Optional.empty()),
            "kill -KILL \"$1\"\n",
            List.of(Long.toString(process.pid())));
    // The pid may be reused, so the guard must not kill it later.
    var _ = process.onExit().thenRun(guard::dismiss);
  }

  /**
   * A program given by its main class, on this JVM's own class path. Under {@code tests/all.sh} a
   * service runs from its built jar instead, see {@link ServiceJars}.
   */
  public static Launch ofClass(String mainClass) {
    return new Launch(
        ServiceJars.arguments(mainClass)
            .orElseGet(() -> List.of(NATIVE_ACCESS, "-cp", classPath(), mainClass)));
  }

  /**
   * A service from its built jar, in every kind of test run. The working directory is that of a
   * module in {@code tests/}.
   *
   * @throws AssertionError if the jar is missing
   */
  public static Launch ofBuiltJar(String mainClass) {
    var jar = ServiceJars.built(mainClass);
    return new Launch(
        ServiceJars.arguments(mainClass).orElseGet(() -> List.of("-jar", jar.toString())));
  }

  /**
   * A test's own program that starts a service. It may use only the service's jar, the classes of
   * its own module's tests and this package, so that the service's class archive fits it.
   */
  public static Launch around(Class<?> service, Class<?> program) {
    var further = List.of(placeOf(program), placeOf(JavaProcess.class));
    var rest = File.pathSeparator + String.join(File.pathSeparator, further);
    return ServiceJars.arguments(
            service.getName(), jar -> List.of(NATIVE_ACCESS, "-cp", jar + rest, program.getName()))
        .map(Launch::new)
        .orElseGet(() -> ofClass(program.getName()));
  }

  private static String placeOf(Class<?> type) {
    var url = type.getProtectionDomain().getCodeSource().getLocation();
    return Path.of(URI.create(url.toString())).toString();
  }

  /** This JVM's class path, including that of a launcher with its own class loader. */
  private static String classPath() {
    var path = new ArrayList<String>();
    if (JavaProcess.class.getClassLoader() instanceof URLClassLoader loader) {
      for (var url : loader.getURLs()) {
        path.add(Path.of(URI.create(url.toString())).toString());
      }
    }
    path.add(System.getProperty("java.class.path"));
    return String.join(File.pathSeparator, path);
  }

  /** A builder of a process's JVM flags, arguments and environment. */
  public static final class Launch {
    private final List<String> program;
    private final List<String> starters = new ArrayList<>();
    private final List<String> jvmFlags = new ArrayList<>();
    private final List<String> arguments = new ArrayList<>();
    private final Map<String, String> environment = new TreeMap<>();

    private Launch(List<String> program) {
      this.program = program;
      jvmFlag("-XX:+UseSerialGC").jvmFlag("-XX:TieredStopAtLevel=1").jvmFlag("-Xmx256m");
    }

    /** Adds a flag for the JVM; a later one wins over an earlier one. */
    public Launch jvmFlag(String flag) {
      jvmFlags.add(flag);
      return this;
    }

    /** Sets the broker's {@code PG_*} variables to a test database. */
    public Launch on(TestDatabase database) {
      return on(database.host(), database.port(), database.user(), database.password())
          .env("PG_DB", database.database());
    }

    /** Sets the broker's {@code PG_*} variables to a database of a server. */
    public Launch on(PostgresServer server, String database) {
      return on(server.host(), server.port(), PostgresServer.USER, server.password())
          .env("PG_DB", database);
    }

    private Launch on(String host, int port, String user, String password) {
      return env(
          Map.of("PG_HOST", host, "PG_PORT", "" + port, "PG_USER", user, "PG_PASSWORD", password));
    }

    /** Lets requests to the broker name their tenant, as they do behind a proxy. */
    public Launch withTenants() {
      return env("QUEEN_TENANCY_HEADER", "true").env("QUEEN_KV_TRUSTED_PROXY", "true");
    }

    /** Adds an argument for the program. */
    public Launch argument(String argument) {
      arguments.add(argument);
      return this;
    }

    /** Starts the JVM through a wrapper that execs it, such as {@code unshare --net}. */
    public Launch under(String... programs) {
      starters.addAll(List.of(programs));
      return this;
    }

    public Launch env(String name, String value) {
      environment.put(name, value);
      return this;
    }

    public Launch env(Map<String, String> variables) {
      environment.putAll(variables);
      return this;
    }

    /** Starts it; see {@link JavaProcess#awaitReady()} for services. */
    public JavaProcess start() {
      var command = new ArrayList<>(starters);
      command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
      command.addAll(jvmFlags);
      command.addAll(program);
      command.addAll(arguments);
      var builder = new ProcessBuilder(command).redirectErrorStream(true);
      builder.environment().keySet().removeIf(INHERITED.asMatchPredicate().negate());
      builder.environment().putAll(environment);
      try {
        return new JavaProcess(builder.start());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Waits for the line {@code ready on http://…} that every service prints.
   *
   * @throws AssertionError with all output, when it ends or takes longer than three minutes
   */
  public URI awaitReady() {
    var line = awaitLine(READY, START_DEADLINE);
    var matcher = READY.matcher(line);
    if (!matcher.find()) {
      throw new AssertionError("unreachable: " + line);
    }
    return URI.create(matcher.group(1));
  }

  /**
   * Waits for a line of output, also one that was printed before.
   *
   * @throws AssertionError with all output, when it ends or the deadline passes without one
   */
  public String awaitLine(Pattern pattern, Duration deadline) {
    return output.await(pattern, deadline);
  }

  /** What it printed so far, standard output and error mixed; the last 20,000 lines. */
  public List<String> output() {
    return output.lines();
  }

  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** Kills the process with SIGKILL. */
  public void kill9() {
    process.destroyForcibly();
    exitCode(KILL_DEADLINE);
  }

  /** Sends SIGTERM; {@link #exitCode} waits for the exit. */
  public void terminate() {
    process.destroy();
  }

  /** Freezes the process: its connections stay open, and it does not respond. */
  public void pause() {
    Signal.STOP.send(pid());
  }

  /** Ends {@link #pause()}. */
  public void resume() {
    Signal.CONT.send(pid());
  }

  /**
   * Waits for its end.
   *
   * @throws AssertionError with its output, when it is still running at the deadline
   */
  public int exitCode(Duration deadline) {
    try {
      if (process.waitFor(deadline.toMillis(), TimeUnit.MILLISECONDS)) {
        return process.exitValue();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new AssertionError(
        "still running after %d ms:\n%s"
            .formatted(deadline.toMillis(), String.join("\n", output())));
  }

  /** Kills it if it still runs. */
  @Override
  public void close() {
    kill9();
  }
}
