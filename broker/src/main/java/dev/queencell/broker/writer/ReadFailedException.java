package dev.queencell.broker.writer;

import java.io.Serial;
import java.sql.SQLException;

/** A read on behalf of the writer failed; the term ends with it, like with a failed commit. */
final class ReadFailedException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  ReadFailedException(SQLException cause) {
    super(cause.getMessage(), cause);
  }
}
