package dev.queencell.client;

/** The outcome of one pushed item. */
public enum PushStatus {
  /** Committed. */
  QUEUED,
  /** The same transaction id was stored before; nothing written. */
  DUPLICATE,
  /** Written to the broker's spool on disk, and stored in the database later. */
  BUFFERED,
  /** Not accepted. */
  FAILED,
  /** Not sent yet: it is sent if the application's transaction commits. */
  DEFERRED;

  /** Whether this push has stored or spooled the message; false for a duplicate. */
  public boolean accepted() {
    return this == QUEUED || this == BUFFERED;
  }
}
