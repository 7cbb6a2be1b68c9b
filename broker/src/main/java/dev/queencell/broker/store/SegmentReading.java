package dev.queencell.broker.store;

import java.sql.SQLException;

/** A read of stored segments. */
public interface SegmentReading<T> {
  T read(SegmentReader reader) throws SQLException;
}
