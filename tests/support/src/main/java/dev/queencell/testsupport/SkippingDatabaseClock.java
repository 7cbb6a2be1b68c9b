package dev.queencell.testsupport;

import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneOffset;
import javax.sql.DataSource;

/**
 * Replaces {@code now()} in one test's database by a clock that stands still until it is set. The
 * planner inlines the new body, so defaults and triggers that exist already follow it too.
 * Thread-safe.
 */
public final class SkippingDatabaseClock {
  private final DataSource database;

  private SkippingDatabaseClock(DataSource database) {
    this.database = database;
  }

  /** Needs a superuser, and lasts as long as the database. */
  public static SkippingDatabaseClock install(DataSource database, Instant start)
      throws SQLException {
    try (var session = database.getConnection();
        var statement = session.createStatement()) {
      statement.execute(
          """
          CREATE TABLE public.clock AS SELECT now() AS at;
          CREATE FUNCTION public.read_clock() RETURNS timestamptz LANGUAGE sql STABLE
            AS 'SELECT at FROM public.clock';
          CREATE OR REPLACE FUNCTION pg_catalog.now() RETURNS timestamptz LANGUAGE sql STABLE
            AS 'SELECT public.read_clock()'\
          """);
    }
    var clock = new SkippingDatabaseClock(database);
    clock.set(start);
    return clock;
  }

  /** Sets the time, ahead or back. */
  public void set(Instant now) throws SQLException {
    try (var session = database.getConnection();
        var update = session.prepareStatement("UPDATE public.clock SET at = ?")) {
      update.setObject(1, now.atOffset(ZoneOffset.UTC));
      update.execute();
    }
  }
}
