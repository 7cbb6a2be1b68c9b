package dev.queencell.broker.features.kv;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.features.entries.Range;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/**
 * The operations of one request on distributed locks and semaphores, each independent of the
 * others. A held permit is a key-value pair that expires, and the key's version is its fencing
 * token. The broker chooses which of a semaphore's permits is free, so callers never race for one.
 */
final class LockBatch implements TransactionParticipant {
  /** The largest value in the namespace of locks; it is small, since one call reads many values. */
  static final int VALUE_BYTES_MAX = 2_048;

  private static final Pattern SLOT = Pattern.compile("[^#]+#([0-9]{1,4})");

  private final EntryStore store;
  private final UUID tenant;
  private List<LockOperation> operations;

  /** The operations without a slot whose permit is not the first of its lock. */
  private List<LockOperation> misplaced;

  private List<ObjectNode> results;
  private long nowMicros;

  private record Permit(int slot, Entry entry, String owner, String since) {
    boolean isOf(LockOperation operation) {
      return entry.version() == operation.token()
          || (owner != null && owner.equals(operation.owner()));
    }
  }

  LockBatch(EntryStore store, UUID tenant, List<Fields> requested) {
    this.store = store;
    this.tenant = tenant;
    this.operations = requested.stream().map(LockOperation::read).toList();
    if (operations.stream().map(LockOperation::name).distinct().count() < operations.size()) {
      throw HttpProblem.badRequest("a request may use each lock only once");
    }
    if (operations.stream().mapToInt(one -> one.slots().size()).sum() > LockOperation.SLOTS_MAX) {
      throw HttpProblem.badRequest(
          "the request asks for more than " + LockOperation.SLOTS_MAX + " permits");
    }
  }

  private EntryKey key(LockOperation operation, Object slot) {
    return new EntryKey(
        tenant, EntryKey.Kind.KV, LockOperation.NAMESPACE, operation.name() + "#" + slot);
  }

  @Override
  public boolean needsQuota(ParticipantContext context) {
    return operations.stream().anyMatch(one -> one.op().equals("acquire"));
  }

  @Override
  public List<EntryKey> keys() {
    return operations.stream()
        .flatMap(one -> one.slots().stream().map(slot -> key(one, slot)))
        .toList();
  }

  /** Refuses the batch when a permit must be {@linkplain #searchSlots searched for} first. */
  @Override
  public boolean decide(ParticipantContext context) {
    nowMicros = context.nowMicros();
    misplaced =
        operations.stream()
            .filter(one -> one.slotGuessed() && own(held(context, one), one) == null)
            .toList();
    return misplaced.isEmpty();
  }

  /** Finds the slots that made the batch refuse, among the stored permits of their locks. */
  void searchSlots(long pageBytesMax) {
    operations =
        operations.stream()
            .map(one -> misplaced.contains(one) ? one.at(storedSlot(one, pageBytesMax)) : one)
            .toList();
  }

  private int storedSlot(LockOperation operation, long pageBytesMax) {
    var range = Range.of(key(operation, ""), "").dueAfter(nowMicros);
    // The value is read only to compare the owner.
    var page = store.page(range, LockOperation.SLOTS_MAX, operation.owner() != null, pageBytesMax);
    var own = own(permits(page.entries().stream()), operation);
    return own == null ? 0 : own.slot();
  }

  private List<Permit> held(ParticipantContext context, LockOperation operation) {
    return permits(operation.slots().stream().map(slot -> context.entry(key(operation, slot))));
  }

  /** The caller's permit, or null. */
  private static Permit own(List<Permit> held, LockOperation operation) {
    return held.stream().filter(permit -> permit.isOf(operation)).findFirst().orElse(null);
  }

  @Override
  public void apply(ParticipantContext context) {
    results = operations.stream().map(operation -> apply(context, operation)).toList();
  }

  private ObjectNode apply(ParticipantContext context, LockOperation operation) {
    var held = held(context, operation);
    var own = own(held, operation);
    return switch (operation.op()) {
      case "acquire" ->
          own == null
              ? acquire(context, operation, held)
              : prolong(context, operation, own).put("acquired", true).put("already", true);
      case "renew" -> {
        if (own == null) {
          yield holders(held).put("renewed", false).put("reason", "lost");
        }
        // An owner with a former token repeats a renewal.
        boolean repeated = own.entry().version() != operation.token();
        yield (repeated ? prolong(context, operation, own) : write(context, operation, own))
            .put("renewed", true);
      }
      case "release" -> {
        if (own == null) {
          yield holders(held).put("released", false).put("reason", "lost");
        }
        context.remove(own.entry().key());
        yield Json.object().put("released", true);
      }
      default -> Json.object();
    };
  }

