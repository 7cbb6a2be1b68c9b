package dev.queencell.broker.features.kv;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.MissingFeatures;
import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.features.entries.EntryPage;
import dev.queencell.broker.features.entries.Range;
import dev.queencell.broker.features.kv.KvOperation.Check;
import dev.queencell.broker.features.kv.KvOperation.Delete;
import dev.queencell.broker.features.kv.KvOperation.Get;
import dev.queencell.broker.features.kv.KvOperation.Incr;
import dev.queencell.broker.features.kv.KvOperation.Put;
import dev.queencell.broker.features.kv.KvOperation.Scan;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.HttpProblem;
import java.math.BigDecimal;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;

/** Parses and validates the operations of one request to the key-value API. */
final class KvReader {
  static final int KEY_BYTES_MAX = 512;
  private static final int VALUE_BYTES_MAX = 64 * 1024;
  private static final int KEYS_MAX = 1_024;
  private static final int TRANSACTION_KEYS_MAX = 256;
  static final long TTL_SECONDS_MAX = 1_000L * 365 * 86_400;
  private static final Pattern NAMESPACE = Pattern.compile("[a-z0-9][a-z0-9._-]{0,63}");

  /** Includes the fields of a put, for clients that send all operations in one shape. */
  private static final List<String> DELETE_FIELDS =
      List.of("op", "ns", "key", "expect", "required", "value", "ttlSeconds", "forever");

  private final UUID tenant;
  private final boolean inTransaction;
  private final Set<EntryKey> named = new HashSet<>();
  private int keyCount;

  KvReader(UUID tenant, boolean inTransaction) {
    this.tenant = tenant;
    this.inTransaction = inTransaction;
  }

  KvOperation read(Fields fields) {
    MissingFeatures.refuse(fields);
    refuseTenant(fields);
    var op = fields.textOr("", "op", Limits.NAME_BYTES_MAX);
    boolean required = fields.flagOr(false, "required");
    return switch (op) {
      case "get" -> new Get(key(fields));
      case "getMany" -> getMany(fields);
      case "getPrefix" -> getPrefix(fields);
      case "put" ->
          new Put(key(fields), value(fields), ttlMicros(fields), expect(fields), required);
      case "putIfAbsent" -> {
        if (Objects.requireNonNullElse(expect(fields), 0L) != 0) {
          throw Refusal.wrong(
              fields, "kv_bad_expect", "expect", "must be 0 or absent in putIfAbsent");
        }
        yield new Put(key(fields), value(fields), ttlMicros(fields), 0L, required);
      }
      case "delete" -> new Delete(key(fields.only(DELETE_FIELDS)), expect(fields), required);
      case "check" -> new Check(key(fields), expect(fields.require("expect")), required);
      case "incr" -> {
        if (fields.raw("expect") != null) {
          throw Refusal.wrong(
              fields, "kv_bad_expect", "expect", "is not allowed in incr; use min and max");
        }
        yield new Incr(
            key(fields),
            fields.require("delta").number("delta"),
            fields.number("min"),
            fields.number("max"),
            ttlMicros(fields),
            required);
      }
      default ->
          throw Refusal.wrong(
              fields,
              "kv_unknown_op",
              "op",
              "is '%s'; expected get, getMany, getPrefix, put, putIfAbsent, delete, incr or check"
                  .formatted(op));
    };
  }

  static void refuseTenant(Fields fields) {
    if (fields.namesTenant()) {
      throw Refusal.wrong(
          fields,
          "kv_tenant_not_an_input",
          "tenant",
          "can't be set in the body; it comes from the request's identity");
    }
  }

  /**
   * The page of a namespace that the fields {@code prefix}, {@code after}, {@code limit} and {@code
   * keysOnly} select.
   */
  Scan page(Fields fields, String namespaceField) {
    MissingFeatures.refuse(fields);
    var prefix = address(fields, namespaceField, fields.textOr("", "prefix", KEY_BYTES_MAX));
    return new Scan(
        Range.of(prefix, fields.textOr("", "after", KEY_BYTES_MAX)),
        (int) fields.clampedOr(EntryPage.ROWS_DEFAULT, "limit", 1, EntryPage.ROWS_MAX),
        fields.flagOr(false, "keysOnly"));
  }

