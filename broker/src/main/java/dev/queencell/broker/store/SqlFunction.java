package dev.queencell.broker.store;

import java.sql.SQLException;

/** A function of a session, or of a reader on a session, that may fail as a statement does. */
@FunctionalInterface
public interface SqlFunction<A, T> {
  T apply(A on) throws SQLException;
}
