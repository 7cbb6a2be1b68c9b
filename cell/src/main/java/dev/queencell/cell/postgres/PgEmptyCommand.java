package dev.queencell.cell.postgres;

import dev.queencell.cell.output.Subcommand;
import dev.queencell.platform.Resources;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The subcommand {@code pg empty}, which drops the broker's schema with all messages; the broker
 * recreates it when it starts. Everything else in the database stays, since it may be another
 * application's. Ends with a checkpoint if the role may run one, so that the next measurement does
 * not pay for earlier writes.
 */
@Command(
    name = "empty",
    description = {
      "Drops the broker's schema with all messages and nothing else; prints the time. The broker",
      "must be stopped, and recreates the schema when it starts."
    })
final class PgEmptyCommand extends Subcommand implements Runnable {

  @Mixin private ConnectionOptions connection;

  @Option(
      names = "--check",
      description = "dry run: exits 1 with the reason if the schema can't be dropped")
  private boolean checkOnly;

  @Override
  public void run() {
    long start = System.nanoTime();
    try (var connected = connection.connect();
        var statement = connected.createStatement()) {
      var facts = statement.executeQuery(Resources.text(PgEmptyCommand.class, "schema-facts.sql"));
      facts.next();
      requireAllowed(facts);
      if (checkOnly) {
        return;
      }
      boolean mayCheckpoint = facts.getBoolean("may_checkpoint");
      // All of the schema goes, or nothing.
      connected.setAutoCommit(false);
      statement.execute(Resources.text(PgEmptyCommand.class, "drop-schema.sql"));
      connected.commit();
      connected.setAutoCommit(true);
      if (mayCheckpoint) {
        statement.execute("CHECKPOINT");
      }
    } catch (SQLException e) {
      throw new IllegalStateException("can't empty the broker's schema: " + e.getMessage(), e);
    }
    long elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
    print("emptied in %d ms%n".formatted(elapsedMs));
  }

  private static void requireAllowed(ResultSet facts) throws SQLException {
    if (!facts.getBoolean("is_brokers")) {
      throw new IllegalStateException(
          "the schema queen was not created by the broker; nothing in it is touched");
    }
    if (!facts.getBoolean("may_drop")) {
      throw new IllegalStateException("the role does not own the schema queen and may not drop it");
    }
    if (!facts.getBoolean("may_create")) {
      throw new IllegalStateException(
          "the role may not create the schema queen again; grant it CREATE on the database");
    }
    if (facts.getString("used_by") != null) {
      throw new IllegalStateException(
          "objects outside the schema queen depend on its tables and would be dropped with them: "
              + facts.getString("used_by"));
    }
  }
}
