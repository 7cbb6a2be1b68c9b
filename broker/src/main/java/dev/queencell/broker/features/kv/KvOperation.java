package dev.queencell.broker.features.kv;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.features.entries.Range;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import java.math.BigDecimal;
import java.util.List;

/** One parsed operation of a request to the key-value API. */
sealed interface KvOperation {
  /** The name in the operation's result. */
  default String word() {
    return switch (this) {
      case Get _ -> "get";
      case Put _ -> "put";
      case Delete _ -> "delete";
      case Check _ -> "check";
      case Incr _ -> "incr";
      case Scan scan -> scan.range().keys() == null ? "getPrefix" : "getMany";
    };
  }

  /** Refuses an operation outside the grants. No grant allows a read by prefix, or opens locks. */
  default void requireGrant(Grants grants) {
    if (!grants.isLimited()) {
      return;
    }
    var keys =
        switch (this) {
          case OnKey one -> List.of(one.key());
          case Scan scan when scan.range().keys() != null -> scan.range().named();
          case Scan _ -> throw Grants.closed();
        };
    boolean reads = this instanceof Get || this instanceof Check || this instanceof Scan;
    for (var key : keys) {
      if (key.space().equals(LockOperation.NAMESPACE)) {
        throw Grants.closed();
      }
      grants.requirePair(key.space(), key.key(), !reads);
    }
  }

  /** A key-value operation on a single key, which the writer thread evaluates. */
  sealed interface OnKey extends KvOperation {
    EntryKey key();

    /** Whether the whole call is rolled back when this operation fails its condition. */
    default boolean required() {
      return false;
    }
  }

  /** A key-value operation that reads one key. */
  record Get(EntryKey key) implements OnKey {}

  /**
   * Sets a key's value and expiry, optionally as a compare-and-set.
   *
   * @param ttlMicros null for no expiry
   * @param expect the version that the key must have; 0: the key must be absent; null: anything
   */
  record Put(EntryKey key, Slice value, Long ttlMicros, Long expect, boolean required)
      implements OnKey {}

  /** A key-value operation that deletes one key, optionally only at an expected version. */
  record Delete(EntryKey key, Long expect, boolean required) implements OnKey {}

  /** A key-value operation that checks a key's version and writes nothing. */
  record Check(EntryKey key, Long expect, boolean required) implements OnKey {}

  /**
   * Adds to a key's numeric value, unless the sum would leave its bounds.
   *
   * @param min null for none
   * @param max null for none
   * @param ttlMicros applies only when the key is created
   */
  record Incr(
      EntryKey key,
      BigDecimal delta,
      BigDecimal min,
      BigDecimal max,
      Long ttlMicros,
      boolean required)
      implements OnKey {}

  /**
   * Reads several keys, listed or by prefix, after the request's writes. Outside a transaction it
   * reads the database directly.
   */
  record Scan(Range range, int limit, boolean keysOnly) implements KvOperation {}
}
