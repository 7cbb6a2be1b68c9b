package dev.queencell.broker.store;

import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;

/** A read by named statements. */
public interface NamedReading<T> {
  T read(Tx tx) throws SQLException;
}
