package dev.queencell.platform.sql;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens JDBC connections to whichever of several PostgreSQL hosts is the primary now.
 *
 * <p>Every new connection must accept writes, and show the system identifier that was seen before
 * and a timeline that is not older. Connections go to the host that served last. After a failure
 * all hosts are tried at once and the newest timeline wins; the driver's own search would stop at a
 * former primary that has come back. The first connection on a newer timeline closes all earlier
 * ones, so that a process never works with two primaries. Thread-safe.
 */
public final class Primary {
  private static final Logger LOG = LoggerFactory.getLogger(Primary.class);
  private static final Statements SQL = Statements.beside(Primary.class);

  /** The time-out of a session whose statements and transactions may take any time. */
  public static final int NO_TIMEOUT = 0;

  /** Once a primary has responded, the other hosts get so long to show a newer timeline. */
  private static final long OTHER_HOSTS_MS = 1_000;

  private static final String NO_PRIMARY = "08001";
  private static final String READ_ONLY = "25006";

  private final DatabaseAddress address;
  private final String schema;
  private final Map<String, String> driverSettings;
  private final AgeWatch ageWatch = new AgeWatch();
  private volatile long clockOffsetMs;

  // All below is guarded by this.
  private final List<HostSession> sessions = new ArrayList<>();
  private Identity seen;
  private String host;
  private boolean searching = true;
  private long switches;
  private Instant lastSwitchAt;
  private Replication replication = new Replication(false, false, 0);
  private String unreachable;
  private String unwritable;

  private record Replication(boolean readOnly, boolean synchronous, int replicas) {
    boolean mayLose() {
      return replicas > 0 && !synchronous;
    }
  }

  /**
   * Opens nothing yet.
   *
   * @param schema where Flyway keeps the service's history; see {@link #confirm}
   * @throws IllegalStateException when the identity file is there and can't be read
   */
  public Primary(DatabaseAddress address, String schema, Map<String, String> driverSettings) {
    this.address = address;
    this.schema = schema;
    this.driverSettings = driverSettings;
    this.seen = Identity.read(address.identityFile());
  }

  /** Whether an error means that the session is gone, or that its server is no primary any more. */
  public static boolean isLost(SQLException e) {
    var state = e.getSQLState();
    return state == null || state.startsWith("08") || state.startsWith("57P") || isReadOnly(e);
  }

  /** Whether a write was refused because its transaction or its server only reads. */
  public static boolean isReadOnly(SQLException e) {
    return READ_ONLY.equals(e.getSQLState());
  }

  /**
   * Opens a session.
   *
   * @param duty shown in {@code pg_stat_activity}
   * @param timeoutSeconds bounds a statement in the server, and silence on the socket
   * @throws SQLException with every host's reason
   */
  public Connection open(String duty, int timeoutSeconds) throws SQLException {
    var hosts = address.hosts();
    var known = knownHost();
    if (known != null && hosts.size() > 1) {
      try {
        return accept(new HostSession(address, known, driverSettings, duty, timeoutSeconds));
      } catch (SQLException e) {
        searchAgain();
      }
    }
    try {
      return accept(search(hosts, duty, timeoutSeconds));
    } catch (SQLException e) {
      synchronized (this) {
        unreachable = e.getMessage();
      }
      throw e;
    }
  }

  /** {@link #open} for a pool or for Flyway. */
  public DataSource dataSource(String duty, int timeoutSeconds) {
    return new PGSimpleDataSource() {
      @Override
      public Connection getConnection(String user, String password) throws SQLException {
        return open(duty, timeoutSeconds);
      }
    };
  }

  private synchronized String knownHost() {
    return searching ? null : host;
  }

  private HostSession search(List<String> hosts, String duty, int timeoutSeconds)
      throws SQLException {
    var logins = hosts.stream().map(one -> logIn(one, duty, timeoutSeconds)).toList();
    var enough =
        CompletableFuture.allOf(logins.toArray(CompletableFuture[]::new)).exceptionally(_ -> null);
    for (var login : logins) {
      var _ =
          login.thenRun(() ->
              CompletableFuture.delayedExecutor(OTHER_HOSTS_MS, TimeUnit.MILLISECONDS)
                  .execute(() -> enough.complete(null)));
    }
    enough.join();
    var found = new ArrayList<HostSession>();
    var reasons = new StringJoiner("; ", "no primary: ", "");
    for (int i = 0; i < hosts.size(); i++) {
      var login = logins.get(i);
      switch (login.state()) {
        case SUCCESS -> found.add(login.resultNow());
        case FAILED -> reasons.add(hosts.get(i) + " " + reason(login.exceptionNow()));
        case RUNNING, CANCELLED -> {
          var _ = login.thenAccept(HostSession::cut);
        }
      }
    }
    if (found.isEmpty()) {
      throw new SQLException(reasons.toString(), NO_PRIMARY);
    }
    return newest(found);
  }

  private static HostSession newest(List<HostSession> found) throws SQLException {
    found.sort(Comparator.comparingLong(session -> -session.identity.timeline()));
    var newest = found.removeFirst();
    found.forEach(HostSession::cut);
    for (var other : found) {
      if (newest.identity.objection(other.identity).isPresent()) {
        newest.cut();
        throw new SQLException(
            "%s and %s hold different databases; list only a primary and its standbys"
                .formatted(newest.host, other.host),
            NO_PRIMARY);
      }
    }
    return newest;
  }

