package dev.queencell.cell.status;

import dev.queencell.cell.home.CellHome;
import dev.queencell.platform.Resources;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.TreeMap;
import org.postgresql.Driver;

/**
 * The health, version, settings and size of a PostgreSQL server, read by querying it.
 *
 * @param health whether it responds to a query
 * @param version like {@code 18.6}; empty when it does not respond
 * @param settings those that differ from PostgreSQL's own defaults, with units
 * @param databaseBytes the size of the queue service's database; empty when unknown
 */
record PostgresView(
    Health health, String version, Map<String, String> settings, OptionalLong databaseBytes) {
  PostgresView {
    settings = new TreeMap<>(settings);
  }

  /**
   * Connects and queries, each within the timeout; a failure is reported in the health, never
   * thrown.
   */
  static PostgresView read(CellHome home, String server, Duration responseDeadline) {
    try (var connection = connect(home, server, responseDeadline);
        var query = connection.createStatement()) {
      query.setQueryTimeout((int) responseDeadline.toSeconds());
      var settings = new TreeMap<String, String>();
      var changed = query.executeQuery(Resources.text(PostgresView.class, "changed-settings.sql"));
      while (changed.next()) {
        settings.put(changed.getString("name"), changed.getString("value"));
      }
      var size = query.executeQuery(Resources.text(PostgresView.class, "database-size.sql"));
      size.next();
      var version = connection.getMetaData().getDatabaseProductVersion().split(" ", 2)[0];
      return new PostgresView(Health.well(""), version, settings, OptionalLong.of(size.getLong(1)));
    } catch (IOException e) {
      return unwell("can't read " + home.get(server + "_PASSWORD_FILE"));
    } catch (SQLException e) {
      return unwell(e.getMessage().lines().findFirst().orElse("no connection"));
    }
  }

  static Connection connect(CellHome home, String server, Duration responseDeadline)
      throws IOException, SQLException {
    var options = new Properties();
    options.setProperty("user", home.get(server + "_USER"));
    options.setProperty("password", TextFile.secret(Path.of(home.get(server + "_PASSWORD_FILE"))));
    options.setProperty("connectTimeout", Long.toString(responseDeadline.toSeconds()));
    options.setProperty("socketTimeout", Long.toString(responseDeadline.toSeconds()));
    options.setProperty("ApplicationName", "vm-cell status");
    return new Driver().connect(home.get(server + "_JDBC_URL"), options);
  }

  private static PostgresView unwell(String why) {
    return new PostgresView(Health.unwell(why), "", Map.of(), OptionalLong.empty());
  }
}
