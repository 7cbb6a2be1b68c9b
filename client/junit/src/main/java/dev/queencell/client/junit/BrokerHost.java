package dev.queencell.client.junit;

import dev.queencell.broker.BrokerMain;
import dev.queencell.cell.postgres.PostgresBinaries;
import dev.queencell.cell.postgres.PostgresCluster;
import dev.queencell.cell.process.Command;
import dev.queencell.cell.process.ServiceUser;
import dev.queencell.cell.process.Trees;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The child process of {@link TestBroker}: starts a throwaway PostgreSQL, and then runs the broker.
 * When its standard input ends, it stops the database and deletes the folder.
 */
final class BrokerHost {
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private BrokerHost() {}

  /** Takes an empty folder; the broker's settings are in the environment. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    var folder = Path.of(arguments[0]);
    var programs = System.getenv("QUEENCELL_TEST_PG_BIN");
    var binaries =
        programs == null ? PostgresBinaries.install() : new PostgresBinaries(Path.of(programs));
    var cluster = new PostgresCluster(binaries, ServiceUser.resolve(), folder.resolve("data"));
    cluster.user().own(folder);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> discard(cluster, folder)));
    cluster.initialise(
        System.getenv("PG_USER"), System.getenv("PG_PASSWORD"), List.of(), "--no-sync");
    cluster.configure(
        Map.of(
            "listen_addresses", "127.0.0.1",
            "port", System.getenv("PG_PORT"),
            "unix_socket_directories", "",
            "shared_buffers", "32MB",
            "jit", "off",
            "fsync", "off"));
    control(cluster, "start", "--log=" + folder.resolve("postgres.log"));
    Thread.ofPlatform().daemon().start(BrokerHost::exitWithParent);
    BrokerMain.main(new String[0]);
  }

  private static void control(PostgresCluster cluster, String action, String option) {
    Command.run(
        cluster.command("pg_ctl", action, "--wait", "--pgdata=" + cluster.data(), option),
        "",
        DEADLINE);
  }

  private static void exitWithParent() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      System.err.println("lost the tests' process: " + e.getMessage());
    }
    System.exit(0);
  }

  private static void discard(PostgresCluster cluster, Path folder) {
    try {
      control(cluster, "stop", "--mode=immediate");
    } finally {
      Trees.deleteQuietly(folder);
      // An orderly stop of the broker would wait for the database.
      Runtime.getRuntime().halt(0);
    }
  }
}