  private Scan getPrefix(Fields fields) {
    if (inTransaction) {
      throw Refusal.wrong(
          fields,
          "kv_get_prefix_not_allowed_in_transaction",
          "op",
          "can't be getPrefix in a transaction");
    }
    var scan = page(fields, "ns");
    if (scan.range().prefix().key().isEmpty()) {
      throw Refusal.wrong(fields, "kv_prefix_required", "prefix", "is missing or empty");
    }
    return scan;
  }

  private Scan getMany(Fields fields) {
    var keys = fields.require("keys").texts("keys", KEYS_MAX, KEY_BYTES_MAX);
    count(keys.size());
    return new Scan(Range.of(address(fields, "ns", ""), "").only(keys), keys.size(), false);
  }

  private EntryKey key(Fields fields) {
    var text = fields.text("key", Integer.MAX_VALUE);
    int bytes = Utf8.encodedLength(text);
    if (bytes > KEY_BYTES_MAX) {
      throw Refusal.tooLarge(fields.place("key"), bytes, KEY_BYTES_MAX);
    }
    var key = address(fields, "ns", text);
    if (!named.add(key)) {
      throw fields.wrong("key", "appears twice; a request may use each key only once");
    }
    count(1);
    return key;
  }

  private void count(int keys) {
    keyCount += keys;
    int keysMax = inTransaction ? TRANSACTION_KEYS_MAX : KEYS_MAX;
    if (keyCount > keysMax) {
      throw HttpProblem.badRequest("the request has more than " + keysMax + " keys");
    }
  }

  private EntryKey address(Fields fields, String namespaceField, String key) {
    var namespace = fields.text(namespaceField, Limits.NAME_BYTES_MAX);
    if (!NAMESPACE.matcher(namespace).matches()) {
      throw fields.wrong(namespaceField, "must match " + NAMESPACE);
    }
    return new EntryKey(tenant, EntryKey.Kind.KV, namespace, key);
  }

  private static Slice value(Fields fields) {
    var value = fields.raw("value");
    if (value == null) {
      throw fields.wrong("value", "is missing");
    }
    boolean isPermit = fields.text("ns", Limits.NAME_BYTES_MAX).equals(LockOperation.NAMESPACE);
    int bytesMax = isPermit ? LockBatch.VALUE_BYTES_MAX : VALUE_BYTES_MAX;
    if (value.length() > bytesMax) {
      throw Refusal.tooLarge(fields.place("value"), value.length(), bytesMax);
    }
    return value;
  }

  private static Long ttlMicros(Fields fields) {
    boolean forever = fields.flagOr(false, "forever");
    if (forever == fields.has("ttlSeconds")) {
      throw Refusal.wrong(
          fields,
          "kv_expiry_not_specified",
          "ttlSeconds",
          "or forever:true must be given, and only one of them");
    }
    return forever
        ? null
        : 1_000_000 * whole(fields, "ttlSeconds", 1, TTL_SECONDS_MAX, "kv_bad_ttl");
  }

  private static Long expect(Fields fields) {
    return fields.raw("expect") == null
        ? null
        : whole(fields, "expect", 0, Long.MAX_VALUE, "kv_bad_expect");
  }

  static long whole(Fields fields, String name, long min, long max, String code) {
    var number = Fields.numberOf(fields.raw(name));
    long whole = number == null ? 0 : number.longValue();
    if (number == null
        || BigDecimal.valueOf(whole).compareTo(number) != 0
        || whole < min
        || whole > max) {
      throw Refusal.wrong(
          fields, code, name, "must be a whole number from %d to %d".formatted(min, max));
    }
    return whole;
  }
}
