package dev.queencell.broker.store;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;
import java.util.UUID;

/**
 * A stored value by key: a key of the key-value state, a timer, a stream's query or a piece of its
 * state.
 *
 * @param version above that of every entry written before, also across restarts
 * @param dueAtMicros when a key expires, a timer fires or a window ends; or {@link #NEVER}
 * @param bytes of key, attributes and value as they are stored
 * @param attributes small JSON beside the value, or empty
 * @param value as it is stored: perhaps sealed; null when it was not read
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

  /** Reads the row at which a result stands. */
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

  public Entry withoutValue() {
    return new Entry(
        key, version, createdAtMicros, updatedAtMicros, dueAtMicros, bytes, attributes, null);
  }

  /** When the entry is due, without the excess of an outage that was estimated too long. */
  public long dueOn(Timeline timeline) {
    return dueAtMicros == NEVER
        ? NEVER
        : timeline.ageFrom(updatedAtMicros) + (dueAtMicros - updatedAtMicros);
  }

  /** A stored entry as requests see it: one that expires does so by {@link #dueOn}. */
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
