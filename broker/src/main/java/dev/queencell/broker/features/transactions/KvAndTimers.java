package dev.queencell.broker.features.transactions;

import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.api.message.TransactionParticipants;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.features.kv.KvBatch;
import dev.queencell.broker.features.timers.TimerBatch;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.node.ObjectNode;

/**
 * The key-value batch and the timer batch of one transaction.
 *
 * @param all those of the two that have operations
 */
public record KvAndTimers(KvBatch kv, TimerBatch timers, List<TransactionParticipant> all)
    implements TransactionParticipants {
  public static Parser parser(EntryStore store, Maintenance maintenance) {
    return (access, producer, schedulesMax, kvFields, timerFields) -> {
      var timers =
          new TimerBatch(access.tenant(), access.grants(), producer, schedulesMax, timerFields);
      if (!kvFields.isEmpty() && maintenance.paused(Switches.Kind.KV)) {
        throw paused("kv");
      }
      if (timers.schedules() && maintenance.paused(Switches.Kind.TIMERS_SCHEDULE)) {
        throw paused("timers");
      }
      var kv = new KvBatch(store, access.tenant(), access.grants(), kvFields, true);
      var all = new ArrayList<TransactionParticipant>(2);
      if (!kvFields.isEmpty()) {
        all.add(kv);
      }
      if (!timerFields.isEmpty()) {
        all.add(timers);
      }
      return new KvAndTimers(kv, timers, all);
    };
  }

  /** Refuses with 403, not 503: a consumer that kept retrying would only lose its lease. */
  private static Refusal paused(String family) {
    var problem = Refusal.paused(family).problem;
    return new Refusal(403, problem.code(), problem.getMessage());
  }

  @Override
  public boolean readsPages() {
    return kv.readsPages();
  }

  @Override
  public TransactionParticipants reservePages() {
    kv.reservePages();
    return this;
  }

  @Override
  public boolean resultsNeedThread() {
    return kv.resultsNeedThread();
  }

  @Override
  public ObjectNode lost(int firstIndex) {
    if (timers.refusal() != null) {
      throw timers.refusal();
    }
    return kv.lostPrecondition(firstIndex);
  }

  @Override
  public List<ObjectNode> results(int firstIndex) {
    var results = new ArrayList<ObjectNode>();
    add(results, firstIndex, "kv", EntryStore.afterChanges(kv::results));
    add(results, firstIndex, "timer", timers.results());
    return results;
  }

  private static void add(
      List<ObjectNode> results, int firstIndex, String type, List<ObjectNode> own) {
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
