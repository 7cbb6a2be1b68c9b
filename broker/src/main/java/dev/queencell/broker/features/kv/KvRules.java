package dev.queencell.broker.features.kv;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.features.kv.KvOperation.Check;
import dev.queencell.broker.features.kv.KvOperation.Delete;
import dev.queencell.broker.features.kv.KvOperation.Get;
import dev.queencell.broker.features.kv.KvOperation.Incr;
import dev.queencell.broker.features.kv.KvOperation.OnKey;
import dev.queencell.broker.features.kv.KvOperation.Put;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.Slice;
import java.math.BigDecimal;
import java.util.function.UnaryOperator;

/**
 * Evaluates a key-value operation on one key against the key's stored value and version: whether
 * its condition holds, and what it writes. The caller passes an expired key as absent. A pure
 * function.
 */
final class KvRules {
  private static final KvVerdict HOLDS = new KvVerdict(null, null, 0);

  /**
   * The result of evaluating one key-value operation.
   *
   * @param reason why its condition failed; null when it applies
   * @param value to be written; null for none
   */
  record KvVerdict(String reason, Slice value, long expiresAtMicros) {
    private static KvVerdict lost(String reason) {
      return new KvVerdict(reason, null, 0);
    }
  }

  private KvRules() {}

  /**
   * Decides whether the operation applies, and which value it writes.
   *
   * @param live null when the key is absent
   * @param open gives a stored value as its client sent it
   */
  static KvVerdict decide(OnKey operation, Entry live, long nowMicros, UnaryOperator<Slice> open) {
    return switch (operation) {
      case Get _ -> HOLDS;
      case Check check -> ifExpected(check.expect(), live, HOLDS);
      case Put put ->
          ifExpected(
              put.expect(),
              live,
              new KvVerdict(null, put.value(), expiry(put.ttlMicros(), nowMicros)));
      case Delete delete ->
          live == null && delete.expect() == null
              ? KvVerdict.lost("absent")
              : ifExpected(delete.expect(), live, HOLDS);
      case Incr incr ->
          live == null
              ? add(incr, BigDecimal.ZERO, expiry(incr.ttlMicros(), nowMicros))
              : add(incr, Fields.numberOf(open.apply(Slice.of(live.value()))), live.dueAtMicros());
    };
  }

  private static KvVerdict ifExpected(Long expect, Entry live, KvVerdict then) {
    if (expect == null || expect == (live == null ? 0 : live.version())) {
      return then;
    }
    if (live == null) {
      return KvVerdict.lost("absent");
    }
    return KvVerdict.lost(expect == 0 ? "exists" : "version");
  }

  private static KvVerdict add(Incr incr, BigDecimal current, long expiresAtMicros) {
    if (current == null) {
      return KvVerdict.lost("type");
    }
    var sum = current.add(incr.delta());
    boolean within =
        Fields.isCountable(sum)
            && (incr.min() == null || sum.compareTo(incr.min()) >= 0)
            && (incr.max() == null || sum.compareTo(incr.max()) <= 0);
    return within
        ? new KvVerdict(null, Slice.utf8(sum.stripTrailingZeros().toPlainString()), expiresAtMicros)
        : KvVerdict.lost("limit");
  }

  private static long expiry(Long ttlMicros, long nowMicros) {
    return ttlMicros == null ? Entry.NEVER : nowMicros + ttlMicros;
  }
}
