package dev.queencell.cell.postgres;

import dev.queencell.cell.home.CellHome;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import org.postgresql.ds.PGSimpleDataSource;
import picocli.CommandLine.Option;

/**
 * The command-line options that name the database and role for a subcommand, such as {@code sql}.
 * The password is never an argument: it comes from a file or the environment.
 */
public final class ConnectionOptions {
  private static final int CONNECT_TIMEOUT_S = 10;
  private static final int LOGIN_TIMEOUT_S = 60;

  @Option(
      names = {"--jdbc-url", "--url"},
      required = true,
      paramLabel = "URL",
      description = "such as jdbc:postgresql://127.0.0.1:5466/queencell")
  private String jdbcUrl;

  @Option(names = "--user", required = true, paramLabel = "NAME", description = "database role")
  private String user;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description = "file that holds the password; default $PGPASSWORD")
  private Path passwordFile;

  /**
   * Opens a connection to the database in the URL.
   *
   * @throws IllegalArgumentException when the URL or the password's file can't be used
   */
  public Connection connect() throws SQLException {
    return source(jdbcUrl, user, passwordFile).getConnection();
  }

  /** The database in the URL. */
  public String database() {
    return source(jdbcUrl, user, passwordFile).getDatabaseName();
  }

  /** Connections to a server of a home, {@code PG} or {@code STATEPG}. */
  public static PGSimpleDataSource source(CellHome home, String server) {
    return source(
        home.get(server + "_JDBC_URL"),
        home.get(server + "_USER"),
        Path.of(home.get(server + "_PASSWORD_FILE")));
  }

  /** Connections to a database; without a file of the password $PGPASSWORD is it. */
  private static PGSimpleDataSource source(String jdbcUrl, String user, Path passwordFile) {
    var source = new PGSimpleDataSource();
    if (!jdbcUrl.startsWith("jdbc:postgresql://")) {
      throw new IllegalArgumentException(
          "--jdbc-url is '%s'; it takes jdbc:postgresql://HOST:PORT/DATABASE".formatted(jdbcUrl));
    }
    source.setUrl(jdbcUrl);
    var roots = source.getSslRootCert();
    try {
      if (roots != null) {
        source.setSslRootCert(TextFile.inUtf8(Path.of(roots)).toString());
      }
    } catch (IOException e) {
      // The driver says that it can't read the file, where it needs the file.
    }
    source.setUser(user);
    source.setPassword(passwordFile == null ? System.getenv("PGPASSWORD") : password(passwordFile));
    source.setConnectTimeout(CONNECT_TIMEOUT_S);
    source.setLoginTimeout(LOGIN_TIMEOUT_S);
    source.setApplicationName("cell.jar");
    return source;
  }

  /** What the file of {@code --password-file} holds. */
  private static String password(Path file) {
    try {
      var password = TextFile.secret(file);
      if (password.isEmpty()) {
        throw new IllegalArgumentException("--password-file " + file + " is empty");
      }
      return password;
    } catch (IOException e) {
      throw new IllegalArgumentException("--password-file can't be read: " + e, e);
    }
  }
}
