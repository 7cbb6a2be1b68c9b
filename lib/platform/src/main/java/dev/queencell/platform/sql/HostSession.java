package dev.queencell.platform.sql;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.postgresql.Driver;

/**
 * A new JDBC connection to one writable PostgreSQL host, with that server's system identifier and
 * timeline.
 */
final class HostSession {
  private static final Statements SQL = Statements.beside(HostSession.class);

  /** The longest silence during a login. */
  private static final int LOGIN_SECONDS_MAX = 5;

  /**
   * Not allowed, not supported, not there, not in this mode: managed servers withhold functions.
   */
  private static final Set<String> WITHHELD = Set.of("42501", "0A000", "42883", "55000");

  final String host;
  final Connection connection;
  final Identity identity;

  private final int loginSeconds;
  private Socket socket;
  private long socketMadeNanos;

  /** Logs in; see {@link Primary#open}. */
  HostSession(
      DatabaseAddress address,
      String host,
      Map<String, String> driverSettings,
      String duty,
      int timeoutSeconds)
      throws SQLException {
    this.host = host;
    loginSeconds =
        timeoutSeconds == 0 ? LOGIN_SECONDS_MAX : Math.min(timeoutSeconds, LOGIN_SECONDS_MAX);
    var properties = properties(address, duty);
    properties.putAll(driverSettings);
    connection =
        ScopedValue.where(SessionSockets.LISTENER, this::made)
            .call(() -> new Driver().connect(address.urlOf(host), properties));
    try {
      var tx = new Tx(connection, SQL);
      tx.change(
          "primary/set_up",
          timeoutSeconds + "s",
          SessionSockets.IDLE_SECONDS,
          SessionSockets.PROBE_INTERVAL_SECONDS,
          SessionSockets.PROBES);
      if (timeoutSeconds == Primary.NO_TIMEOUT) {
        tx.change("primary/allow_idling");
      }
      identity =
          new Identity(
              numberOrUnknown(tx, "primary/identifier"), numberOrUnknown(tx, "primary/timeline"));
      tx.allowSilence(timeoutSeconds);
    } catch (SQLException | RuntimeException e) {
      cut();
      throw e;
    }
  }

  private Properties properties(DatabaseAddress address, String duty) {
    var properties = new Properties();
    properties.setProperty("user", address.user());
    if (address.password() != null) {
      properties.setProperty("password", address.password());
    }
    properties.setProperty("ApplicationName", "queencell-" + duty);
    properties.setProperty("targetServerType", "primary");
    properties.setProperty("tcpKeepAlive", "true");
    properties.setProperty("socketFactory", SessionSockets.class.getName());
    properties.setProperty("connectTimeout", Integer.toString(loginSeconds));
    properties.setProperty("socketTimeout", Integer.toString(loginSeconds));
    properties.setProperty("cancelSignalTimeout", "2");
    return properties;
  }

  private void made(Socket next) throws SocketTimeoutException {
    // The driver would wait for a silent host a second time, without TLS.
    if (socket != null
        && System.nanoTime() - socketMadeNanos >= TimeUnit.SECONDS.toNanos(loginSeconds)) {
      throw new SocketTimeoutException("no response");
    }
    socket = next;
    socketMadeNanos = System.nanoTime();
  }

  private static long numberOrUnknown(Tx tx, String statement) throws SQLException {
    try {
      return tx.number(statement);
    } catch (SQLException e) {
      if (e.getSQLState() != null && WITHHELD.contains(e.getSQLState())) {
        return Identity.UNKNOWN;
      }
      throw e;
    }
  }

  boolean isClosed() {
    return socket.isClosed();
  }

  /** Closes the socket below TLS, whose own close would wait for a blocked write. */
  void cut() {
    try {
      socket.close();
    } catch (IOException e) {
      // The socket is gone, which is what was wanted.
    }
  }
}
