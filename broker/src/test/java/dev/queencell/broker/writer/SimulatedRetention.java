package dev.queencell.broker.writer;

import dev.queencell.broker.engine.RetentionCommands.Head;
import dev.queencell.broker.engine.RetentionCommands.Start;
import dev.queencell.broker.storage.journal.MemoryStorage;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Runs retention on the simulation's in-memory storage, in place of the retention thread's SQL. The
 * real writer still decides what is deleted.
 */
final class SimulatedRetention {
  private static final int PARTITIONS_MAX = 100;

  /** Few, so that a long partition takes several rounds. */
  private static final int HEADS_MAX = 4;

  private SimulatedRetention() {}

  static void run(Term term, MemoryStorage storage) {
    var retention = term.parts.retention;
    while (retention.nextMicros() != Long.MAX_VALUE) {
      var due = term.ask(null, _ -> retention.take(PARTITIONS_MAX)).join();
      if (due.isEmpty()) {
        break;
      }
      var heads = new HashMap<Long, List<Head>>();
      due.forEach(
          partition -> heads.put(partition.id, heads(storage, RetentionSchedule.start(partition))));
      var dead = term.ask(null, _ -> retention.expire(due, heads)).join();
      for (var each : dead) {
        storage.segmentsOf(each.start().partitionId()).headMap(each.start().firstOffset()).clear();
      }
      term.tell(null, _ -> retention.swept(dead)).join();
    }
    var unused = new ArrayList<Partition>();
    if (retention.unused.drainTo(unused) > 0) {
      var needed =
          unused.stream()
              .filter(one -> one.deadLetters() > 0)
              .map(one -> one.id)
              .collect(Collectors.toSet());
      term.ask(null, _ -> retention.removeUnused(unused, needed)).join();
    }
  }

  private static List<Head> heads(MemoryStorage storage, Start start) {
    return storage.segmentsOf(start.partitionId()).tailMap(start.firstOffset()).values().stream()
        .limit(HEADS_MAX)
        .map(row -> new Head(row.base() + row.count(), row.createdAtMicros(), row.frames().length))
        .toList();
  }
}
