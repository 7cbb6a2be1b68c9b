package dev.queencell.cell.postgres;

import dev.queencell.cell.output.Resource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code pg empty}: drops the broker's schema, which the broker makes anew when it starts. Whatever
 * else is in the database stays: it may be another application's. Ends with a checkpoint where the
 * role may ask for one, so that what is measured next does not pay for writing back what was
 * before.
 */
@Command(
    name = "empty",
    description = {
      "Drops the broker's schema with all messages and nothing else; prints the time. The broker",
      "must not run, and makes the schema anew when it starts."
    },
    mixinStandardHelpOptions = true)
final class PgEmptyCommand implements Runnable {
  /** What a look into the catalog found out; {@code usedBy} is null where nobody uses it. */
  record Facts(
      boolean isBrokers,
      boolean mayDrop,
      boolean mayCreate,
      boolean mayCheckpoint,
      String usedBy) {}

  @Spec private CommandSpec spec;

  @Mixin private ConnectionOptions connection;

  @Option(
      names = "--check",
      description = "changes nothing: exits 1 with the reason when it could not be done")
  private boolean checkOnly;

  @Override
  public void run() {
    long start = System.nanoTime();
    try (var connected = connection.connect()) {
      var facts = facts(connected);
      requireAllowed(facts);
      if (checkOnly) {
        return;
      }
      drop(connected);
      if (facts.mayCheckpoint()) {
        try (var statement = connected.createStatement()) {
          statement.execute("CHECKPOINT");
        }
      }
    } catch (SQLException e) {
      throw new IllegalStateException("can't empty the broker's schema: " + e.getMessage(), e);
    }
    long elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
    spec.commandLine().getOut().printf("emptied in %d ms%n", elapsedMs);
  }

  private static void requireAllowed(Facts facts) {
    if (!facts.isBrokers()) {
      throw new IllegalStateException(
          "the schema queen was not made by the broker; nothing in it is touched");
    }
    if (!facts.mayDrop()) {
      throw new IllegalStateException("the role does not own the schema queen and may not drop it");
    }
    if (!facts.mayCreate()) {
      throw new IllegalStateException(
          "the role may not create the schema queen again; grant it CREATE on the database");
    }
    if (facts.usedBy() != null) {
      throw new IllegalStateException(
          "something outside of the schema queen is made of its tables and would go with them: "
              + facts.usedBy());
    }
  }

  private static Facts facts(Connection connected) throws SQLException {
    try (var query = connected.createStatement();
        var row = query.executeQuery(Resource.text(PgEmptyCommand.class, "schema-facts.sql"))) {
      row.next();
      return new Facts(
          row.getBoolean("is_brokers"),
          row.getBoolean("may_drop"),
          row.getBoolean("may_create"),
          row.getBoolean("may_checkpoint"),
          row.getString("used_by"));
    }
  }

  /** All of it or nothing. */
  private static void drop(Connection connected) throws SQLException {
    connected.setAutoCommit(false);
    try (var statement = connected.createStatement()) {
      statement.execute(Resource.text(PgEmptyCommand.class, "drop-schema.sql"));
    }
    connected.commit();
    connected.setAutoCommit(true);
  }
}
