package dev.queencell.broker.api.queues;

import dev.queencell.broker.engine.Inventory;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.platform.Numbers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Gatherers;

/**
 * A change feed for proxies: lists the tenants whose queues, partitions or stored bytes have
 * changed since a cursor, the token that an earlier call returned. Each call compares a fingerprint
 * of every tenant with that of the previous call, so pushes pay nothing for it and no kind of
 * change can be missed. The fingerprints come from counts in memory, 500 tenants at a time.
 *
 * <p>Thread-safe. Any number of proxies may poll, each with its own cursor.
 */
final class InventoryChanges {
  /**
   * The tenants whose queues or storage have changed since a polling cursor.
   *
   * @param next the cursor for the next call
   * @param reset the cursor is invalid: any tenant may have changed, and none is listed
   */
  record Changes(String next, boolean reset, List<UUID> tenants) {}

  /**
   * The last fingerprint of a tenant's queues and storage, and the polling round that first lists
   * it.
   */
  private record Seen(long fingerprint, long round) {}

  private static final int STEP_TENANTS = 500;

  /**
   * With more tenants than this that store nothing, all cursors are reset and those tenants are
   * dropped.
   */
  private static final int EMPTIED_MAX = 10_000;

  private final WriterCalls calls;
  private final Map<UUID, Seen> seen = new HashMap<>();
  private long epoch = -1;
  private String series;
  private long round;

  InventoryChanges(WriterCalls calls) {
    this.calls = calls;
  }

  /** The changes since a cursor of an earlier response; null or any other text gives a reset. */
  synchronized Changes since(String cursor) {
    return calls.inOneTerm(term -> compare(term, cursor));
  }

  /**
   * Marks each tenant as changed whose inventory a proxy has read in a state that the last poll did
   * not see. If it changed back before the next poll, the proxy would otherwise keep that state.
   */
  synchronized void noteRead(List<Inventory> inventories) {
    for (var read : inventories) {
      var before = seen.get(read.tenant());
      if (read.fingerprint() != (before == null ? 0 : before.fingerprint())) {
        seen.put(read.tenant(), new Seen(read.fingerprint(), round + 1));
      }
    }
  }

  private Changes compare(Term term, String cursor) {
    var tenants = QueueCalls.tenants(term);
    if (term.epoch != epoch || seen.size() > tenants.size() + EMPTIED_MAX) {
      epoch = term.epoch;
      series = UUID.randomUUID() + ".";
      seen.clear();
    }
    round++;
    tenants.addAll(seen.keySet());
    for (var step : tenants.stream().gather(Gatherers.windowFixed(STEP_TENANTS)).toList()) {
      var prints = QueueCalls.fingerprints(term, step);
      for (int i = 0; i < prints.length; i++) {
        var before = seen.get(step.get(i));
        if (before == null || before.fingerprint() != prints[i]) {
          seen.put(step.get(i), new Seen(prints[i], round));
        }
      }
    }
    if (cursor == null || !cursor.startsWith(series)) {
      return new Changes(series + round, true, List.of());
    }
    long after = Numbers.parse(cursor.substring(series.length()), 0, round).orElse(0);
    var changed = seen.keySet().stream().filter(one -> seen.get(one).round() > after).toList();
    return new Changes(series + round, false, changed);
  }
}
