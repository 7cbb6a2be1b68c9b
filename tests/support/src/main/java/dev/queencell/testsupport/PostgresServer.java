package dev.queencell.testsupport;

import dev.queencell.cell.postgres.PostgresBinaries;
import dev.queencell.cell.postgres.PostgresCluster;
import dev.queencell.cell.process.Command;
import dev.queencell.cell.process.ServiceUser;
import dev.queencell.cell.process.Trees;
import dev.queencell.platform.Resources;
import dev.queencell.platform.process.KernelFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A PostgreSQL server that lives as long as its owner: started on a free loopback port in a
 * temporary folder, with a random password, gone with {@link #close()} and also when this JVM is
 * killed (see {@link OrphanGuard}).
 *
 * <p>Two kinds: {@link #disposable} trades durability for speed, {@link #durable} keeps every
 * guarantee and is the one to crash with {@link #kill9()}, {@link #restart()} and {@link #pause()}.
 * The port stays the same over restarts. Methods that change the server's state are for one thread;
 * the rest may be called from any.
 */
public final class PostgresServer implements AutoCloseable {
  /** The name of the role that owns everything. */
  public static final String USER = "queencell";

  private static final String PRIMARY = "primary_conninfo";
  private static final String LOG = "postgres.log";
  private static final String HOST = "127.0.0.1";
  private static final Duration START_DEADLINE = Duration.ofSeconds(60);
  private static final Duration STOP_DEADLINE = Duration.ofSeconds(20);

  private static final Map<String, String> BASE_SETTINGS =
      Map.of(
          "listen_addresses", HOST,
          // A socket's path is limited to 107 bytes, and no test needs a Unix socket.
          "unix_socket_directories", "",
          "jit", "off",
          "shared_buffers", "64MB",
          "log_line_prefix", "%m [%p] %d ");

  private static final Map<String, String> DISPOSABLE_SETTINGS =
      Map.of(
          "fsync", "off",
          "synchronous_commit", "off",
          "full_page_writes", "off",
          "wal_level", "minimal",
          "max_wal_senders", "0");

  private static BlankData blank;

  private final Path folder;
  private final PostgresCluster cluster;
  private final String password;
  private final Map<String, String> settings;
  private final OrphanGuard guard;
  private final int port = Ports.free();
  private Process postmaster;

  /**
   * @param original a data directory in which no server runs; this server gets a copy
   */
  private PostgresServer(Map<String, String> settings, Path original, String password)
      throws IOException {
    var user = ServiceUser.resolve();
    this.settings = new TreeMap<>(BASE_SETTINGS);
    this.settings.putAll(settings);
    this.settings.put("port", Integer.toString(port));
    this.folder = Files.createTempDirectory("queencell-pg-");
    user.own(folder);
    this.password = password;
    this.cluster = new PostgresCluster(PostgresBinaries.install(), user, folder.resolve("data"));
    var cleanUp = Resources.text(PostgresServer.class, "clean-up.sh");
    this.guard = OrphanGuard.start(user, cleanUp, List.of(folder.toString()));
    try {
      var copy = List.of("cp", "-a", original.toString(), folder.toString());
      Command.run(user.wrap(copy), "", START_DEADLINE);
      if (settings.containsKey(PRIMARY)) {
        user.own(Files.createFile(cluster.data().resolve("standby.signal")));
      }
      cluster.configure(this.settings);
      start();
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /** Starts a fast server whose data may be lost when the machine or the server crashes. */
  public static PostgresServer disposable() {
    return disposable(Map.of());
  }

  /** The same with further settings, which win over the usual ones. */
  public static PostgresServer disposable(Map<String, String> settings) {
    var all = new TreeMap<>(DISPOSABLE_SETTINGS);
    all.putAll(settings);
    return create(all, blank().data(), blank().password());
  }

  /** A disposable server whose system identifier differs from that of every other one. */
  public static PostgresServer stranger() {
    var own = BlankData.create();
    return create(DISPOSABLE_SETTINGS, own.data(), own.password());
  }

  /** Starts a server that loses nothing it has confirmed, as in production. */
  public static PostgresServer durable() {
    return durable(Map.of());
  }

  /** The same with further settings, which win over the usual ones. */
  public static PostgresServer durable(Map<String, String> settings) {
    return create(settings, blank().data(), blank().password());
  }

  /** Starts a standby that streams from this server, which stops while its data is copied. */
  public PostgresServer standby() {
    var all = new TreeMap<>(settings);
    all.put(PRIMARY, "host=%s port=%d user=%s password=%s".formatted(HOST, port, USER, password));
    all.put("wal_retrieve_retry_interval", "200ms");
    stop();
    try {
      return create(all, cluster.data(), password);
    } finally {
      start();
    }
  }

  private static synchronized BlankData blank() {
    if (blank == null) {
      blank = BlankData.create();
    }
    return blank;
  }

  private static PostgresServer create(
      Map<String, String> settings, Path original, String password) {
    try {
      return new PostgresServer(settings, original, password);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public String host() {
    return HOST;
  }

  public int port() {
    return port;
  }

  public String password() {
    return password;
  }

  /** The URL of a database, without user and password. */
  public String jdbcUrl(String database) {
    return "jdbc:postgresql://%s:%d/%s".formatted(HOST, port, database);
  }

  /** Connections to a database, each a new one. */
  public DataSource dataSource(String database) {
    var source = new PGSimpleDataSource();
    source.setUrl(jdbcUrl(database));
    source.setUser(USER);
    source.setPassword(password);
    return source;
  }

  /** The temporary folder with the data directory {@code data} and the log {@code postgres.log}. */
  public Path folder() {
    return folder;
  }

  /** The process id of the postmaster. */
  public long pid() {
    return postmaster.pid();
  }

  public boolean isRunning() {
    return postmaster != null && postmaster.isAlive();
  }

  /** Kills the postmaster and every process of it, as when the machine loses power. */
  public void kill9() {
    // Kill the postmaster first: it would restart the server after a child's death.
    var children = childPids();
    Signal.KILL.send(postmaster.pid());
    Signal.KILL.send(children);
    awaitEnd(children);
  }

  /**
   * A fast shutdown: sessions are cut, nothing confirmed is lost. Stopped already is no failure.
   */
  public void stop() {
    if (!isRunning()) {
      return;
    }
    resume();
    var children = childPids();
    Signal.INT.send(postmaster.pid());
    if (!ends(postmaster.toHandle())) {
      kill9();
    }
    awaitEnd(children);
  }

  /** Stops and starts. */
  public void restart() {
    stop();
    start();
  }

  /** Freezes every process of the server: connections stay open, and queries hang. */
  public void pause() {
    Signal.STOP.send(postmaster.pid());
    Signal.STOP.send(childPids());
  }

  /** Ends {@link #pause()}. */
  public void resume() {
    Signal.CONT.send(childPids());
    Signal.CONT.send(postmaster.pid());
  }

  /** Stops the server and deletes its data. */
  @Override
  public void close() {
    stop();
    guard.dismiss();
    try {
      Trees.delete(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts it again after {@link #kill9()} or {@link #stop()}, on the same port and data. */
  public void start() {
    if (isRunning()) {
      throw new IllegalStateException("PostgreSQL is running already on port " + port);
    }
    try {
      postmaster =
          new ProcessBuilder(cluster.command("postgres", "-D", cluster.data().toString()))
              .directory(folder.toFile())
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(folder.resolve(LOG).toFile()))
              .start();
    } catch (IOException e) {
      throw new IllegalStateException("can't start PostgreSQL: " + e, e);
    }
    try {
      Await.until("PostgreSQL is ready", START_DEADLINE, () -> isReady() || !isRunning());
    } catch (AssertionError notReady) {
      kill9();
    }
    if (!isRunning()) {
      var log = String.join("\n", KernelFile.lines(folder.resolve(LOG)));
      throw new IllegalStateException(
          "PostgreSQL did not become ready:\n" + Command.lastLines(log));
    }
  }

  /** The postmaster writes its state into the eighth line of its pid file, as pg_ctl reads it. */
  private boolean isReady() {
    var lines = KernelFile.lines(cluster.data().resolve("postmaster.pid"));
    return lines.size() >= 8
        && lines.get(7).strip().equals("ready")
        && lines.getFirst().equals(Long.toString(pid()));
  }

  private List<Long> childPids() {
    return postmaster.descendants().map(ProcessHandle::pid).toList();
  }

  private static boolean ends(ProcessHandle process) {
    var exit = process.onExit();
    return exit.completeOnTimeout(null, STOP_DEADLINE.toSeconds(), TimeUnit.SECONDS).join() != null;
  }

  /** A new start is refused while one old child still holds the shared memory. */
  private void awaitEnd(List<Long> children) {
    Await.until("PostgreSQL with pid " + pid() + " has ended", STOP_DEADLINE, () -> !isRunning());
    children.forEach(child -> ProcessHandle.of(child).ifPresent(PostgresServer::ends));
  }
}
