package dev.queencell.broker.writer;

import dev.queencell.broker.writer.ack.AckCommand;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.jobs.JobInvariants;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Seek;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/**
 * A defect that a {@link Simulation} puts into the writer's memory from outside, to show that its
 * checks find it. Each leaves the memory consistent in itself, and hurts only in some histories.
 */
public enum PlantedFault {
  NONE,

  /** A cursor that has completed three messages passes the fourth too. */
  CURSOR_SKIPS {
    @Override
    void afterPass(Term term) {
      if (cursors(term.parts).stream().anyMatch(PlantedFault::skips)) {
        var _ =
            term.tell(
                null,
                writer ->
                    cursors(writer).stream()
                        .filter(PlantedFault::skips)
                        .forEach(cursor ->
                            writer.cursors.move(cursor, cursor.committed() + 1, Seek.TO_THE_END)));
      }
    }
  },

  /** A load drops the leases that it has read, and so grants them again. */
  LEASE_GIVEN_TWICE {
    @Override
    void afterLoad(Term term, UUID tenant) {
      for (var cursor : cursors(term.parts, tenant)) {
        if (cursor.leasedCount() > 0) {
          term.parts.cursors.move(cursor, cursor.committed(), Seek.TO_THE_END);
        }
      }
    }
  },

  /** A load drops the recent deliveries that count towards {@code partitionRate}. */
  RATE_FORGOTTEN {
    @Override
    void afterLoad(Term term, UUID tenant) {
      cursors(term.parts, tenant).forEach(JobInvariants::forgetRate);
    }
  },

  /** Acknowledgements are confirmed when their commit is sent, not when it is durable. */
  RESPONSE_BEFORE_COMMIT {
    @Override
    void beforeCommit(WriterParts writer) {
      var carried = writer.stage.pending().responses();
      carried.stream().filter(AckCommand.class::isInstance).forEach(Command::respond);
    }
  },

  /**
   * Commands that need no row, such as duplicates, are confirmed while the previous commit is
   * written.
   */
  RESPONSE_WITHOUT_ROWS_LEAVES_EARLY {
    @Override
    void beforeCommit(WriterParts writer) {
      if (writer.commit.rows().isEmpty()) {
        List.copyOf(writer.commit.responses).forEach(Command::respond);
      }
    }
  };

  void afterLoad(Term term, UUID tenant) {}

  void beforeCommit(WriterParts writer) {}

  void afterPass(Term term) {}

  private static boolean skips(GroupCursor cursor) {
    return cursor.committed() == 2 && cursor.leasedCount() == 0 && cursor.hasPending();
  }

  private static List<GroupCursor> cursors(WriterParts writer, UUID tenant) {
    return cursors(writer).stream().filter(cursor -> cursor.tenant().equals(tenant)).toList();
  }

  private static List<GroupCursor> cursors(WriterParts writer) {
    return writer.directory.queues().stream()
        .flatMap(queue -> queue.partitions.values().stream())
        .flatMap(partition -> Arrays.stream(partition.cursors()))
        .toList();
  }
}
