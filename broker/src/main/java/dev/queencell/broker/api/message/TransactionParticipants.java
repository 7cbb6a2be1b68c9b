package dev.queencell.broker.api.message;

import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.api.http.Tenancy.Access;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.features.kv.KvBatch;
import dev.queencell.broker.features.timers.TimerBatch;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.node.ObjectNode;

/**
 * The key-value and timer operations of a transaction request (its arrays {@code kv} and {@code
 * timers}), which commit atomically with its messages. In the response, their results follow those
 * of the pushes and acknowledgements.
 */
final class TransactionParticipants implements AutoCloseable {
  final KvBatch kv;
  private final TimerBatch timers;
  private final int firstIndex;
  private final List<TransactionParticipant> all = new ArrayList<>(2);

  /** Reads and checks both arrays. */
  TransactionParticipants(
      EntryStore store,
      Maintenance maintenance,
      Access access,
      Slice producer,
      int schedulesMax,
      TransactionBody body) {

    timers =
        new TimerBatch(access.tenant(), access.grants(), producer, schedulesMax, body.timers());
    firstIndex = body.operations().size();
    if (!body.kv().isEmpty() && maintenance.paused(Switches.Kind.KV)) {
      throw paused("kv");
    }
    if (timers.schedules() && maintenance.paused(Switches.Kind.TIMERS_SCHEDULE)) {
      throw paused("timers");
    }
    kv = new KvBatch(store, access.tenant(), access.grants(), body.kv(), true);
    if (!body.kv().isEmpty()) {
      all.add(kv);
    }
    if (!body.timers().isEmpty()) {
      all.add(timers);
    }
  }

  /** Refuses with 403, not 503: a consumer that kept retrying would only lose its lease. */
  private static Refusal paused(String family) {
    var problem = Refusal.paused(family).problem;
    return new Refusal(403, problem.code(), problem.getMessage());
  }

  List<TransactionParticipant> all() {
    return all;
  }

  /**
   * The response fields of a transaction that a failed {@code required} operation rolled back.
   * Throws any other refusal of a participant.
   */
  ObjectNode lost() {
    if (timers.refusal() != null) {
      throw timers.refusal();
    }
    return kv.lostPrecondition(firstIndex);
  }

  List<ObjectNode> results() {
    var results = new ArrayList<ObjectNode>();
    add(results, "kv", EntryStore.afterChanges(kv::results));
    add(results, "timer", timers.results());
    return results;
  }

  private void add(List<ObjectNode> results, String type, List<ObjectNode> own) {
    for (int i = 0; i < own.size(); i++) {
      results.add(
          own.get(i).put("index", firstIndex + results.size()).put("type", type).put("opIndex", i));
    }
  }

  @Override
  public void close() {
    kv.close();
  }
}
