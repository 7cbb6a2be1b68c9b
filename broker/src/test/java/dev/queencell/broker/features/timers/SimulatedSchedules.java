package dev.queencell.broker.features.timers;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.Simulation;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.platform.Json;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The schedules of one tenant in a {@link Simulation}, each with a queue of its name. The test
 * takes the place of the thread that looks for due timers. JSON is written with apostrophes.
 */
record SimulatedSchedules(Simulation simulation, UUID tenant) {
  private static final FiringCounts COUNTS =
      new FiringCounts(new Meters(new SimpleMeterRegistry()), new SkippingSchedules());

  static final int SCHEDULES_MAX = 4;

  /** The message that one run of a schedule has pushed. */
  record Run(String txn, UUID id, JsonNode headers) {
    Instant planned() {
      return Instant.parse(headers.get("queen-scheduled-at").stringValue());
    }

    int missed() {
      return headers.path("queen-missed-runs").asInt(0);
    }
  }

  /** Starts a broker whose clock shows an instant. */
  void restartAt(String instant) {
    var by = Duration.between(simulation.clock().instant(), Instant.parse(instant));
    simulation.jumpWallClock(by, true);
    simulation.clock().reboot();
    simulation.restart();
  }

  Instant now() {
    return Times.instant(store().nowMicros() - timeline().offsetMicros());
  }

  private Timeline timeline() {
    return simulation.engine().calls().term().timeline();
  }

  /** An operation that sets a timer; later fields replace earlier ones. */
  static String operation(String name, String fields) {
    return "{'op':'schedule','queue':'%s','timerKey':'%s','payload':'MQ==',%s}"
        .formatted(name, name, fields);
  }

  ObjectNode set(String name, String fields) {
    return call(operation(name, fields)).getFirst();
  }

  /** The results of some operations; throws their refusal. */
  List<ObjectNode> call(String... operations) {
    var fields = Stream.of(operations).map(text -> Fields.of(Json.bytes(json(text)))).toList();
    var batch = new TimerBatch(tenant, Grants.ALL, null, SCHEDULES_MAX, fields);
    if (!store().transact(tenant, batch)) {
      throw batch.refusal();
    }
    return batch.results();
  }

  void configure(String queue, String options) {
    simulation.engine().configure(tenant, queue, null, null, json("{" + options + "}"), false);
  }

  private static ObjectNode json(String text) {
    return (ObjectNode) Json.mapper().readTree(text.replace('\'', '"'));
  }

  EntryStore store() {
    return new EntryStore(simulation.engine().calls(), PayloadCipher.NONE);
  }

  /** The durable timers. */
  List<Entry> stored() {
    return simulation.storage.entries().stream()
        .filter(entry -> entry.key().tenant().equals(tenant))
        .filter(entry -> entry.key().kind() == EntryKey.Kind.TIMER)
        .toList();
  }

  ObjectNode read(String name) {
    var entry = stored().stream().filter(one -> one.key().key().equals(name)).findFirst();
    return PendingTimer.document(entry.orElseThrow(), timeline());
  }

  List<Entry> due() {
    long steppedAt = timeline().steppedAtMicros();
    long now = store().nowMicros();
    return stored().stream()
        .filter(entry ->
            entry.isDue(now)
                || (PendingTimer.scheduleOf(entry) != null && entry.updatedAtMicros() < steppedAt))
        .toList();
  }

  /** Gives timers that were read to the writer. A broker that dies meanwhile never responds. */
  void fire(List<Entry> read) {
    if (!read.isEmpty()) {
      var term = simulation.engine().calls().term();
      var firing = new Firing(read, Times.micros(now()), PayloadCipher.NONE, COUNTS);
      var _ = TransactionCalls.start(term, tenant, firing);
    }
  }

  /** Lets time pass, and fires what is due then. */
  void pass(Duration time) {
    simulation.pass(time);
    fire(due());
  }

  /** Pops and completes all messages of a queue. */
  List<Run> take(String queue) {
    return pop(queue, PopRequest.QUEUE_MODE, true);
  }

  List<Run> pop(String queue, String group, boolean completes) {
    var request =
        PopRequests.plain(
            tenant, queue, null, null, null, group, 1_000, 1, completes, 0, 90, false, null);
    var runs = new ArrayList<Run>();
    for (var claim : simulation.engine().pop(request).result().join().claims()) {
      for (var part : claim.runs()) {
        var frame = new Frames.Reader(part.frames());
        frame.skip(part.skip());
        for (int i = 0; i < part.count(); i++) {
          frame.next();
          var headers = Json.mapper().readTree(frame.headers().text());
          runs.add(new Run(frame.transactionId().text(), frame.id(), headers));
        }
      }
    }
    return runs;
  }
}
