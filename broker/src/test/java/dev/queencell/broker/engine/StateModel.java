package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.GatesFixture;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.features.kv.KvBatch;
import dev.queencell.broker.features.timers.Firing;
import dev.queencell.broker.features.timers.SkippingSchedules;
import dev.queencell.broker.features.timers.TimerBatch;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import tools.jackson.databind.node.ObjectNode;

/**
 * A reference model of key-values and pending timers, as a map and a set. It draws random key and
 * timer operations for transactions, and compares the engine's results with its own.
 */
final class StateModel {
  private final String space;
  private final Map<String, Stored> keys = new HashMap<>();
  private final Set<String> timers = new HashSet<>();
  private long lastVersion;

  private record Stored(int value, long version) {}

  StateModel(String space) {
    this.space = space;
  }

  /** Runs a transaction of a new message, a key's change and a timer's; true when it happened. */
  boolean transact(OwnerEngine engine, Random random, PushItem message) {
    var key = "k" + random.nextInt(3);
    var before = keys.getOrDefault(key, new Stored(0, 0));
    var op = List.of("put", "delete", "incr").get(random.nextInt(3));
    int number = random.nextInt(5);
    boolean required = random.nextBoolean();
    var change =
        Json.object()
            .put("op", op)
            .put("ns", space)
            .put("key", key)
            .put("forever", true)
            .put("required", required);
    boolean applies;
    if (op.equals("incr")) {
      change.put("delta", number).put("max", 6);
      number += before.value();
      applies = number <= 6;
    } else {
      long expect =
          List.of(0L, before.version(), before.version(), lastVersion).get(random.nextInt(4));
      change.put("value", number).put("expect", expect);
      applies = expect == before.version();
    }
    boolean cancels = random.nextBoolean();
    var kv =
        new KvBatch(
            new EntryStore(engine.calls(), PayloadCipher.NONE),
            TENANT,
            Grants.ALL,
            fields(change),
            true);
    var timer = timer(cancels ? "cancel" : "schedule", key, 3_600_000, cancels ? null : "p");
    var outcome =
        WriterCalls.joined(
            new TransactionCalls(engine.calls())
                .submit(
                    new Transactions.Request(
                        TENANT,
                        List.of(new Transactions.Push(message, null, false, false)),
                        List.of(),
                        QueueCaps.NONE),
                    List.of(kv, timer)));
    assertEquals(applies || !required, outcome.reason() == null, change.toString());
    if (outcome.reason() != null) {
      return false;
    }
    var result = Json.mapper().readTree(kv.results().getFirst().toString());
    var told = new Stored(result.get("value").asInt(0), result.get("version").longValue());
    assertEquals(applies, result.get("applied").booleanValue(), change.toString());
    if (applies && !op.equals("delete")) {
      assertEquals(number, told.value());
      assertTrue(told.version() > lastVersion);
      lastVersion = told.version();
      keys.put(key, told);
    } else {
      assertEquals(before, told);
      if (applies) {
        keys.remove(key);
      }
    }
    assertEquals(timerStatus(key, cancels), timer.results().getFirst().get("status").stringValue());
    return true;
  }

  private String timerStatus(String key, boolean cancels) {
    if (cancels) {
      return timers.remove(key) ? "cancelled" : "absent";
    }
    return timers.add(key) ? "scheduled" : "rescheduled";
  }

  /** Has a timer fire whose key, transaction id and payload are one text. */
  void fire(OwnerEngine engine, String partition, String text) {
    var store = new EntryStore(engine.calls(), PayloadCipher.NONE);
    store.transact(TENANT, timer("schedule", text, 0, partition));
    try (var maintenance = new Maintenance(GatesFixture.switches());
        var _ =
            Firing.start(
                engine.calls(),
                PayloadCipher.NONE,
                maintenance,
                new Meters(new SimpleMeterRegistry()),
                new SkippingSchedules())) {
      var all = new EntryKey(TENANT, EntryKey.Kind.TIMER, space, "");
      Await.until("only the other timers are pending", () -> store.count(all) == timers.size());
    }
  }

  private TimerBatch timer(String op, String key, int delayMs, String partition) {
    return new TimerBatch(
        TENANT,
        Grants.ALL,
        null,
        PlanHeaders.NO_LIMIT,
        fields(
            Json.object()
                .put("op", op)
                .put("queue", space)
                .put("partition", partition)
                .put("timerKey", key)
                .put("delayMs", delayMs)
                .put("txn", key)
                .put("payload", Json.bytes(key))));
  }

  private static List<Fields> fields(ObjectNode operation) {
    return List.of(Fields.of(Json.bytes(operation)));
  }
}
