package dev.queencell.broker.features.kv;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.MissingFeatures;
import dev.queencell.broker.api.http.Refusal;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One parsed operation on a lock or semaphore: acquire, renew, release or get. Permits are numbered
 * by slot, and each is the key {@code name#slot} in the key-value namespace {@value #NAMESPACE}.
 *
 * @param owner null for none
 * @param slots the permits that the broker checks; none for a get
 * @param slotGuessed the client has sent no slot, and its permit has not been searched for yet
 */
record LockOperation(
    String op,
    String name,
    String owner,
    long ttlMicros,
    long token,
    List<Integer> slots,
    boolean slotGuessed) {
  static final String NAMESPACE = "queen-locks";
  static final int SLOTS_MAX = 1_024;

  private static final int NAME_BYTES_MAX = 256;

  static LockOperation read(Fields fields) {
    KvReader.refuseTenant(fields);
    MissingFeatures.refuse(fields, "namespace");
    var op = fields.text("op", NAME_BYTES_MAX);
    var name = text(fields, "name");
    if (name.contains("#")) {
      throw fields.wrong(
          "name", "contains '#', which is reserved to separate a lock's name from its slot");
    }
    var owner = fields.has("owner") ? text(fields, "owner") : null;
    var slot = List.of(fields.has("slot") ? (int) whole(fields, "slot", 0, SLOTS_MAX - 1) : 0);
    boolean guessed = !fields.has("slot");
    int limit = fields.has("limit") ? (int) whole(fields, "limit", 1, SLOTS_MAX) : 1;
    return switch (op) {
      case "acquire" ->
          new LockOperation(
              op,
              name,
              owner,
              readTtl(fields),
              0,
              IntStream.range(0, limit).boxed().toList(),
              false);
      case "renew" ->
          new LockOperation(op, name, owner, readTtl(fields), readToken(fields), slot, guessed);
      case "release" -> new LockOperation(op, name, null, 0, readToken(fields), slot, guessed);
      case "get" -> new LockOperation(op, name, null, 0, 0, List.of(), false);
      default ->
          throw Refusal.wrong(
              fields, "kv_unknown_op", "op", "must be acquire, renew, release or get");
    };
  }

  /** The same operation on the slot that a search has found. */
  LockOperation at(int slot) {
    return new LockOperation(op, name, owner, ttlMicros, token, List.of(slot), false);
  }

  private static String text(Fields fields, String name) {
    var text = fields.text(name, NAME_BYTES_MAX);
    if (text.chars().anyMatch(Character::isISOControl)) {
      throw fields.wrong(name, "holds a control character");
    }
    return text;
  }

  private static long readTtl(Fields fields) {
    return 1_000_000 * whole(fields, "ttlSeconds", 1, KvReader.TTL_SECONDS_MAX);
  }

  private static long readToken(Fields fields) {
    return whole(fields, "token", 1, Long.MAX_VALUE);
  }

  private static long whole(Fields fields, String name, long min, long max) {
    return KvReader.whole(fields.require(name), name, min, max, "kv_bad_request");
  }
}
