package dev.queencell.broker.writer;

import java.sql.SQLException;
import java.util.UUID;

/** Work that decides for itself on the memory of the writer. */
public abstract class WriterWork extends Work {
  WriterWork(UUID tenant) {
    super(tenant);
  }

  /** Decides, changes the writer's memory and its open commit. */
  abstract void process(Writer writer) throws SQLException;
}
