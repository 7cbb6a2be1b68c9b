package dev.queencell.broker.features.kv;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.api.http.SelectorExchange;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.features.entries.EntryPage;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.features.kv.KvOperation.Delete;
import dev.queencell.broker.features.kv.KvOperation.Get;
import dev.queencell.broker.features.kv.KvOperation.Incr;
import dev.queencell.broker.features.kv.KvOperation.OnKey;
import dev.queencell.broker.features.kv.KvOperation.Put;
import dev.queencell.broker.features.kv.KvOperation.Scan;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/**
 * The key-value operations of one request or transaction. It parses and validates them, applies
 * those on single keys atomically on the broker's single writer thread, and produces their results.
 * All of them judge expiry by the same instant.
 */
public final class KvBatch implements TransactionParticipant, AutoCloseable {
  public static final int OPERATIONS_MAX = 256;

  private final EntryStore store;
  private final List<KvOperation> operations;
  private final KvRules.KvVerdict[] verdicts;

  /** For each operation on a key: the live entry, then the written one; null for none. */
  private final Entry[] entries;

  /** For each {@code getMany} of a transaction: its page. Nothing may fail after that commit. */
  private final EntryPage[] pages;

  private final boolean inTransaction;

  private final UUID tenant;
  private final Grants grants;
  private final boolean readsPages;
  private TenantShares.Share share;
  private long pageBytesMax;
  private Refusal refusal;
  private long nowMicros;
  private int failedIndex;

  /** Parses and validates all operations, and holds heap for their results until it is closed. */
  public KvBatch(
      EntryStore store,
      UUID tenant,
      Grants grants,
      List<Fields> operations,
      boolean inTransaction) {
    this.store = store;
    this.operations = operations.stream().map(new KvReader(tenant, inTransaction)::read).toList();
    this.operations.forEach(operation -> operation.requireGrant(grants));
    this.grants = grants;
    this.verdicts = new KvRules.KvVerdict[operations.size()];
    this.entries = new Entry[operations.size()];
    this.pages = new EntryPage[operations.size()];
    this.inTransaction = inTransaction;
    this.tenant = tenant;
    this.readsPages = this.operations.stream().anyMatch(Scan.class::isInstance);
    this.share = store.share(tenant, false);
  }

  /** Whether any operation is a {@code getMany} or {@code getPrefix}. */
  public boolean readsPages() {
    return readsPages;
  }

  /** Reserves heap for pages, before the batch starts. Blocks only if it {@link #readsPages}. */
  public KvBatch reservePages() {
    if (readsPages) {
      share = store.share(tenant, true);
      pageBytesMax = share.bytes();
    }
    return this;
  }

  /**
   * Whether the {@link #results} may read the database, or are too large for a selector's thread.
   */
  public boolean resultsNeedThread() {
    return readsPages || share.bytes() > SelectorExchange.BODY_BYTES_MAX;
  }

  /** The heap that the batch holds for its results. */
  TenantShares.Share share() {
    return share;
  }

  @Override
  public List<EntryKey> keys() {
    var keys = new ArrayList<EntryKey>();
    for (var operation : operations) {
      switch (operation) {
        case OnKey one -> keys.add(one.key());
        case Scan scan -> keys.addAll(inTransaction ? scan.range().named() : List.of());
      }
    }
    return keys;
  }

  @Override
  public long bytes() {
    return operations.stream()
        .mapToLong(one -> one instanceof Put put ? put.value().length() : 0)
        .sum();
  }

  @Override
  public boolean grows() {
    return operations.stream().anyMatch(one -> one instanceof Put || one instanceof Incr);
  }

  @Override
  public boolean decide(ParticipantContext context) {
    nowMicros = context.nowMicros();
    for (int i = 0; i < entries.length; i++) {
      if (operations.get(i) instanceof OnKey operation) {
        var stored = context.entry(operation.key());
        entries[i] = stored == null || stored.isDue(nowMicros) ? null : stored;
        verdicts[i] = KvRules.decide(operation, entries[i], nowMicros, context::opened);
        if (verdicts[i].reason() != null && operation.required()) {
          failedIndex = i;
          return false;
        }
      }
    }
    refusal = operations.isEmpty() ? null : reserveResults();
    return refusal == null;
  }

  /** Reserves heap for the stored values in the results; returns the refusal when there is none. */
  private Refusal reserveResults() {
    int bytes =
        IntStream.range(0, entries.length)
            .filter(i -> entries[i] != null && verdicts[i].value() == null)
            .map(i -> entries[i].value().length)
            .sum();
    return bytes > EntryPage.BYTES_MAX
        ? Refusal.tooLarge("the response", bytes, (int) EntryPage.BYTES_MAX)
        : share.growTo(pageBytesMax + bytes).map(Refusal::new).orElse(null);
  }

