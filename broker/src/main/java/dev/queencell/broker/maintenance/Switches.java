package dev.queencell.broker.maintenance;

import java.sql.SQLException;
import java.util.Locale;
import java.util.Set;

/** Where the switches are kept, for all brokers of a database. Used by one thread at a time. */
public interface Switches extends AutoCloseable {

  /** The switches that are on. */
  Set<Kind> read() throws SQLException;

  /** Changes one switch, durably. */
  void write(Kind kind, boolean enabled) throws SQLException;

  @Override
  void close();

  /** What can be paused. */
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