  private ObjectNode acquire(
      ParticipantContext context, LockOperation operation, List<Permit> held) {
    int free = 0;
    while (free < held.size() && held.get(free).slot() == free) {
      free++;
    }
    if (free == operation.slots().size()) {
      return holders(held).put("acquired", false).put("reason", "held");
    }
    return write(
            context, operation, new Permit(free, null, operation.owner(), store.shown(nowMicros)))
        .put("acquired", true);
  }

  /** Gives a permit a full new lifetime, and with it a new token. */
  private ObjectNode write(ParticipantContext context, LockOperation operation, Permit permit) {
    var key = key(operation, permit.slot());
    var value =
        Slice.of(
            Json.bytes(Json.object().put("owner", permit.owner()).put("since", permit.since())));
    var stored = context.stored(value);
    return granted(permit, context.put(key, nowMicros + operation.ttlMicros(), "", stored));
  }

  /**
   * Gives a permit a full new lifetime under its token, which an earlier response may have shown.
   */
  private ObjectNode prolong(ParticipantContext context, LockOperation operation, Permit permit) {
    return granted(permit, context.prolong(permit.entry(), nowMicros + operation.ttlMicros()));
  }

  private static ObjectNode granted(Permit permit, Entry entry) {
    var key = entry.key();
    long token = entry.version();
    var result =
        Json.object().put("slot", permit.slot()).put("token", token).put("owner", permit.owner());
    result
        .putObject("guard")
        .put("op", "check")
        .put("ns", key.space())
        .put("key", key.key())
        .put("expect", token)
        .put("required", true);
    return result;
  }

  boolean readsHolders() {
    return operations.stream().anyMatch(one -> one.slots().isEmpty());
  }

  /** One result for each operation, after the batch was applied. Reads the holders for each get. */
  List<ObjectNode> results(long pageBytesMax) {
    long bytesLeft = pageBytesMax;
    for (int i = 0; i < operations.size(); i++) {
      var operation = operations.get(i);
      var result =
          results.get(i).put("index", i).put("op", operation.op()).put("name", operation.name());
      if (operation.slots().isEmpty()) {
        var scan =
            new KvOperation.Scan(Range.of(key(operation, ""), ""), LockOperation.SLOTS_MAX, false);
        var page = KvBatch.page(store, scan, nowMicros, bytesLeft);
        bytesLeft -= page.bytes();
        var held = permits(page.entries().stream());
        result
            .put("held", !held.isEmpty() || page.truncated())
            .put("truncated", page.truncated())
            .setAll(holders(held));
      }
    }
    return results;
  }

  /** The live permits by slot. A client may have put any other key and value into the namespace. */
  private List<Permit> permits(Stream<Entry> entries) {
    var permits = new ArrayList<Permit>();
    for (var entry : entries.filter(one -> one != null && !one.isDue(nowMicros)).toList()) {
      var slot = SLOT.matcher(entry.key().key());
      if (slot.matches()) {
        var value =
            entry.value() == null
                ? Json.object()
                : Json.readObjectOrEmpty(Json.bytes(store.value(entry)));
        permits.add(
            new Permit(
                Integer.parseInt(slot.group(1)),
                entry,
                value.path("owner").stringValue(null),
                value.path("since").stringValue(null)));
      }
    }
    permits.sort(Comparator.comparingInt(Permit::slot));
    return permits;
  }

  private ObjectNode holders(List<Permit> held) {
    var result = Json.object();
    var holders = result.putArray("holders");
    for (var permit : held) {
      var entry = permit.entry();
      holders
          .addObject()
          .put("slot", permit.slot())
          .put("owner", permit.owner())
          .put("token", entry.version())
          .put("since", permit.since())
          .put("renewedAt", store.shown(entry.updatedAtMicros()))
          .put("expiresAt", KvBatch.expiresAt(store, entry));
    }
    return result;
  }
}
