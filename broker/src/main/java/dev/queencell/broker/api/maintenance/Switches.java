package dev.queencell.broker.api.maintenance;

import java.sql.SQLException;
import java.util.Locale;
import java.util.Set;

/**
 * Durable storage of the operator's pause switches, shared by all brokers of a database. Used by
 * one thread at a time.
 */
public interface Switches extends AutoCloseable {

  /** The features that are paused. */
  Set<Kind> read() throws SQLException;

  /** Changes one switch, durably. */
  void write(Kind kind, boolean enabled) throws SQLException;

  @Override
  void close();

  /** A feature of the broker that an operator can pause. */
  enum Kind {
    PUSH,
    POP,
    KV,
    TIMERS_SCHEDULE,
    TIMERS_FIRE,
    STREAMS,
    EPHEMERAL,
    FETCH;

    String rowName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
