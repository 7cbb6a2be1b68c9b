package dev.queencell.broker.api.maintenance;

import dev.queencell.broker.api.maintenance.Switches.Kind;
import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.HttpProblem;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This broker's cached view of the switches with which an operator pauses pushes, pops and other
 * features. Its own changes apply at once, and another broker's within {@link #REREAD_MS}. While
 * the database is unavailable, the last known state applies. Until the first read, pushes count as
 * paused, so they are buffered on local disk, which is safe in either state. Thread-safe.
 */
public final class Maintenance implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Maintenance.class);

  /** The longest delay until another broker's change is noticed, while the database responds. */
  public static final long REREAD_MS = 2_000;

  private static final long FIRST_READ_MS = 50;
  private static final long CLOSE_MS = 6_000;

  private final Switches switches;

  private final Set<Runnable> popPauseListeners = ConcurrentHashMap.newKeySet();
  private final Housekeeping reader = new Housekeeping("maintenance");
  private volatile Set<Kind> state;

  /** Starts polling the switches. */
  public Maintenance(Switches switches) {
    this.switches = switches;
    var _ =
        reader.whileBusy(
            "read the maintenance switches", FIRST_READ_MS, REREAD_MS, () -> !refresh());
  }

  /** Reads the switches now, or keeps the last state; returns whether any state is known. */
  public synchronized boolean refresh() {

    try {
      become(switches.read());
    } catch (SQLException e) {
      LOG.debug("the maintenance switches can't be read now: {}", e.getMessage());
    }
    return known();
  }

  private void become(Set<Kind> now) {
    var before = state;
    state = now;
    if (before != null && !before.equals(now)) {
      LOG.info("paused: {}", now.isEmpty() ? "nothing" : now);
    }
    if (now.contains(Kind.POP) && (before == null || !before.contains(Kind.POP))) {
      popPauseListeners.forEach(Runnable::run);
    }
  }

  /** Whether the switches have been read at all. */
  public boolean known() {
    return state != null;
  }

  /** Whether pushes go to the spool, and what is spooled stays there. */
  public boolean pushPaused() {
    var now = state;
    return now == null || now.contains(Kind.PUSH);
  }

  /** Whether pops get empty responses. */
  public boolean popPaused() {
    return paused(Kind.POP);
  }

  /** Whether an operator has paused pushes, as far as is known. */
  public boolean pushSwitch() {
    return paused(Kind.PUSH);
  }

  /** Whether an operator has paused a kind of call, as far as is known. */
  public boolean paused(Kind kind) {
    var now = state;
    return now != null && now.contains(kind);
  }

  /** Refuses a call with 503 while its kind is paused; {@code what} names it in the error. */
  public void refuseIfPaused(Kind kind, String what) {
    if (paused(kind)) {
      throw new HttpProblem(503, "an operator has paused " + what, kind.rowName() + "_disabled", 1);
    }
  }

  /**
   * Changes a switch for all brokers.
   *
   * @throws HttpProblem 503 when the database does not store it; nothing has changed then
   */
  public synchronized void set(Kind kind, boolean enabled) {

    try {
      switches.write(kind, enabled);
      become(switches.read());
    } catch (SQLException e) {
      LOG.warn("a maintenance switch can't be stored: {}", e.getMessage());
      throw new HttpProblem(
          503,
          "the maintenance switch can't be stored: the database does not respond",
          "database_unavailable",
          1);
    }
  }

  /**
   * Runs a listener when pops become paused, and at once if they are paused; see {@link #forget}.
   */
  public void onPopPause(Runnable listener) {
    popPauseListeners.add(listener);
    if (popPaused()) {
      listener.run();
    }
  }

  /** Removes a listener of {@link #onPopPause}. */
  public void forget(Runnable listener) {
    popPauseListeners.remove(listener);
  }

  @Override
  public void close() {
    reader.close(CLOSE_MS);
    switches.close();
  }
}
