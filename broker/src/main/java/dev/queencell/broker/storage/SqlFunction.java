package dev.queencell.broker.storage;

import java.sql.SQLException;

/** A function that may throw {@link SQLException}, such as a read on a database connection. */
@FunctionalInterface
public interface SqlFunction<A, T> {
  T apply(A on) throws SQLException;
}