  @Override
  public void apply(ParticipantContext context) {
    for (int i = 0; i < entries.length; i++) {
      var verdict = verdicts[i];
      if (operations.get(i) instanceof OnKey operation && verdict.reason() == null) {
        if (operation instanceof Delete) {
          context.remove(operation.key());
        } else if (verdict.value() != null) {
          entries[i] =
              context.put(
                  operation.key(), verdict.expiresAtMicros(), "", context.stored(verdict.value()));
        }
      }
    }
    if (inTransaction) {
      takePages(context);
    }
  }

  private void takePages(ParticipantContext context) {
    long bytesLeft = pageBytesMax;
    for (int i = 0; i < pages.length; i++) {
      if (operations.get(i) instanceof Scan scan) {
        var live =
            scan.range().named().stream()
                .map(context::entry)
                .filter(entry -> entry != null && !entry.isDue(nowMicros))
                .toList();
        pages[i] = EntryPage.of(live, bytesLeft);
        bytesLeft -= pages[i].bytes();
      }
    }
  }

  /**
   * The response after a {@code required} operation has failed its condition.
   *
   * @param firstIndex of this batch among all results of the call
   * @throws Refusal when the batch was rolled back for the size of its response instead
   */
  public ObjectNode lostPrecondition(int firstIndex) {
    if (refusal != null) {
      throw refusal;
    }
    return current(
        failedIndex,
        Json.object()
            .put("ok", false)
            .put("reason", "kv_precondition")
            .put("failedIndex", firstIndex + failedIndex)
            .put("kvReason", verdicts[failedIndex].reason()));
  }

  /** One result for each operation, after the batch was applied. Reads the ranges. */
  public List<ObjectNode> results() {
    var results = new ArrayList<ObjectNode>();
    long bytesLeft = pageBytesMax;
    for (int i = 0; i < entries.length; i++) {
      var result = Json.object().put("index", i).put("op", operations.get(i).word());
      var entry = entries[i];
      switch (operations.get(i)) {
        case Get get when entry == null -> result.put("found", false).put("key", get.key().key());
        case Get _ -> result.put("found", true).setAll(row(store, entry));
        case OnKey write -> {
          var reason = verdicts[i].reason();
          current(i, result.put("applied", reason == null).put("key", write.key().key()));
          if (reason != null) {
            result.put("reason", reason);
          }
        }
        case Scan scan -> {
          var page = inTransaction ? pages[i] : page(store, scan, nowMicros, bytesLeft);
          bytesLeft -= page.bytes();
          show(scan, page, result);
        }
      }
      results.add(result);
    }
    return results;
  }

  /** Adds a key's value and version. A grant to write alone does not show the value. */
  private ObjectNode current(int index, ObjectNode into) {
    var entry = entries[index];
    if (entry != null && !grants.mayReadPair(entry.key().space(), entry.key().key())) {
      return into.putNull("value").put("version", entry.version());
    }
    if (entry != null) {
      return into.putRawValue("value", store.value(entry)).put("version", entry.version());
    }
    return (operations.get(index) instanceof Incr ? into.put("value", 0) : into.putNull("value"))
        .put("version", 0);
  }

  /** Reads a range after the writes of a call. */
  static EntryPage page(EntryStore store, Scan scan, long nowMicros, long bytesLeft) {
    try {
      return store.page(
          scan.range().dueAfter(nowMicros), scan.limit(), !scan.keysOnly(), bytesLeft);
    } catch (EngineUnavailableException e) {
      // The call's writes are durable, so it must not be retried as if nothing was done.
      throw new Refusal(
          HttpProblem.unavailable(e.getMessage(), "kv_unavailable", HttpProblem.Done.UNKNOWN));
    }
  }

  private void show(Scan scan, EntryPage page, ObjectNode result) {
    result.setAll(page.document(entry -> row(store, entry)));
    if (scan.range().keys() != null) {
      var missing = new LinkedHashSet<>(scan.range().keys());
      Stream.concat(page.entries().stream(), page.rest().stream())
          .forEach(entry -> missing.remove(entry.key().key()));
      result.remove("nextAfter");
      missing.forEach(result.putArray("missing")::add);
    }
  }

  static String expiresAt(EntryStore store, Entry entry) {
    return entry.dueAtMicros() == Entry.NEVER ? null : store.shown(entry.dueAtMicros());
  }

  /** A key as responses show it. */
  static ObjectNode row(EntryStore store, Entry entry) {
    var row = Json.object().put("key", entry.key().key());
    if (entry.value() != null) {
      row.putRawValue("value", store.value(entry));
    }
    return row.put("version", entry.version())
        .put("expiresAt", expiresAt(store, entry))
        .put("updatedAt", store.shown(entry.updatedAtMicros()));
  }

  @Override
  public void close() {
    share.close();
  }
}