  private CompletableFuture<HostSession> logIn(String to, String duty, int timeoutSeconds) {
    var login = new CompletableFuture<HostSession>();
    Runnable attempt =
        () -> {
          try {
            var session = new HostSession(address, to, driverSettings, duty, timeoutSeconds);
            requireSameHistory(session);
            login.complete(session);
          } catch (SQLException | RuntimeException e) {
            login.completeExceptionally(e);
          }
        };
    Thread.ofPlatform().daemon().name("login").start(attempt);
    return login;
  }

  private static String reason(Throwable failure) {
    var text = String.valueOf(failure.getMessage());
    return switch (failure.getCause()) {
      case SocketTimeoutException _ -> "does not respond";
      case UnknownHostException _ -> "can't be resolved";
      case IOException cause -> "can't be used: " + cause.getMessage();
      case null, default -> text.contains("targetServerType") ? "is a standby or read-only" : text;
    };
  }

  private synchronized void requireSameHistory(HostSession session) throws SQLException {
    var objection = session.identity.objection(seen);
    if (objection.isPresent()) {
      session.cut();
      var file = address.identityFile();
      var way =
          file == null
              ? "restart this service"
              : "remove %s and restart this service, as vm-cell.sh down and up do".formatted(file);
      throw new SQLException(objection.get() + ": after a deliberate restore, " + way, NO_PRIMARY);
    }
  }

  private synchronized Connection accept(HostSession session) throws SQLException {
    requireSameHistory(session);
    var identity = session.identity.completedBy(seen);
    if (seen.timeline() != Identity.UNKNOWN && identity.timeline() > seen.timeline()) {
      LOG.warn("the primary is now {}, on timeline {}", session.host, identity.timeline());
      switches++;
      lastSwitchAt = Instant.now().truncatedTo(ChronoUnit.MILLIS);
      cutSessions();
    }
    if (!identity.equals(seen) && address.identityFile() != null) {
      try {
        identity.write(address.identityFile());
      } catch (IOException e) {
        LOG.warn("a restart will forget the primary's timeline: {}", e.toString());
      }
    }
    seen = identity;
    host = session.host;
    searching = false;
    unreachable = null;
    sessions.removeIf(HostSession::isClosed);
    sessions.add(session);
    return session.connection;
  }

  /** Makes the next session search all hosts. */
  public synchronized void searchAgain() {
    searching = true;
  }

  /** Gives up all sessions: a thread that waits on one fails at once. The next one searches. */
  public synchronized void cutSessions() {
    sessions.forEach(HostSession::cut);
    sessions.clear();
    searchAgain();
  }

  /** Calls {@link #cutSessions}, unless a failover since {@code earlier} has replaced them. */
  public synchronized void cutSessionsOf(PrimaryStatus earlier) {
    if (earlier.switches() == switches) {
      cutSessions();
    }
  }

  /**
   * Queries a session's server for its standbys and its {@link DatabaseAges}. Writes nothing.
   *
   * @throws SQLException also when the server takes no writes any more
   */
  public void inspect(Connection session) throws SQLException {
    long askedMs = System.currentTimeMillis();
    Tx.Row<Replication> reader =
        row -> {
          // The server has read its clock at some moment of the round trip.
          long serverMs = row.getLong(4);
          clockOffsetMs =
              serverMs - Math.min(Math.max(serverMs, askedMs), System.currentTimeMillis());
          return new Replication(row.getBoolean(1), row.getBoolean(2), row.getInt(3));
        };
    var tx = new Tx(session, SQL);
    var now = tx.one("primary/replication", reader).orElseThrow();
    if (now.readOnly()) {
      throw new SQLException("the primary has become read-only", READ_ONLY);
    }
    synchronized (this) {
      if (now.mayLose() && !replication.mayLose()) {
        LOG.warn(PrimaryStatus.NOT_SYNCHRONOUS);
      }
      replication = now;
      unreachable = null;
    }
    ageWatch.readIfDue(tx);
  }

  /**
   * Makes one commit that changes no data, on a session in auto-commit. When this returns, the
   * synchronous standby also has every earlier commit, even one whose own wait was cancelled.
   *
   * @throws SQLException after a few seconds at most; see {@link Commits#isUnconfirmed}
   */
  public void confirm(Connection session) throws SQLException {
    try {
      Commits.runBounded(session, SQL.named("primary/confirm").formatted(schema));
    } catch (SQLException e) {
      commitFailed(e);
      throw e;
    }
    forgetFailedCommit();
  }

  /** Ends {@link #commitFailed}, also for a process that leaves the commits to another one. */
  public synchronized void forgetFailedCommit() {
    unwritable = null;
  }

  /** Takes the primary for unable to commit until {@link #confirm} succeeds. */
  public synchronized void commitFailed(SQLException e) {
    unwritable = (Commits.isUnconfirmed(e) ? "" : "the primary can't commit: ") + e.getMessage();
    // The missing standby may be the primary by now.
    searchAgain();
  }

  /** The last observed status; queries no server. */
  public synchronized PrimaryStatus status() {
    return new PrimaryStatus(
        host,
        seen.timeline(),
        switches,
        lastSwitchAt,
        replication.synchronous(),
        replication.replicas(),
        ageWatch.ages(),
        clockOffsetMs,
        unreachable,
        unwritable);
  }
}
