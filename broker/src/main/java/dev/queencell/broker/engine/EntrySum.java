package dev.queencell.broker.engine;

/** A number of entries, and their stored bytes. */
public record EntrySum(long entries, long bytes) {
  public static final EntrySum NONE = new EntrySum(0, 0);
}
