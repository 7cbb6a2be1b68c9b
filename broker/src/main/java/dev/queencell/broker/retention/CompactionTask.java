package dev.queencell.broker.retention;

import java.sql.Connection;
import java.sql.SQLException;

/** A part of a compaction's round, done in bounded steps. */
interface CompactionTask {
  /** Takes the next step; false when nothing is left to do. */
  boolean step(Connection session) throws SQLException;
}
