package dev.queencell.broker.storage;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;
import java.util.UUID;

/**
 * A row of the broker's general key-value table, which holds users' key-value pairs, timers, and
 * the registrations and state of stream processors.
 *
 * @param version greater than that of every earlier entry, also across restarts
 * @param dueAtMicros when a key expires, a timer fires or a stream's time window ends; or {@link
 *     #NEVER}
 * @param bytes the stored size of key, attributes and value
 * @param attributes small JSON metadata, or empty
 * @param value as stored, possibly encrypted; null when it was not read
 */
public record Entry(
    EntryKey key,
    long version,
    long createdAtMicros,
    long updatedAtMicros,
    long dueAtMicros,
    int bytes,
    String attributes,
    byte[] value) {
  public static final long NEVER = Long.MAX_VALUE;

  /** Reads the current row of a result set. */
  public static Entry of(ResultSet row) throws SQLException {
    var key =
        new EntryKey(
            row.getObject("tenant", UUID.class),
            EntryKey.Kind.of(row.getString("kind")),
            row.getString("space"),
            row.getString("key"));
    return new Entry(
        key,
        row.getLong("version"),
        row.getLong("created_at_micros"),
        row.getLong("updated_at_micros"),
        Objects.requireNonNullElse(row.getObject("due_at_micros", Long.class), NEVER),
        row.getInt("bytes"),
        row.getString("attributes"),
        row.getBytes("value"));
  }

  /** The stored size of the value, also when it was not read. */
  public int valueBytes() {
    return bytes - Slice.utf8(key.key() + attributes).length();
  }

  public Entry withoutValue() {
    return new Entry(
        key, version, createdAtMicros, updatedAtMicros, dueAtMicros, bytes, attributes, null);
  }

  /** When the entry is due, corrected for an outage whose length was overestimated. */
  public long dueOn(Timeline timeline) {
    return dueAtMicros == NEVER
        ? NEVER
        : timeline.ageFrom(updatedAtMicros) + (dueAtMicros - updatedAtMicros);
  }

  /** The entry as requests see it: its expiry time, if any, is that of {@link #dueOn}. */
  public Entry on(Timeline timeline) {
    boolean expires = key.kind() == EntryKey.Kind.KV || key.kind() == EntryKey.Kind.SQS;
    long due = expires ? dueOn(timeline) : dueAtMicros;
    return due == dueAtMicros
        ? this
        : new Entry(key, version, createdAtMicros, updatedAtMicros, due, bytes, attributes, value);
  }

  public boolean isDue(long nowMicros) {
    return dueAtMicros <= nowMicros;
  }
}
